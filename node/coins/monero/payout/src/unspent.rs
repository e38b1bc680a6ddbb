//! Lists the outputs of this node's wallet that no block has spent.
//!
//! From 0.18.4.4 on, a wallet follows its transactions in the mempool, and its own list is then wrong
//! in both directions ([`Wallet::unspent_outputs`]). While it knows such a transaction, the daemons
//! therefore decide which outputs are spent.
//!
//! Only the list of all outputs ever received is sure to have those that the wallet hides, and it
//! grows without limit. The previous result is used instead, as long as it accounts for the wallet's
//! strict balance, which ignores the mempool. That balance omits frozen outputs, so a frozen output
//! that leaves the wallet's list is thawed.

use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::WalletError;
use raftpool_monero_chain::daemon::KeyImageStatus;
use raftpool_monero_chain::wallet::{Output, Unconfirmed};
use raftpool_monero_chain::{ChainError, Daemon, DaemonSet, KeyImage, Wallet};

use crate::errors::{unavailable, wallet_error};
use crate::key_images::KeyImageCache;

/// Number of attempts while blocks arrive during the queries.
const ATTEMPTS: usize = 3;

/// A wallet's unspent outputs, as last listed.
pub(crate) struct UnspentOutputs {
    client: Wallet,
    daemons: DaemonSet,
    key_images: Arc<KeyImageCache>,
    previous: Vec<Output>,
    /// The part of the strict balance that was unexplained when no output could be missing. The
    /// wallet can lose the height at which an output was spent, and then counts it again.
    unexplained_atomic: Option<i128>,
    /// The outputs that may be frozen.
    frozen: BTreeSet<KeyImage>,
    /// The height and strict balance at which `previous` is reused, because a long list is slow to
    /// read. [`Self::listed`] clears it every minute, in case a block was replaced.
    reusable_at: Option<(u64, u64)>,
}

impl UnspentOutputs {
    pub(crate) fn new(client: Wallet, daemons: DaemonSet, key_images: Arc<KeyImageCache>) -> Self {
        Self {
            client,
            daemons,
            key_images,
            previous: Vec::new(),
            unexplained_atomic: None,
            frozen: BTreeSet::new(),
            reusable_at: None,
        }
    }

    /// Returns the outputs that are unspent at the wallet's height, including locked and frozen ones.
    ///
    /// # Errors
    ///
    /// Fails if the list is unknown, because the daemons are needed and are at another height.
    pub(crate) async fn list(&mut self) -> Result<Vec<Output>, WalletError> {
        for _ in 0..ATTEMPTS {
            if self.update().await? {
                return Ok(self.previous.clone());
            }
            self.client.refresh().await.map_err(wallet_error)?;
        }
        Err(unavailable(format!(
            "cannot tell which outputs of wallet {} are spent until it is at the daemon's height",
            self.client.name()
        )))
    }

    /// Returns the wallet's own list, from which it selects inputs.
    pub(crate) async fn listed(&mut self) -> Result<Vec<Output>, ChainError> {
        self.reusable_at = None;
        let listed = self.client.unspent_outputs().await?;
        let is_listed = BTreeSet::from_iter(listed.iter().map(|output| output.key_image));
        for key_image in &self.frozen - &is_listed {
            match self.client.thaw(key_image).await {
                Err(error) if error.code().is_none() => return Err(error),
                // The wallet rejects an output that a reorganization has removed.
                _ => self.frozen.remove(&key_image),
            };
        }
        self.frozen = frozen(&listed).collect();
        Ok(listed)
    }

    /// Freezes or thaws an output. Exclusive access keeps the strict balance from changing during a
    /// listing.
    pub(crate) async fn set_frozen(
        &mut self,
        key_image: KeyImage,
        is_frozen: bool,
    ) -> Result<(), ChainError> {
        self.reusable_at = None;
        if is_frozen {
            self.frozen.insert(key_image);
            return self.client.freeze(key_image).await;
        }
        self.client.thaw(key_image).await?;
        self.frozen.remove(&key_image);
        Ok(())
    }

