//! Checks the mails that the operator and the miners receive.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use serde_json::Value;
use tokio::time::timeout;

use super::miners::WITH_ALERTS;
use crate::fixtures::accounts::text;
use crate::fixtures::mail::MailServer;

pub const OPERATOR: &str = "operator@mail.example";
/// Outlasts one more poll of the workers, in case the first has met an election.
const DELIVERY_DEADLINE: Duration = Duration::from_secs(90);
/// The only alarm that routine work may cause.
const APPROVAL: &str = "A payout needs approval";

pub fn mailbox(miner: usize) -> String {
    format!("miner{miner}@mail.example")
}

pub struct Inboxes {
    pub server: MailServer,
    /// A jump of the clock can end a delivery's lease, and the mail is then repeated with its ID.
    message_ids: BTreeSet<String>,
    /// The mails that no expectation has taken.
    mails: Vec<Mail>,
    /// The miner who must hear of a stopped farm in this hour.
    stopped_farm: Option<usize>,
    /// The payout that awaits approval, according to the operator's newest alarm.
    pub named_payout: Option<u64>,
}

#[derive(Debug)]
struct Mail {
    to: String,
    subject: String,
    body: String,
}

impl Inboxes {
    pub async fn start() -> Result<Self> {
        let server = MailServer::start().await?;
        Ok(Self {
            server,
            message_ids: BTreeSet::new(),
            mails: Vec::new(),
            stopped_farm: None,
            named_payout: None,
        })
    }

    pub fn expect_stopped_farm(&mut self, miner: usize) {
        self.stopped_farm = Some(miner);
    }

    /// Checks the subject of the operator's next alarm.
    pub async fn expect_alarm(&mut self, subject: &str) -> Result<()> {
        let alarm = self.next(Mail::is_alarm).await.with_context(|| format!("no `{subject}`"))?;
        ensure!(alarm.subject.contains(subject), "`{subject}` was expected: {alarm:#?}");
        self.named_payout = alarm.named_payout();
        Ok(())
    }

    /// Reads the alarms that have arrived while this payout, or none, awaits approval.
    pub async fn read_alarms(&mut self, awaited: Option<u64>) -> Result<()> {
        while let Ok(mail) = timeout(Duration::ZERO, self.server.next()).await {
            self.receive(&mail?)?;
        }
        let alarms: Vec<_> = self.mails.extract_if(.., |mail| mail.is_alarm()).collect();
        alarms.iter().try_for_each(|alarm| self.read_alarm(alarm, awaited))
    }

    /// Waits for an alarm that is due, in case only its delivery is slow.
    pub async fn await_alarm(&mut self, awaited: Option<u64>) -> Result<()> {
        let named = self.named_payout;
        let alarm = self.next(Mail::is_alarm).await.with_context(|| {
            format!("payout {awaited:?} awaits approval, but the newest alarm names {named:?}")
        })?;
        self.read_alarm(&alarm, awaited)
    }

    /// Checks that an alarm is routine, true and news.
    fn read_alarm(&mut self, alarm: &Mail, awaited: Option<u64>) -> Result<()> {
        println!("the operator receives `{}`", alarm.subject);
        let label = if awaited.is_some() { "Warning" } else { "Resolved" };
        let is_routine = alarm.subject.ends_with(&format!("{label}: {APPROVAL}"))
            && alarm.headings().all(|heading| heading == APPROVAL);
        ensure!(is_routine, "the operator has received {alarm:#?}");
        ensure!(alarm.named_payout() == awaited, "payout {awaited:?} awaits approval: {alarm:#?}");
        ensure!(self.named_payout != awaited, "the operator already knows {alarm:#?}");
        self.named_payout = awaited;
        Ok(())
    }

    /// Checks that a farm's stop is reported an hour after its last share, whatever its size.
    pub async fn check_stopped_farm(&mut self) -> Result<()> {
        if let Some(to) = self.stopped_farm.take().map(mailbox) {
            let is_report = |mail: &Mail| {
                mail.to == to && mail.subject.contains("Offline") && mail.body.contains("steady")
            };
            self.next(is_report)
                .await
                .with_context(|| format!("{to} has not heard of its farm"))?;
        }
        Ok(())
    }

    /// Checks that routine mails are few, and reach no daily limit.
    pub fn check_miners(&self, days: u64) -> Result<()> {
        for to in (0..WITH_ALERTS).map(mailbox) {
            let own = self.mails.iter().filter(|mail| mail.to == to);
            let count = |words| own.clone().filter(|it| it.subject.contains(words)).count() as u64;
            let (payouts, stops) = (count("XEL paid"), count("Offline"));
            println!("{to} has {payouts} mails about payouts, and {stops} about single rigs");
            ensure!(payouts <= days + 1, "{to} has {payouts} mails about payouts in {days} days");
            ensure!(count("limit exceeded") == 0, "{to} has reached a daily limit");
        }
        Ok(())
    }

    /// Takes the next mail to arrive that matches.
    async fn next(&mut self, is_match: impl Fn(&Mail) -> bool) -> Result<Mail> {
        let earlier = self.mails.len();
        loop {
            let mail = timeout(DELIVERY_DEADLINE, self.server.next()).await??;
            self.receive(&mail)?;
            if let Some(index) = self.mails[earlier..].iter().position(&is_match) {
                return Ok(self.mails.remove(earlier + index));
            }
        }
    }

    fn receive(&mut self, mail: &Value) -> Result<()> {
        let headers = &mail["headers"];
        if self.message_ids.insert(text(&headers["message-id"])?) {
            self.mails.push(Mail {
                to: text(&mail["to"])?,
                subject: text(&headers["subject"])?,
                body: text(&mail["text"])?,
            });
        }
        Ok(())
    }
}

impl Mail {
    /// The operator's only other mails are about setting up the account.
    fn is_alarm(&self) -> bool {
        self.to == OPERATOR && !self.subject.contains("Security alert for admin")
    }

    /// Returns the titles of an alarm's problems, open or resolved.
    fn headings(&self) -> impl Iterator<Item = &str> {
        let labels = ["CRITICAL since ", "Warning since ", "Note since ", "Resolved on "];
        self.body
            .lines()
            .filter(move |line| labels.iter().any(|label| line.starts_with(label)))
            .filter_map(|line| Some(line.split_once(": ")?.1.trim_end_matches('.')))
    }

    fn named_payout(&self) -> Option<u64> {
        let (before, _) = self.body.split_once(" is awaiting approval")?;
        before.rsplit_once("payout ")?.1.parse().ok()
    }
}
