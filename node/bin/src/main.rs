//! The `raftpool` program: all of it is in the library.

#![forbid(unsafe_code)]

use std::process::ExitCode;

use raftpool::node::Interference;

fn main() -> ExitCode {
    raftpool::command::main(raftpool_embedded::embedded(), Interference::none)
}
