//! Checks guarantee P10 while a fault is in place: shares are accepted, and due payouts are
//! confirmed.

use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use raftpool::system::now_ms;
use serde_json::Value;

use super::{Load, Nemesis, PROGRESS_SHARES, PartialFault, Run};
use crate::scenario::atomic;
use crate::wait;

/// Maximum lead of the ledger's time, equal to the clock skew that nodes tolerate.
const AHEAD_MAX_MS: u64 = 60_000;

impl Run {
    /// Checks liveness under each fault in turn, and returns the longest confirmation time of each.
    pub(super) async fn check_partial_faults(
        &self,
        nemesis: &Nemesis,
        faults: &[PartialFault],
        load: &Load,
    ) -> Vec<(PartialFault, Duration)> {
        let mut confirmations = Vec::new();
        for fault in faults {
            // Start from a healthy cluster, so that this is the only fault.
            self.record(self.pool.wait_healthy(self.options.recovery_timeout).await);
            let check = async {
                confirmations.push((*fault, self.check_liveness(load).await?));
                Ok(())
            };
            let checked = nemesis.with_fault(*fault, check).await;
            self.record(checked.with_context(|| format!("{fault:?}")));
        }
        confirmations
    }

    async fn check_liveness(&self, load: &Load) -> Result<Duration> {
        let (recovery_timeout, timeout) =
            (self.options.recovery_timeout, self.options.confirmation_timeout);
        let has_shares = load.wait_for_shares(PROGRESS_SHARES, recovery_timeout).await;
        ensure!(has_shares, "liveness: no shares within {recovery_timeout:?}");
        let mut longest = Duration::ZERO;
        // Measure two payouts, because the first may have been signed before the fault.
        for _ in 0..2 {
            let paid = self.wait_until_due().await?;
            let due_at = Instant::now();
            wait::until("a due payout is confirmed", timeout, || async {
                let paid_now = amount(&self.newest_state().await?, "paid_atomic")?;
                Ok((paid_now > paid).then_some(()))
            })
            .await
            .context("liveness")?;
            longest = longest.max(due_at.elapsed());
            let ms = due_at.elapsed().as_millis();
            self.timeline.note(format_args!("a due payout was confirmed in {ms} ms"));
        }
        let state = self.newest_state().await?;
        let time_ms = state["ledger_time_ms"].as_u64().context("its time")?;
        ensure!(time_ms < now_ms() + AHEAD_MAX_MS, "a wrong clock has entered the ledger");
        Ok(longest)
    }

    /// Waits until a payout is due, and returns the total paid so far. Blocks are found by chance,
    /// so this wait is not part of the measured time.
    async fn wait_until_due(&self) -> Result<u128> {
        let threshold = self.options.cluster.pool.payout_threshold_atomic;
        wait::until("a payout is due", self.options.recovery_timeout, || async {
            let state = self.newest_state().await?;
            let owed = amount(&state, "balances_atomic")? + amount(&state, "in_flight_atomic")?;
            // Twice the threshold, because two miners share the balance.
            let is_due = owed >= 2 * u128::from(threshold);
            Ok(is_due.then_some(amount(&state, "paid_atomic")?))
        })
        .await
        .context("liveness")
    }

    /// Returns `/api/v1/pool` from the node with the highest applied index.
    async fn newest_state(&self) -> Result<Value> {
        let mut states = Vec::new();
        for member in self.pool.running().await {
            states.extend(member.process.api("/api/v1/pool").await);
        }
        let newest = states.into_iter().max_by_key(|it| it["index"].as_u64());
        newest.context("no node responds")
    }
}

fn amount(state: &Value, account: &str) -> Result<u128> {
    atomic(&state["accounts"][account]).with_context(|| account.to_owned())
}
