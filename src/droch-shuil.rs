//! suil's second name. This launcher replaces itself with the `suil` in its own folder, so that the large program is
//! linked and installed only once.

use std::io::{self, Write};
use std::os::unix::process::CommandExt;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    let Err(error) = start_suil();
    let help = "install both programs into the same folder, for example with `cargo install --path .`";
    let _ = writeln!(io::stderr(), "droch-shuil: cannot start suil: {error}\nhelp: {help}");
    // As a shell does for a command that it cannot find.
    ExitCode::from(127)
}

#[expect(clippy::disallowed_methods, reason = "it starts no second process, but becomes suil")]
fn start_suil() -> io::Result<std::convert::Infallible> {
    let launcher = std::env::current_exe()?.canonicalize()?;
    let suil = launcher.with_file_name("suil");
    if suil.canonicalize().is_ok_and(|program| program == launcher) {
        return Err(io::Error::other(format!("`{}` is only the launcher", suil.display())));
    }
    // The help shows the name that the user typed.
    let mut args = std::env::args_os();
    let error = Command::new(&suil).arg0(args.next().unwrap_or_default()).args(args).exec();
    Err(io::Error::new(error.kind(), format!("`{}`: {error}", suil.display())))
}
