//! Entry point of the `raftpool` binary. The implementation is in the `raftpool` library.

#![forbid(unsafe_code)]

use std::process::ExitCode;

use raftpool::node::TestHooks;

fn main() -> ExitCode {
    raftpool::command::main(raftpool_embedded::embedded(), TestHooks::none)
}
