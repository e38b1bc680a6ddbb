//! Entry point of the `raftpool` binary. The implementation is in `node/cli`.

#![forbid(unsafe_code)]

use std::process::ExitCode;

use raftpool::node::TestHooks;

fn main() -> ExitCode {
    raftpool_cli::command::main(raftpool_embedded::embedded(), TestHooks::none)
}
