//! Bounded scans of recent blocks and payouts.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{self, LedgerView};

use crate::foundation::dto::Hash;
use crate::foundation::dto::page::Numbered;
use crate::foundation::privacy::reveals_amount;

/// Maximum number of blocks that one request scans, as in `/api/v1/blocks`.
pub(super) const BLOCKS_SCANNED_MAX: usize = 2_000;

/// Maximum number of payouts that one request scans, as in `/api/v1/payouts`.
const PAYOUTS_SCANNED_MAX: usize = 500;

/// Rows per read. Kept small because each payout is read with its signed transactions.
const CHUNK_ROWS: usize = 20;

/// A confirmed payout.
pub(super) struct Payment {
    pub(super) transaction: Hash,
    pub(super) time_ms: u64,
    /// Network fee of the whole transaction.
    pub(super) fee_atomic: u64,
    /// Recipient addresses and amounts, in atomic units.
    pub(super) transfers: Vec<(String, u64)>,
}

impl Payment {
    pub(super) fn amount_atomic(&self) -> u128 {
        self.transfers.iter().map(|(_, amount)| u128::from(*amount)).sum()
    }
}

/// Visits recent blocks, newest first, while `visit` returns true.
pub(super) fn scan_blocks(
    view: &LedgerView<'_>,
    visit: impl FnMut(view::Block) -> Result<bool, StateError>,
) -> Result<(), StateError> {
    scan(BLOCKS_SCANNED_MAX, |before| view.blocks(before, CHUNK_ROWS), visit)
}

/// Visits recent confirmed payouts, newest first, while `visit` returns true. With `miner`, only the
/// transfers to that address are included.
pub(super) fn scan_payments(
    view: &LedgerView<'_>,
    miner: Option<&str>,
    mut visit: impl FnMut(Payment) -> Result<bool, StateError>,
) -> Result<(), StateError> {
    let read = |before| match miner {
        Some(address) => view.miner_payouts(address, before, CHUNK_ROWS),
        None => view.payouts(before, CHUNK_ROWS),
    };
    scan(PAYOUTS_SCANNED_MAX, read, |payout| {
        let Some((tx_hash, confirmed_at_ms)) = payout.status.confirmation() else {
            return Ok(true);
        };
        if miner.is_none() && reveals_amount(view, payout.payees.len())? {
            return Ok(true);
        }
        let variant = payout.variants.iter().find(|variant| variant.tx_hash == tx_hash);
        let transfers = payout
            .payees
            .into_iter()
            .filter(|payee| miner.is_none_or(|address| payee.address == address))
            .map(|payee| (payee.address, payee.transfer_atomic));
        visit(Payment {
            transaction: Hash(tx_hash),
            time_ms: confirmed_at_ms,
            fee_atomic: variant.map_or(0, |variant| variant.fee_atomic),
            transfers: transfers.collect(),
        })
    })
}

fn scan<R: Numbered>(
    rows_max: usize,
    read: impl Fn(Option<u64>) -> Result<Vec<R>, StateError>,
    mut visit: impl FnMut(R) -> Result<bool, StateError>,
) -> Result<(), StateError> {
    let mut before = None;
    for _ in 0..rows_max / CHUNK_ROWS {
        let rows = read(before)?;
        let is_last = rows.len() < CHUNK_ROWS;
        for row in rows {
            before = Some(row.number());
            if !visit(row)? {
                return Ok(());
            }
        }
        if is_last {
            break;
        }
    }
    Ok(())
}
