//! One settled and one unsettled refund.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, SaleResult};
use raftpool_ledger::testing::{note_refund, note_sale, settle_refund};

pub fn scenario() -> Vec<Body> {
    vec![
        note_refund(1, 100),
        settle_refund(1, 100, Account::Unspecified),
        note_sale(1, SaleResult::Reversed),
    ]
}
