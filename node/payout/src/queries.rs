//! Questions about payouts that the ledger alone cannot answer. Nothing is proposed for them.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::chain::slots::NonceFacts;
use crate::context::Context;
use crate::driver::insight::Insight;
use crate::past_recipients::{PastPayments, past_recipients};
use crate::plan::simulation::{Simulation, simulate};
use crate::reconciliation::{Reconciliation, Statements, find};
use crate::settler::{Payment, payment};
use crate::surplus::surplus_atomic;
use crate::wallet_move::defunct_payout_ids;

/// Answers questions about payouts that the ledger alone cannot answer.
#[derive(Clone)]
pub struct PayoutQueries {
    ctx: Arc<Context>,
    insight: Arc<Mutex<Insight>>,
}

impl PayoutQueries {
    pub(crate) fn new(ctx: Arc<Context>, insight: Arc<Mutex<Insight>>) -> Self {
        Self { ctx, insight }
    }

    /// What the chain says of the oldest signed payout's nonce; nothing unless this node leads and has
    /// looked at a signed payout.
    pub fn nonce(&self) -> Option<NonceFacts> {
        self.insight.lock().slots.first().cloned()
    }

    /// The same for any open payout.
    pub fn nonce_of(&self, payout_id: u64) -> Option<NonceFacts> {
        let insight = self.insight.lock();
        insight.slots.iter().find(|it| it.payout_id == payout_id).cloned()
    }

    /// What a payout run would do now. Nothing is proposed; the wallet is asked for an estimate.
    ///
    /// # Errors
    /// When the ledger has no settings or cannot be read, in words.
    pub async fn simulate(&self) -> Result<Simulation, String> {
        let insight = self.insight.lock().clone();
        let simulated = simulate(&self.ctx, insight).await;
        simulated.map_err(|obstacle| obstacle.to_string())
    }

    /// Compares the books with the chain and the wallet, as after books were restored. Nothing is
    /// proposed.
    ///
    /// # Errors
    /// When one of them cannot be asked, in words.
    pub async fn reconciliation(&self) -> Result<Reconciliation, String> {
        self.reconciliation_with(&Statements::default()).await
    }

    /// The same with the payees that the operator has stated.
    ///
    /// # Errors
    /// Like [`Self::reconciliation`].
    pub async fn reconciliation_with(
        &self,
        statements: &Statements,
    ) -> Result<Reconciliation, String> {
        self.check_wallet_is_current()?;
        let found = find(&self.ctx, statements).await;
        found.map_err(|obstacle| obstacle.to_string())
    }

    /// What the chain pays for good for a recorded block that waits to be settled. Nothing is
    /// proposed.
    ///
    /// # Errors
    /// When that is not known, in words.
    pub async fn block_payment(&self, hash: [u8; 32]) -> Result<Payment, String> {
        let payment = payment(&self.ctx, hash).await;
        payment.map_err(|obstacle| obstacle.to_string())
    }

    /// What the wallet holds beyond the ledger's accounts, in atomic units; below zero when it holds
    /// less.
    ///
    /// # Errors
    /// When no wallet or daemon can be asked, in words.
    pub async fn wallet_surplus_atomic(&self) -> Result<i128, String> {
        self.check_wallet_is_current()?;
        let surplus = surplus_atomic(&self.ctx).await;
        surplus.map_err(|obstacle| obstacle.to_string())
    }

    /// What this node's wallet sent before the pool's first payout.
    ///
    /// # Errors
    /// When the node has no wallet, or it is not ready.
    pub async fn past_recipients(&self) -> Result<PastPayments, String> {
        self.check_wallet_is_current()?;
        let recipients = past_recipients(&self.ctx).await;
        recipients.map_err(|obstacle| obstacle.to_string())
    }

    /// The payouts that were abandoned by force and can no longer execute.
    ///
    /// # Errors
    /// When the daemons cannot tell.
    pub async fn defunct_payout_ids(&self) -> Result<Vec<u64>, String> {
        let ids = defunct_payout_ids(&self.ctx).await;
        ids.map_err(|obstacle| obstacle.to_string())
    }

    fn check_wallet_is_current(&self) -> Result<(), String> {
        let checked = self.ctx.check_wallet_is_current();
        checked.map_err(|obstacle| obstacle.to_string())
    }

    /// The timestamp of a block in milliseconds, and its network difficulty in big-endian bytes.
    ///
    /// # Errors
    /// When the daemons do not respond or do not know it, in words.
    pub async fn block_origin(&self, hash: [u8; 32]) -> Result<(u64, Vec<u8>), String> {
        let block = self.ctx.chain.block(hash).await;
        let block = block.map_err(|obstacle| obstacle.to_string())?;
        let block = block.ok_or("the daemon does not know the block")?;
        Ok((block.timestamp_ms, block.difficulty))
    }

    /// The topoheight up to which this node has looked for blocks of the pool that the books do not
    /// have; none unless it leads and has looked.
    pub fn looked_up_to(&self) -> Option<u64> {
        *self.ctx.looked_up_to.lock()
    }

    /// The topoheight up to which the chain is stable, as this node's daemons say.
    ///
    /// # Errors
    /// When no daemon answers, in words.
    pub async fn stable_topoheight(&self) -> Result<u64, String> {
        self.ctx.chain.stable_topoheight().await
    }
}