    /// Brings `previous` up to date, or returns `false` if the responses are of different heights.
    async fn update(&mut self) -> Result<bool, WalletError> {
        let height = self.client.tip_height().await.map_err(wallet_error)?;
        if let Some(state) = self.reusable_at
            && state == (height, self.client.strict_balance_atomic().await.map_err(wallet_error)?)
        {
            return Ok(true);
        }
        let listed = self.listed().await.map_err(wallet_error)?;
        let strict_atomic = self.client.strict_balance_atomic().await.map_err(wallet_error)?;
        let Some((outputs, unexplained_atomic)) = self.read(height, listed, strict_atomic).await?
        else {
            return Ok(false);
        };
        self.frozen.extend(frozen(&outputs));
        // A wallet without frozen outputs usually has only a few.
        self.reusable_at = (!self.frozen.is_empty()).then_some((height, strict_atomic));
        (self.previous, self.unexplained_atomic) = (outputs, Some(unexplained_atomic));
        Ok(true)
    }

    /// Returns the outputs and the unexplained part of the strict balance, or `None` if they do not
    /// belong to `height`.
    async fn read(
        &self,
        height: u64,
        listed: Vec<Output>,
        strict_atomic: u64,
    ) -> Result<Option<(Vec<Output>, i128)>, WalletError> {
        let client = &self.client;
        let unconfirmed = client.unconfirmed().await.map_err(wallet_error)?;
        let is_listed = BTreeSet::from_iter(listed.iter().map(|output| output.key_image));
        let unlisted_atomic = i128::from(strict_atomic) - unfrozen_atomic(listed.iter());
        if unconfirmed == Unconfirmed::default() && unlisted_atomic == 0 {
            return Ok(Some((listed, 0)));
        }
        if !self.is_at(height).await? {
            return Ok(None);
        }
        let is_hidden = |output: &&Output| !is_listed.contains(&output.key_image);
        let unexplained = |outputs: &[Output]| {
            unlisted_atomic - unfrozen_atomic(outputs.iter().filter(is_hidden))
        };
        let mut outputs = listed;
        let hidden = self.previous.iter().filter(is_hidden);
        outputs.extend(hidden.map(|output| Output { is_frozen: false, ..output.clone() }));
        outputs = self.without_spent(outputs).await?;
        // The strict balance misses a hidden output that an earlier process left frozen.
        let expected_atomic = self.unexplained_atomic.or((unconfirmed.pending == 0).then_some(0));
        if expected_atomic != Some(unexplained(&outputs)) {
            outputs = self.without_spent(client.all_outputs().await.map_err(wallet_error)?).await?;
        }
        let unexplained_atomic = unexplained(&outputs);
        Ok(self.is_at(height).await?.then_some((outputs, unexplained_atomic)))
    }

    /// Returns whether both the wallet and the daemons are at this height.
    async fn is_at(&self, height: u64) -> Result<bool, WalletError> {
        let query = |daemon: Daemon| async move { daemon.info().await };
        let info = self.daemons.query(query).await.map_err(unavailable)?;
        let scanned = self.client.tip_height().await.map_err(wallet_error)?;
        Ok(info.tip_height == height && scanned == height)
    }

    async fn without_spent(&self, outputs: Vec<Output>) -> Result<Vec<Output>, WalletError> {
        let key_images: Vec<KeyImage> = outputs.iter().map(|output| output.key_image).collect();
        let statuses = self.key_images.statuses(&self.daemons, None, &key_images).await;
        let all = outputs.into_iter().zip(statuses.map_err(unavailable)?);
        let unspent = all.filter(|(_, status)| *status != KeyImageStatus::SpentInChain);
        Ok(unspent.map(|(output, _)| output).collect())
    }
}

fn frozen(outputs: &[Output]) -> impl Iterator<Item = KeyImage> {
    outputs.iter().filter(|output| output.is_frozen).map(|output| output.key_image)
}

fn unfrozen_atomic<'a>(outputs: impl Iterator<Item = &'a Output>) -> i128 {
    let unfrozen = outputs.filter(|output| !output.is_frozen);
    unfrozen.map(|output| i128::from(output.amount_atomic)).sum()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::rules::output;

    #[test]
    fn frozen_output_is_no_part_of_the_strict_balance() {
        let frozen = Output { is_frozen: true, ..output(2, 900, 1) };
        assert_eq!(unfrozen_atomic([output(1, 10, 1), frozen, output(3, 20, 1)].iter()), 30);
    }
}
