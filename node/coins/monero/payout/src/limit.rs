//! Keeps this node's wallet within the daily limit of its host (guarantee P16).
//!
//! The wallet's history has what any holder of the seed has sent. It lacks what was signed and
//! withheld, and such transactions can spend different outputs, so the host also records what it
//! releases. Transactions with the same anchor exclude each other, and count once.
//!
//! Only the wallet and the record decide what counts, because the node's daemons may be a peer's.

use std::cmp::Reverse;
use std::sync::Arc;

use raftpool_coin_traits::payout::{
    Allowance, DailyLimit, SigningRecord, WalletError, WalletErrorKind,
};
use raftpool_monero_chain::{Daemon, DaemonSet, KeyImage, Wallet};
use serde::{Deserialize, Serialize};

use crate::destinations::sent_to_others;
use crate::errors::unavailable;

/// Number of blocks read at first, which is almost three days.
const FIRST_DEPTH: u64 = 2_048;
/// How far a block's time may precede that of an earlier block, with a wide margin.
const DISORDER_MAX_MS: u64 = 12 * 3_600_000;
/// Number of blocks by which the wallet's daemon may lag the node's.
const LAG_MAX: u64 = 2;

pub(crate) struct Limiter {
    pub(crate) client: Wallet,
    pub(crate) daemons: DaemonSet,
    pub(crate) limit: DailyLimit,
    pub(crate) record: Arc<dyn SigningRecord>,
}

/// A transaction that is about to leave this node.
#[derive(Clone, Copy)]
pub(crate) struct Release {
    /// An output that it spends.
    pub(crate) anchor: KeyImage,
    /// The total sent to the payees.
    pub(crate) amount_atomic: u64,
    pub(crate) fee_atomic: u64,
}

/// The transactions that were released for one anchor.
#[derive(Serialize, Deserialize)]
struct Signed {
    anchor: KeyImage,
    /// The wallet's height at the first one. Only a later block can have any of them.
    height: u64,
    /// The time of the latest one.
    signed_at_ms: u64,
    /// What the latest one sends to the payees.
    amount_atomic: u64,
    /// The most that any of them takes from the wallet, including its fee.
    total_atomic: u64,
}

/// A transaction in the wallet's history.
struct Sent {
    height: u64,
    amount_atomic: u64,
    total_atomic: u64,
}

/// Everything that counts against the limit.
struct Usage {
    height: u64,
    sent: Vec<Sent>,
    signed: Vec<Signed>,
}

impl Limiter {
    /// Returns what is left for a transaction with a new anchor, or with this one.
    pub(crate) async fn allowance(
        &self,
        anchor: Option<KeyImage>,
    ) -> Result<Allowance, WalletError> {
        Ok(self.limit.after(self.usage().await?.amounts_atomic(anchor).into_iter()))
    }

    /// Records a transaction, which may then leave this node. Calls must not overlap.
    ///
    /// # Errors
    ///
    /// Fails if it exceeds the allowance, if that is unknown, or if the record cannot be written.
    pub(crate) async fn admit(&self, release: Release) -> Result<(), WalletError> {
        let Release { anchor, amount_atomic, fee_atomic } = release;
        let usage = self.usage().await?;
        let allowance = self.limit.after(usage.amounts_atomic(Some(anchor)).into_iter());
        let total_atomic = amount_atomic.saturating_add(fee_atomic);
        if total_atomic > allowance.left_atomic {
            let message = format!("the transaction exceeds the daily limit of {:?}", self.client);
            return Err(WalletError { kind: WalletErrorKind::DailyLimit(allowance), message });
        }
        let Usage { height, mut signed, .. } = usage;
        let earlier = signed.extract_if(.., |it| it.anchor == anchor).next();
        signed.push(Signed {
            anchor,
            height: earlier.as_ref().map_or(height, |it| it.height),
            signed_at_ms: self.limit.clock.now_ms(),
            amount_atomic,
            total_atomic: earlier.map_or(0, |it| it.total_atomic).max(total_atomic),
        });
        let write = move |record: &dyn SigningRecord| record.replace(&serde_json::to_vec(&signed)?);
        self.with_record("write", write).await
    }

