//! Lists the outputs of this node's wallet that no block has spent.
//!
//! From 0.18.4.4 on, a wallet follows its transactions in the mempool, and its own list is then wrong
//! in both directions ([`Wallet::unspent_outputs`]). While it knows such a transaction, the daemons
//! therefore decide which outputs are spent.
//!
//! Only the list of all outputs ever received is sure to have those that the wallet hides, and it
//! grows without limit. The previous result is used instead, as long as it accounts for the wallet's
//! strict balance, which ignores the mempool.

use std::collections::BTreeSet;
use std::sync::Arc;

use raftpool_coin_traits::payout::WalletError;
use raftpool_monero_chain::daemon::KeyImageStatus;
use raftpool_monero_chain::wallet::{Output, Unconfirmed};
use raftpool_monero_chain::{Daemon, DaemonSet, KeyImage, Wallet};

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
}

impl UnspentOutputs {
    pub(crate) fn new(client: Wallet, daemons: DaemonSet, key_images: Arc<KeyImageCache>) -> Self {
        Self { client, daemons, key_images, previous: Vec::new(), unexplained_atomic: None }
    }

    /// Returns the outputs that are unspent at the wallet's height, including locked and frozen ones.
    ///
    /// # Errors
    ///
    /// Fails if the list is unknown, because the daemons are needed and are at another height.
    pub(crate) async fn list(&mut self) -> Result<Vec<Output>, WalletError> {
        for _ in 0..ATTEMPTS {
            if let Some((outputs, unexplained_atomic)) = self.read().await? {
                self.previous.clone_from(&outputs);
                self.unexplained_atomic = Some(unexplained_atomic);
                return Ok(outputs);
            }
            self.client.refresh().await.map_err(wallet_error)?;
        }
        Err(unavailable(format!(
            "cannot tell which outputs of wallet {} are spent until it is at the daemon's height",
            self.client.name()
        )))
    }

    /// Returns the outputs and the unexplained part of the strict balance, or `None` if they do not
    /// belong to one height.
    async fn read(&self) -> Result<Option<(Vec<Output>, i128)>, WalletError> {
        let client = &self.client;
        let height = client.tip_height().await.map_err(wallet_error)?;
        let listed = client.unspent_outputs().await.map_err(wallet_error)?;
        let unconfirmed = client.unconfirmed().await.map_err(wallet_error)?;
        let strict_atomic = client.strict_balance_atomic().await.map_err(wallet_error)?;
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
        outputs.extend(self.previous.iter().filter(is_hidden).cloned());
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
