//! Tests on a fake chain whose slots are wallet outputs, like Monero.

use raftpool_payout_testkit::outputs::{chain, faults, fixture};

mod anchors;
mod concurrent;
mod driver;
mod gateways;
mod isolation;
mod recovery;
mod restore;
mod trust;
mod wallet_limit;
