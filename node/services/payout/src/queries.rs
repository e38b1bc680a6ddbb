//! Read-only payout queries that need more than the ledger. None of them proposes a command.

use std::sync::Arc;

use parking_lot::Mutex;

use crate::audit::funds::surplus_atomic;
use crate::chain::slots::NonceInfo;
use crate::context::Context;
use crate::driver::view::DriverView;
use crate::past_recipients::{PastPayments, past_recipients};
use crate::plan::simulation::{Simulation, simulate};
use crate::reconciliation::{Reconciliation, Statements, reconcile};
use crate::settler::{Payment, payment};
use crate::wallet_move::{defunct_payout_ids, own_addresses};

/// Handle for payout queries that need the chain, the wallet or the driver's state.
#[derive(Clone)]
pub struct PayoutQueries {
    ctx: Arc<Context>,
    driver_view: Arc<Mutex<DriverView>>,
}

impl PayoutQueries {
    pub(crate) fn new(ctx: Arc<Context>, driver_view: Arc<Mutex<DriverView>>) -> Self {
        Self { ctx, driver_view }
    }

    /// Returns the chain state of the oldest signed payout's nonce, or `None` unless this node is
    /// the leader and has inspected a signed payout.
    pub fn nonce(&self) -> Option<NonceInfo> {
        self.driver_view.lock().slots.first().cloned()
    }

    /// Like [`Self::nonce`], for any open payout.
    pub fn nonce_of(&self, payout_id: u64) -> Option<NonceInfo> {
        let driver_view = self.driver_view.lock();
        driver_view.slots.iter().find(|it| it.payout_id == payout_id).cloned()
    }

    /// Performs a dry run of the next payout, including a fee estimate from the wallet. Fails if
    /// the ledger has no settings or cannot be read.
    pub async fn simulate(&self) -> Result<Simulation, String> {
        let driver_view = self.driver_view.lock().clone();
        let simulated = simulate(&self.ctx, driver_view).await;
        simulated.map_err(|reason| reason.to_string())
    }

    /// Compares the ledger with the chain and the wallet, for example after a restore. Fails if any
    /// of them is unavailable.
    pub async fn reconciliation(&self) -> Result<Reconciliation, String> {
        self.reconciliation_with(&Statements::default()).await
    }

    /// Like [`Self::reconciliation`], with payees specified by the operator.
    pub async fn reconciliation_with(
        &self,
        statements: &Statements,
    ) -> Result<Reconciliation, String> {
        self.check_wallet_is_current()?;
        let found = reconcile(&self.ctx, statements).await;
        found.map_err(|reason| reason.to_string())
    }

    /// Returns the final on-chain payment for a recorded block that awaits settlement. Fails if it
    /// is not known yet.
    pub async fn block_payment(&self, hash: [u8; 32]) -> Result<Payment, String> {
        let payment = payment(&self.ctx, hash).await;
        payment.map_err(|reason| reason.to_string())
    }

    /// Returns the wallet's balance in excess of the ledger's accounts, in atomic units. A deficit
    /// is negative. Fails if no wallet or daemon is available.
    pub async fn wallet_surplus_atomic(&self) -> Result<i128, String> {
        self.check_wallet_is_current()?;
        let surplus = surplus_atomic(&self.ctx).await;
        surplus.map_err(|reason| reason.to_string())
    }

    /// Returns the payments that this node's wallet made before the pool's first payout. Fails if
    /// the node has no wallet or it is not ready.
    pub async fn past_recipients(&self) -> Result<PastPayments, String> {
        self.check_wallet_is_current()?;
        let recipients = past_recipients(&self.ctx).await;
        recipients.map_err(|reason| reason.to_string())
    }

    /// Returns the forcibly abandoned payouts that can no longer execute. Fails if the daemons
    /// cannot determine that.
    pub async fn defunct_payout_ids(&self) -> Result<Vec<u64>, String> {
        let ids = defunct_payout_ids(&self.ctx).await;
        ids.map_err(|reason| reason.to_string())
    }

    /// Returns the miners' addresses that belong to the pool's wallet. Fails if this node is
    /// configured with another wallet.
    pub async fn own_addresses(&self) -> Result<Vec<String>, String> {
        own_addresses(&self.ctx).await.map_err(|reason| reason.to_string())
    }

    fn check_wallet_is_current(&self) -> Result<(), String> {
        let checked = self.ctx.check_wallet_is_current();
        checked.map_err(|reason| reason.to_string())
    }

    /// Returns a block's timestamp in milliseconds and its network difficulty in big-endian bytes.
    /// Fails if the daemons do not respond or do not know the block.
    pub async fn block_origin(&self, hash: [u8; 32]) -> Result<(u64, Vec<u8>), String> {
        let block = self.ctx.chain.block(hash).await;
        let block = block.map_err(|reason| reason.to_string())?;
        let block = block.ok_or("the daemon does not know the block")?;
        Ok((block.timestamp_ms, block.difficulty))
    }

    /// Returns the topoheight up to which this node has scanned for pool blocks missing from the
    /// ledger, or `None` unless it is the leader and has scanned.
    pub fn scanned_up_to(&self) -> Option<u64> {
        *self.ctx.scanned_up_to.lock()
    }

    /// Returns the stable topoheight reported by this node's daemons.
    pub async fn stable_topoheight(&self) -> Result<u64, String> {
        self.ctx.chain.stable_topoheight().await
    }
}
