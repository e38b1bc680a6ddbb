//! `raftpool` as the tests run it: the very same program, with the switches that make it fail, end or
//! lie on demand.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    raftpool_tests::switches::shift_clock();
    raftpool::command::main(raftpool_tests::switches::read)
}
