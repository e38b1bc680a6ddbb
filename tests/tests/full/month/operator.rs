//! The operator, who sleeps at night and learns only from the inbox what needs approval.

use std::ops::Range;

use anyhow::{Result, ensure};

use super::Month;
use super::miners::treasury;
use super::tasks::Plan;

const WAKING_HOURS: Range<u64> = 7..23;
/// An approval is reported after ten minutes, and its end after five.
const ALARM_MINUTES_MAX: u64 = 12;

pub fn is_bedtime(hour: u64) -> bool {
    hour % 24 + 1 == WAKING_HOURS.end
}

impl Month {
    /// Lives through the minutes of this hour until the newest alarm agrees with the pool's state.
    pub async fn await_alarms(&mut self, hour: u64) -> Result<()> {
        let mut minutes = 0;
        loop {
            let awaited = self.stage.payout_awaiting_approval().await?;
            self.inboxes.read_alarms(awaited).await?;
            if self.inboxes.named_payout == awaited {
                break;
            }
            if minutes == ALARM_MINUTES_MAX {
                self.inboxes.await_alarm(awaited).await?;
            } else {
                self.stage.pass_minutes(1).await?;
                minutes += 1;
            }
        }
        if self.inboxes.named_payout.is_some() && !WAKING_HOURS.contains(&(hour % 24)) {
            self.verdict.slept_ms.push(self.stage.hour_ms());
        }
        Ok(())
    }

    /// By day, does one task, and then approves what the mails name.
    pub async fn work(&mut self, hour: u64, plan: &mut Plan) -> Result<()> {
        if !WAKING_HOURS.contains(&(hour % 24)) {
            return Ok(());
        }
        let mut overnight_id =
            self.inboxes.named_payout.filter(|_| hour % 24 == WAKING_HOURS.start);
        if self.do_next_task(hour, plan).await? {
            self.await_alarms(hour).await?;
        }
        let mut holds_the_night = false;
        while let Some(id) = self.inboxes.named_payout {
            let payout = self.stage.admin("payouts?limit=1&payees=1").await?;
            let is_withdrawal = payout.to_string().contains(&treasury());
            ensure!(
                is_withdrawal || holds_the_night,
                "an ordinary payout needs approval: {payout}"
            );
            println!("hour {hour}: payout {id} is approved");
            self.stage.change("payout approve", &[&id.to_string()]).await?;
            self.stage.finish_payouts().await?;
            holds_the_night = overnight_id.take().is_some();
            self.await_alarms(hour).await?;
        }
        Ok(())
    }
}
