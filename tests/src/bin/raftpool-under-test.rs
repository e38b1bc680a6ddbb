//! The `raftpool` binary used by the tests. It adds a second simulated coin, and switches that
//! inject failures, crashes and incorrect behaviour.

#![deny(unsafe_code)]

#[path = "../../../node/bin/src/exit.rs"]
mod exit;

use raftpool_server::embedded::Embedded;
use raftpool_tests::switches;

fn main() {
    switches::shift_clock();
    switches::register_simcoin();
    let embedded = Embedded { revision: Some(switches::REVISION), ..raftpool_bin::embedded() };
    exit::after(|| raftpool_cli::command::main(embedded, switches::read))
}
