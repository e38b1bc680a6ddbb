//! The `raftpool` binary used by the tests. It adds a second simulated coin, and switches that
//! inject failures, crashes and incorrect behaviour.

#![forbid(unsafe_code)]

use std::process::ExitCode;

use raftpool_server::embedded::Embedded;
use raftpool_tests::switches;

fn main() -> ExitCode {
    switches::shift_clock();
    switches::register_simcoin();
    let embedded = Embedded { revision: Some(switches::REVISION), ..raftpool_bin::embedded() };
    raftpool_cli::command::main(embedded, switches::read)
}