    async fn usage(&self) -> Result<Usage, WalletError> {
        let start_ms = self.limit.window_start_ms();
        let read = |record: &dyn SigningRecord| match record.read()? {
            Some(content) => Ok(serde_json::from_slice(&content)?),
            None => Ok(Vec::new()),
        };
        let mut signed: Vec<Signed> = self.with_record("read", read).await?;
        signed.retain(|it| it.signed_at_ms > start_ms);
        let height = self.synced_height().await?;
        Ok(Usage { height, sent: self.sent_after(start_ms, height).await?, signed })
    }

    /// A peer that lends its daemon can make this fail, but cannot change the wallet's history.
    async fn synced_height(&self) -> Result<u64, WalletError> {
        let query = |daemon: Daemon| async move { daemon.info().await };
        let tip = self.daemons.query(query).await.map_err(|it| self.unknown(it))?.tip_height;
        self.client.refresh().await.map_err(|it| self.unknown(it))?;
        let height = self.client.tip_height().await.map_err(|it| self.unknown(it))?;
        if tip.saturating_sub(height) > LAG_MAX {
            return Err(
                self.unknown(format!("it is at height {height}, but the daemon is at {tip}"))
            );
        }
        Ok(height)
    }

    async fn sent_after(&self, start_ms: u64, height: u64) -> Result<Vec<Sent>, WalletError> {
        let client = &self.client;
        let time_ms =
            |seconds: Option<u64>| seconds.map_or(u64::MAX, |it| it.saturating_mul(1_000));
        let mut depth = FIRST_DEPTH;
        let transfers = loop {
            let above = height.saturating_sub(depth);
            let transfers = client.outgoing_above(above).await.map_err(|it| self.unknown(it))?;
            let oldest_ms = transfers.iter().map(|it| time_ms(it.timestamp_seconds)).min();
            let long_before_ms = start_ms.saturating_sub(DISORDER_MAX_MS);
            if above == 0 || oldest_ms.is_some_and(|oldest_ms| oldest_ms < long_before_ms) {
                break transfers;
            }
            depth = depth.saturating_mul(4);
        };
        let pool = client.address().await.map_err(|it| self.unknown(it))?;
        let recent = transfers.iter().filter(|it| time_ms(it.timestamp_seconds) > start_ms);
        Ok(Vec::from_iter(recent.map(|transfer| {
            let (amount_atomic, _) = sent_to_others(transfer, &pool, client.network());
            let total_atomic = amount_atomic.saturating_add(transfer.fee_atomic);
            Sent { height: transfer.height, amount_atomic, total_atomic }
        })))
    }

    async fn with_record<T: Send + 'static>(
        &self,
        action: &str,
        call: impl FnOnce(&dyn SigningRecord) -> std::io::Result<T> + Send + 'static,
    ) -> Result<T, WalletError> {
        let record = self.record.clone();
        let result = tokio::task::spawn_blocking(move || call(&*record)).await;
        let result = result.map_err(std::io::Error::other).flatten();
        result.map_err(|it| self.unknown(format!("cannot {action} {}: {it}", self.record.name())))
    }

    fn unknown(&self, problem: impl std::fmt::Display) -> WalletError {
        unavailable(format!("cannot apply the daily limit of {:?}: {problem}", self.client))
    }
}

impl Usage {
    /// Returns the amounts that count, except what was signed for `anchor`.
    ///
    /// The history names no inputs, and the variant that executed may be another host's, so a signed
    /// payout is recognized by its amount. A false match cannot let this host exceed its limit, because
    /// each transaction stands in for one anchor only, and counts itself.
    fn amounts_atomic(&self, anchor: Option<KeyImage>) -> Vec<u64> {
        let mut amounts = Vec::from_iter(self.sent.iter().map(|sent| sent.total_atomic));
        let mut unmatched = Vec::from_iter(&self.sent);
        let mut others = Vec::from_iter(self.signed.iter().filter(|it| Some(it.anchor) != anchor));
        // The newest has the fewest candidates.
        others.sort_by_key(|signed| Reverse(signed.height));
        for signed in others {
            let variants = unmatched.iter().enumerate().filter(|(_, sent)| {
                sent.amount_atomic == signed.amount_atomic && sent.height > signed.height
            });
            let closest =
                variants.min_by_key(|(_, it)| it.total_atomic.abs_diff(signed.total_atomic));
            let index = closest.map(|(index, _)| index);
            let counted_atomic = index.map_or(0, |index| unmatched.swap_remove(index).total_atomic);
            amounts.push(signed.total_atomic.saturating_sub(counted_atomic));
        }
        amounts
    }
}
