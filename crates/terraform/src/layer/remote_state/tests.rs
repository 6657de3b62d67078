use super::*;
use crate::driver::{TerraformTool, WorkingFolder};
use crate::layer::LayerName;
use std::sync::Barrier;
use std::sync::atomic::{AtomicUsize, Ordering};

fn layer(name: &str) -> StackLayer {
    let root = PathBuf::from("/tree");
    let stack = root.join("stacks").join(name);
    let path = stack.join("layers/harbor");
    StackLayer { output: path.join("stacks.out"), path, root, stack, name: LayerName::new("harbor") }
}

fn label(name: &str) -> String {
    format!("stacks/{name}/layers/harbor")
}

/// A state of which nothing has been read yet.
fn state(name: &str) -> RemoteStateReader {
    RemoteStateReader::unread(label(name), TerraformTool::new("none"), Vec::new(), WorkingFolder::new(""))
}

#[test]
fn threads_that_ask_for_one_layer_read_it_once() {
    let (states, count, both) = (StateCache::default(), AtomicUsize::new(0), Barrier::new(4));
    let asked: Vec<StateReadResult> = std::thread::scope(|scope| {
        let ask = |number: usize| {
            let asking = layer(&format!("l{number}"));
            // The cache records who waits only for a layer that another layer reads.
            let chain = LayerChain::new(&layer("top")).with(&asking);
            both.wait();
            states.get_with(&layer("kiln"), &chain, |_| {
                count.fetch_add(1, Ordering::Relaxed);
                crate::test_clock::wait_until("all four threads ask", || states.slots().needs.len() == 4);
                Ok(state("kiln"))
            })
        };
        let threads: Vec<_> = (0..4).map(|number| scope.spawn(move || ask(number))).collect();
        threads.into_iter().map(|thread| thread.join().expect("a thread")).collect()
    });
    assert!(asked.iter().all(StateReadResult::is_ok), "{asked:?}");
    assert_eq!(count.load(Ordering::Relaxed), 1);
}

#[test]
fn a_layer_that_reads_itself_is_a_cycle() {
    let own = layer("kiln");
    let read = StateCache::default().get_with(&own, &LayerChain::new(&own), |_| Ok(state("kiln")));
    assert_eq!(read.expect_err("a cycle"), StateReadError::Cycle(vec![label("kiln"), label("kiln")]));
}

/// Three threads that each render one layer and need the next one. None of them may wait forever, and all report the
/// same cycle.
#[test]
fn threads_that_would_wait_for_each_other_name_the_cycle() {
    let (states, all) = (StateCache::default(), Barrier::new(3));
    let next = |name: &str| match name {
        "a" => "b",
        "b" => "c",
        _ => "a",
    };
    let ask = |name: &'static str| {
        // Each thread renders its layer for itself and reads the next one, which it keeps while it needs the one after
        // that.
        states.get_with(&layer(next(name)), &LayerChain::new(&layer(name)), |chain| {
            all.wait();
            let second = next(next(name));
            states.get_with(&layer(second), chain, |chain| {
                let third = next(second);
                states.get_with(&layer(third), chain, |_| Ok(state(third))).map(|_| state(second))
            })?;
            Ok(state(next(name)))
        })
    };
    let read: Vec<StateReadResult> = std::thread::scope(|scope| {
        let ask = &ask;
        let threads = ["a", "b", "c"].map(|name| scope.spawn(move || ask(name)));
        threads.into_iter().map(|thread| thread.join().expect("a thread")).collect()
    });
    let cycle = StateReadError::Cycle(["a", "b", "c", "a"].map(label).to_vec());
    for read in read {
        assert_eq!(read.expect_err("a cycle"), cycle);
    }
}

#[test]
fn those_who_wait_hear_of_a_read_that_died() {
    let states = StateCache::default();
    let died = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        let _ = states.get_with(&layer("kiln"), &LayerChain::new(&layer("ferry")), |_| panic!("a fault"));
    }));
    assert!(died.is_err());
    let read = states.get_with(&layer("kiln"), &LayerChain::new(&layer("quay")), |_| Ok(state("kiln")));
    assert!(matches!(read, Err(StateReadError::Message(what, _)) if what.contains("the result of a layer is missing")));
}
