//! Keeps payees that cannot be paid from delaying the others, and names them (promise P9).

use raftpool_coin::payout::{WalletError, WalletErrorKind};
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::obstacle::Obstacle;
use crate::plan::search::{Finding, Probe, TOKEN_ATOMIC};
use crate::status::PayoutStep;

/// Miners whose addresses one step validates.
const AUDIT_PAGE: usize = 256;

/// A leader's single pass over all miners. The planner would not meet an address that an earlier version
/// accepted while its balance is below the threshold.
#[derive(Default)]
pub(super) struct AddressAudit {
    after: Option<String>,
    is_finished: bool,
}

impl PayoutDriver {
    /// Probes the payees of an unsigned payout, and cancels it if other payees or fewer would help.
    pub(super) async fn search(
        &mut self,
        payout: &Payout,
        failure: WalletError,
        topoheight: u64,
        term: u64,
    ) -> Result<PayoutStep, Obstacle> {
        let wallet = self.ready_wallet(topoheight).await?;
        let builds = self.lane.builds.of(payout);
        // A wallet that is short of funds fails on the largest amount, which is not its payee's fault.
        // Only the time that a build takes is a reason to exclude a payee for its amount.
        let amount = |atomic| match failure.kind {
            WalletErrorKind::TooSlow => atomic,
            _ => TOKEN_ATOMIC,
        };
        let payees = payout.payees.iter();
        let transfers: Vec<_> =
            payees.map(|payee| (payee.address.clone(), amount(payee.transfer_atomic))).collect();
        let probe = Probe { ctx: &self.ctx, wallet: &wallet, payout: Some(payout) };
        let suspicion = &mut self.memory.suspicion;
        let finding = builds.search.run(probe, &transfers, suspicion).await?;
        let reason = failure.message;
        tracing::info!(payout_id = payout.id, ?finding, "probed the payees");
        if let Err(error) = wallet.forget_unsent().await {
            tracing::debug!(%error, "cannot clear the wallet's cache; the next build will");
        }
        match finding {
            Finding::Payees => self.release_for_payee(payout, term).await,
            Finding::Size => {
                self.retry_later(reason.clone());
                self.release(payout, term, reason).await
            }
            Finding::Nothing | Finding::Wallet => {
                self.retry_later(reason.clone());
                Err(Obstacle::NotBuilt(reason))
            }
            Finding::Unfinished => Err(Obstacle::NotBuilt(reason)),
        }
    }

    /// Whether a payout has a payee that is excluded, or must be: an earlier version may have reserved it.
    pub(super) fn has_excluded_payee(&mut self, payout: &Payout) -> bool {
        let suspicion = &mut self.memory.suspicion;
        let mut addresses = payout.payees.iter().map(|payee| &payee.address);
        addresses.any(|address| !suspicion.admit(&self.ctx.chain, address))
    }

    /// The wallet works for everybody else, so the next payout need not wait.
    pub(super) async fn release_for_payee(
        &mut self,
        payout: &Payout,
        term: u64,
    ) -> Result<PayoutStep, Obstacle> {
        let reason = "the wallet cannot pay one of the payees".to_owned();
        let released = self.release(payout, term, reason).await?;
        self.lane.retry = None;
        self.clear_build_alarm();
        Ok(released)
    }

    /// Names the excluded payees in an alarm, until an operator holds them or moves their balances.
    pub(super) fn report_excluded(&mut self) {
        if let Err(error) = self.audit_addresses().and_then(|()| self.drop_resolved()) {
            tracing::debug!(%error, "cannot check the excluded payees");
        }
        let kind = AlarmKind::PayeeQuarantined;
        match self.memory.suspicion.describe() {
            Some(detail) => self.alarms.raise(kind, detail, self.ctx.now_ms()),
            None => self.alarms.clear(kind),
        }
    }

    fn audit_addresses(&mut self) -> Result<(), Obstacle> {
        let audit = &mut self.memory.audit;
        if audit.is_finished {
            return Ok(());
        }
        let after = audit.after.as_deref();
        let mut page = self.ctx.read(|view| view.miners(after, AUDIT_PAGE))?;
        for miner in page.iter().filter(|miner| miner.balance_atomic > 0) {
            self.memory.suspicion.admit(&self.ctx.chain, &miner.address);
        }
        audit.is_finished = page.len() < AUDIT_PAGE;
        audit.after = page.pop().map(|miner| miner.address);
        Ok(())
    }

    fn drop_resolved(&mut self) -> Result<(), Obstacle> {
        for address in self.memory.suspicion.excluded() {
            let is_resolved = self.ctx.read(|view| {
                let miner = view.miner(&address)?.unwrap_or_default();
                Ok((miner.balance_atomic == 0 && miner.in_flight_atomic == 0)
                    || view.terms(&address)?.hold.is_some()
                    || view.is_sold_without(&self.ctx.config.disabled_gateways, &address)?)
            })?;
            if is_resolved {
                self.memory.suspicion.forget(&address);
            }
        }
        Ok(())
    }
}
