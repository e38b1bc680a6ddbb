//! The `raftpool` binary used by the tests. It adds a second simulated coin, and switches that
//! inject failures, crashes and incorrect behaviour.

#![forbid(unsafe_code)]

use std::process::ExitCode;

fn main() -> ExitCode {
    raftpool_tests::switches::shift_clock();
    raftpool_tests::switches::register_simcoin();
    let embedded = raftpool_bin::embedded();
    raftpool_cli::command::main(embedded, raftpool_tests::switches::read)
}
