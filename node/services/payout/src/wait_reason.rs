//! Reasons for a control loop to wait. Most are transient; those that need an operator also raise
//! an alarm.

use std::error::Error;

use raftpool_base::error;
use raftpool_coin_traits::payout::Allowance;
use raftpool_ledger::Rejection;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::text::{duration, pluralize};

/// The reason the next action cannot be taken.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum WaitReason {
    #[error("payouts are paused: {0}")]
    Paused(String),
    #[error("the ledger has no settings yet")]
    NoSettings,
    #[error("the ledger's {field} is {ledger}, but this node's is {ours}")]
    SettingsDiffer { field: &'static str, ledger: String, ours: String },
    #[error("the next payout is due in {}", duration(u64::saturating_add(*.0, 999)))]
    NotDue(u64),
    #[error("retrying shortly; last error: {0}")]
    Retrying(String),
    #[error("no balance has reached the payout threshold")]
    NothingPayable,
    #[error("no balance reaches its payout threshold after the network fee")]
    BelowMinimum,
    #[error("no payable balance is large enough to justify its part of the network fee ({} in \
        total)", .currency.amount(*.fee_atomic))]
    FeesTooHigh { fee_atomic: u64, currency: Currency },
    #[error(
        "only {} of the daily payout limit of {} remains, which is too little for a payout: the \
         limit resets at midnight UTC, and large balances share half of it in any 24 hours",
        .currency.amount(*.left_atomic), .currency.amount(*.limit_atomic)
    )]
    DailyLimit { left_atomic: u64, limit_atomic: u64, currency: Currency },
    #[error(
        "only {} of the wallet's daily limit of {} remains, which is too little for the payout: each \
         transaction counts for 24 hours, and large balances share half of the limit",
        .currency.amount(.allowance.left_atomic), .currency.amount(.allowance.limit_atomic)
    )]
    WalletLimit { allowance: Allowance, currency: Currency },
    #[error(
        "the pool pays the network fee, but its fee balance of {} does not cover {}: {}",
        .currency.amount(*.pool_fees_atomic),
        .currency.amount(*.budget_atomic),
        fee_advice(*.is_closed)
    )]
    PoolFeesTooLow {
        budget_atomic: u64,
        pool_fees_atomic: u128,
        is_closed: bool,
        currency: Currency,
    },
    #[error("{0} payouts are open, which is the limit")]
    OpenLimit(usize),
    #[error("payout {0} has ended")]
    Ended(u64),
    #[error("the wallet's funds are locked or reserved for open payouts")]
    FundsLocked,
    #[error(
        "the payees of an abandoned payout can be paid only with its first input, which is spent or \
         missing from the wallet: wait until its spend is stable, or run `raftpool payout reconcile`"
    )]
    AnchorUnavailable,
    #[error(
        "the wallet cannot spend its newest funds until they are final, in about {}",
        pluralize(.topoheight.saturating_sub(*.stable), "block")
    )]
    FundsUnstable { topoheight: u64, stable: u64 },
    #[error("the daemon is at height {ours}, but the payout was reserved at {reserved}")]
    BelowReservation { ours: u64, reserved: u64 },
    #[error("payout {payout_id} is awaiting operator approval")]
    AwaitApproval { payout_id: u64 },
    #[error("payout {payout_id} is signed, and is sent once it is in a backup")]
    AwaitBackup { payout_id: u64 },
    #[error(
        "payout {payout_id} waits for a backup, without which the loss of this node's disk would \
         pay it twice: repair the backup storage, then run `raftpool backup create`"
    )]
    BackupOverdue { payout_id: u64 },
    #[error("this node has no wallet")]
    NoWallet,
    #[error("cannot read the ledger: {0}")]
    Ledger(String),
    /// This node may no longer be the leader.
    #[error("cannot read the ledger: {0}")]
    NotCurrent(String),
    #[error("daemon request failed ({operation}): {error}")]
    Daemon { operation: &'static str, error: String },
    #[error("the daemon is on {found}, but the pool is on {wanted}")]
    WrongNetwork { found: String, wanted: String },
    #[error("the daemon is at topoheight {ours}, but its best peer is at {best}")]
    DaemonBehind { ours: u64, best: u64 },
    #[error("the daemon has no peers, so it may be on a dead chain")]
    NoPeers,
    #[error("{daemon} disagrees: {detail}")]
    DaemonsDisagree { daemon: String, detail: String },
    #[error(
        "the daemon reports a reward of {} for block {block}, but the maximum block reward is \
         {}", .currency.amount(*.reward_atomic), .currency.amount(*.max_atomic)
    )]
    ImplausibleReward { block: String, reward_atomic: u64, max_atomic: u64, currency: Currency },
    #[error("the daemon has pruned all blocks below topoheight {pruned}: {detail}")]
    Pruned { pruned: u64, detail: String },
    #[error("inconsistent daemon responses: {0}")]
    Inconsistent(String),
    #[error("wallet request failed ({operation}): {error}")]
    Wallet { operation: &'static str, error: String },
    #[error("the wallet is not connected to a daemon that it can follow")]
    WalletOffline,
    #[error("the wallet is at {position} {wallet}, but the daemon is at {daemon}")]
    WalletBehind { position: &'static str, wallet: u64, daemon: u64 },
    #[error("the wallet's address is {found}, but the pool wallet address is {wanted}")]
    WalletAddress { found: String, wanted: String },
    #[error("{0}")]
    WalletHistory(String),
    #[error("the wallet is rescanning after a reorganization: wait a few seconds")]
    WalletRescanning,
    #[error(
        "the chain is still being scanned: wait, because the surplus may be the reward of stray \
         blocks"
    )]
    NotScanned,
    #[error("the wallet's state changed while it was being queried")]
    WalletMoved,
    #[error(
        "the wallet holds {}, including {} from unsettled blocks, but the pool owes {}",
        .currency.amount(*.balance_atomic),
        .currency.amount(*.unsettled_atomic),
        .currency.amount(*.owed_atomic)
    )]
    Insolvent { balance_atomic: u64, unsettled_atomic: u64, owed_atomic: u128, currency: Currency },
    #[error(
        "the nonce is not stable yet: {top} at the chain tip, {stable} at the stable topoheight"
    )]
    SlotUnsettled { top: u64, stable: u64 },
    #[error(
        "the chain's next nonce is {found}, but the ledger records all nonces below {expected} as \
         used"
    )]
    SlotBehind { expected: u64, found: u64 },
    #[error(
        "payout {payout_id} cannot execute while the lower nonce {free} is unused: unless the daemon \
         is behind, send any small amount from the wallet and write it off"
    )]
    NonceGap { payout_id: u64, free: u64 },
    #[error("nonce {0} was used by a transaction that is not in the ledger")]
    SlotTaken(u64),
    #[error(
        "nonce {0} was used, but the wallet's history has no matching transaction: rescan the \
         wallet, then try again"
    )]
    NonceUnmatched(u64),
    #[error(
        "the wallet reports transaction {0}, but no daemon reports it as executed and stable: \
         wait, or rescan the wallet"
    )]
    NotFinal(String),
    #[error(
        "a pool transaction that belongs to no open payout is not in the wallet's history yet: \
         wait until it is executed and stable"
    )]
    UnknownPending,
    #[error(
        "{0} stable blocks are not settled yet: wait until they are settled, because they count \
         towards the balances that were paid"
    )]
    Unsettled(usize),
    #[error("the chain no longer has blocks or payouts that the ledger records as final")]
    Reorganized,
    #[error(
        "{daemon} lacks the ledger's final block at {position}, and is stable only up to {stable}"
    )]
    BelowFinal { daemon: String, stable: u64, position: u64 },
    #[error("an input of payout {0} was spent by another transaction, which is not stable yet")]
    InputUnsettled(u64),
    #[error("the wallet's funds were spent by a transaction that is not in the ledger")]
    UnknownSpend,
    #[error(
        "transaction {tx} is confirming, and is final in about {}",
        pluralize(.topoheight.saturating_sub(*.stable), "block")
    )]
    Unstable { tx: String, topoheight: u64, stable: u64 },
    #[error("{0} is waiting for a block")]
    Pending(String),
    #[error("blocks leave out {tx}, which a reorganization may have made invalid: {problem}")]
    NotEvicted { tx: String, problem: String },
    #[error(
        "{tx} pays a fee of {}, but the base fee has risen and blocks now require {}; daemons do \
         not replace a pending transaction", .currency.amount(*.fee_atomic), .currency.amount(*.required_atomic)
    )]
    Underpriced { tx: String, fee_atomic: u64, required_atomic: u64, currency: Currency },
    #[error("{tx} was sent; response: {response}")]
    AwaitResend { tx: String, response: String },
    #[error("{step} was not committed: {error}")]
    NotCommitted { step: &'static str, error: String },
    #[error("the ledger rejected {step}: {rejection}")]
    Rejected { step: &'static str, rejection: Rejection },
    #[error("{0}")]
    PaymentUnknown(String),
    #[error("the wallet did not build the transaction: {0}")]
    NotBuilt(String),
}

impl WaitReason {
    /// Returns whether there is currently no work to do, so that no progress is expected.
    pub(crate) fn is_idle(&self) -> bool {
        matches!(
            self,
            Self::Paused(_)
                | Self::NoSettings
                | Self::NotDue(_)
                | Self::NothingPayable
                | Self::BelowMinimum
                | Self::OpenLimit(_)
                | Self::Ended(_)
                | Self::FundsLocked
                | Self::FeesTooHigh { .. }
                | Self::DailyLimit { .. }
                | Self::WalletLimit { .. }
                | Self::PoolFeesTooLow { .. }
                | Self::AwaitApproval { .. }
                | Self::AwaitBackup { .. }
        )
    }

    /// Wraps a failed daemon call, which implies nothing about the chain.
    pub(crate) fn daemon<E: Error>(operation: &'static str) -> impl FnOnce(E) -> Self {
        move |error| Self::Daemon { operation, error: error::chain(&error) }
    }

    /// Wraps a failed wallet call.
    pub(crate) fn wallet<E: Error>(operation: &'static str) -> impl FnOnce(E) -> Self {
        move |error| Self::Wallet { operation, error: error::chain(&error) }
    }
}

/// A closed coin finds no more blocks, and its balances reach zero only if the pool pays the fee.
fn fee_advice(is_closed: bool) -> &'static str {
    if is_closed {
        "the coin is closed, so add funds to the fee account (see `raftpool help PayoutAlarm`)"
    } else {
        "wait for more blocks, or let miners pay the fee (network_fee_payer)"
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn confirming_payout_is_described_by_the_remaining_blocks() {
        let reason = WaitReason::Unstable { tx: "50b0".into(), topoheight: 80, stable: 76 };
        let expected = "transaction 50b0 is confirming, and is final in about 4 blocks";
        assert_eq!(reason.to_string(), expected);
    }

    #[test]
    fn time_until_next_payout_is_human_readable() {
        for (ms, left) in [
            (1, "1 second"),
            (119_000, "1 minute 59 seconds"),
            (3_599_000, "59 minutes 59 seconds"),
            (86_400_000, "1 day"),
            (604_767_214, "6 days 23 hours"),
        ] {
            let expected = format!("the next payout is due in {left}");
            assert_eq!(WaitReason::NotDue(ms).to_string(), expected);
        }
    }
}
