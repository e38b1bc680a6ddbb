//! `raftpool` as the tests run it: the very same program, with the switches that make it fail, end or
//! lie on demand, and with a second simulated coin.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    raftpool_tests::switches::shift_clock();
    raftpool_tests::switches::register_simcoin();
    let embedded = raftpool_embedded::embedded();
    raftpool::command::main(embedded, raftpool_tests::switches::read)
}
