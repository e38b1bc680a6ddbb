//! Keeps unpayable payees from delaying the others, and reports them (guarantee P9).

use raftpool_coin_traits::payout::{WalletError, WalletErrorKind};
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::plan::search::{Probe, SearchResult, TOKEN_ATOMIC};
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// Number of miner addresses validated per step.
const AUDIT_PAGE: usize = 256;

/// A single validation pass over all miners by each leader. Without it, an invalid address accepted
/// by an earlier version would go unnoticed while its balance is below the threshold.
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
    ) -> Result<PayoutStep, WaitReason> {
        let wallet = self.ready_wallet(topoheight).await?;
        let builds = self.lane.builds.for_payout(payout);
        // A wallet that is short of funds fails on the largest amount, which is not the payee's
        // fault. Probe with real amounts only if the build was too slow.
        let amount = |atomic| match failure.kind {
            WalletErrorKind::TooSlow => atomic,
            _ => TOKEN_ATOMIC,
        };
        let payees = payout.payees.iter();
        let transfers: Vec<_> =
            payees.map(|payee| (payee.address.clone(), amount(payee.transfer_atomic))).collect();
        let probe = Probe { ctx: &self.ctx, wallet: &wallet, payout: Some(payout) };
        let isolation = &mut self.state.isolation;
        let finding = builds.search.run(probe, &transfers, isolation).await?;
        let reason = failure.message;
        tracing::info!(payout_id = payout.id, ?finding, "probed the payees");
        if let Err(error) = wallet.forget_unsent().await {
            tracing::debug!(%error, "cannot clear the wallet's cache; the next build will");
        }
        match finding {
            SearchResult::Payees => self.release_for_payee(payout, term).await,
            SearchResult::Size => {
                self.retry_later(reason.clone());
                self.release(payout, term, reason).await
            }
            SearchResult::Nothing | SearchResult::Wallet => {
                self.retry_later(reason.clone());
                Err(WaitReason::NotBuilt(reason))
            }
            SearchResult::Unfinished => Err(WaitReason::NotBuilt(reason)),
        }
    }

    /// Returns whether a payout has a payee that is or should be excluded. An earlier version may
    /// have reserved it.
    pub(super) fn has_excluded_payee(&mut self, payout: &Payout) -> Result<bool, WaitReason> {
        for payee in &payout.payees {
            if !self.state.isolation.admit(&self.ctx, &payee.address)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Releases a payout because of a faulty payee. The wallet works for the others, so the next
    /// payout has no retry delay.
    pub(super) async fn release_for_payee(
        &mut self,
        payout: &Payout,
        term: u64,
    ) -> Result<PayoutStep, WaitReason> {
        let reason = "the wallet cannot pay one of the payees".to_owned();
        let released = self.release(payout, term, reason).await?;
        self.lane.retry = None;
        self.clear_build_alarm();
        Ok(released)
    }

    /// Lists the excluded payees in an alarm until an operator holds them or moves their balances.
    pub(super) fn report_excluded(&mut self) {
        if let Err(error) = self.audit_addresses().and_then(|()| self.drop_resolved()) {
            tracing::debug!(%error, "cannot check the excluded payees");
        }
        let kind = AlarmKind::PayeeQuarantined;
        match self.state.isolation.describe() {
            Some(detail) => self.alarms.raise(kind, detail, self.ctx.now_ms()),
            None => self.alarms.clear(kind),
        }
    }

    fn audit_addresses(&mut self) -> Result<(), WaitReason> {
        let audit = &mut self.state.audit;
        if audit.is_finished {
            return Ok(());
        }
        let after = audit.after.as_deref();
        let mut page = self.ctx.read(|view| view.miners(after, AUDIT_PAGE))?;
        for miner in page.iter().filter(|miner| miner.balance_atomic > 0) {
            self.state.isolation.admit(&self.ctx, &miner.address)?;
        }
        audit.is_finished = page.len() < AUDIT_PAGE;
        audit.after = page.pop().map(|miner| miner.address);
        Ok(())
    }

    fn drop_resolved(&mut self) -> Result<(), WaitReason> {
        for address in self.state.isolation.excluded() {
            let is_resolved = self.ctx.read(|view| {
                let miner = view.miner(&address)?.unwrap_or_default();
                Ok((miner.balance_atomic == 0 && miner.in_flight_atomic == 0)
                    || view.miner_settings(&address)?.hold.is_some()
                    || view.is_sold_without(&self.ctx.config.disabled_gateways, &address)?)
            })?;
            if is_resolved {
                self.state.isolation.forget(&address);
            }
        }
        Ok(())
    }
}
