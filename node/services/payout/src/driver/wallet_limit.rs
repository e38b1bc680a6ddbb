//! Waits for the daily limit of the wallet's host, and reports it (guarantee P16).
//!
//! The wallet's host enforces the limit, and the planner keeps payouts within it. Reaching it is no
//! fault of the wallet or of a payee, and ends by itself.

use raftpool_coin_traits::payout::Allowance;
use raftpool_ledger::view::Payout;

use super::PayoutDriver;
use crate::alarm::AlarmKind;
use crate::status::PayoutStep;
use crate::wait_reason::WaitReason;

/// A scope that no payout has, because the balances that wait are in none.
const QUEUE_SCOPE: u64 = u64::MAX;

impl PayoutDriver {
    /// Reports that no payout fits into the allowance, and delays the next plan.
    pub(super) fn await_allowance(&mut self, allowance: Allowance) {
        self.delay_next_plan(self.limit_reason(allowance));
        self.update_limit_alarm(Some(allowance));
    }

    /// Reports the limit that due balances wait for, if any.
    pub(super) fn update_limit_alarm(&self, reached: Option<Allowance>) {
        let alarms = self.alarms.scoped(QUEUE_SCOPE);
        let Some(allowance) = reached else {
            return alarms.clear(AlarmKind::WalletLimit);
        };
        let detail = self.limit_detail("balances that are due wait", allowance);
        alarms.raise(AlarmKind::WalletLimit, detail, self.ctx.now_ms());
    }

    /// Handles a payout that no longer fits, because another signer has spent or the limit was lowered.
    /// An unsigned one is planned again within what is left. A signed one keeps its slot, and waits.
    pub(super) async fn handle_over_limit(
        &mut self,
        payout: &Payout,
        term: u64,
        allowance: Allowance,
    ) -> Result<PayoutStep, WaitReason> {
        let reason = self.limit_reason(allowance);
        if payout.variants.is_empty() {
            self.await_allowance(allowance);
            return self.release(payout, term, reason.to_string()).await;
        }
        let subject = format!("another variant of payout {} waits", payout.id);
        let detail = self.limit_detail(&subject, allowance);
        self.alarms.raise(AlarmKind::WalletLimit, detail, self.ctx.now_ms());
        self.retry_later(reason.to_string());
        Err(reason)
    }

    fn limit_reason(&self, allowance: Allowance) -> WaitReason {
        WaitReason::WalletLimit { allowance, currency: self.ctx.chain.currency }
    }

    /// Omits what is left, because each new text is logged as an error.
    fn limit_detail(&self, subject: &str, allowance: Allowance) -> String {
        let limit = self.ctx.chain.currency.amount(allowance.limit_atomic);
        format!(
            "{subject} for the wallet's daily limit of {limit}: check that the recent payouts are \
             genuine before you raise wallet.daily_limit_atomic"
        )
    }
}
