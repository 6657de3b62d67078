/// Parallel threads allocate and free memory all the time, for which the C library's allocator calls the kernel page by
/// page. Debug builds keep that allocator, because tools that check memory support it.
#[cfg(not(debug_assertions))]
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[cfg(debug_assertions)]
use mimalloc as _;

fn main() -> std::process::ExitCode {
    suil::cli::main()
}
