//! Checks the mails that the operator and the miners receive.

use std::collections::BTreeSet;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS};
use serde_json::Value;
use tokio::time::timeout;

use super::miners::WITH_ALERTS;
use crate::fixtures::accounts::text;
use crate::fixtures::mail::MailServer;

pub const OPERATOR: &str = "operator@mail.example";
/// Outlasts one more poll of the workers, in case the first has met an election.
const DELIVERY_DEADLINE: Duration = Duration::from_secs(90);
/// The only alarms that routine work may cause.
const ROUTINE: [&str; 3] = [
    "A payout needs approval",
    "A PayPal or Stripe payment needs approval",
    "A payment provider cannot be used",
];

pub type Needs = BTreeSet<Need>;

/// What the pool needs from its operator: an approval, or money for PayPal.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Need {
    Payout(u64),
    Sale(u64),
    Funds,
}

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
    /// What the operator's newest alarm names.
    pub known: Needs,
    /// When the first of the open alarms, or the latest reminder, was read.
    warned_at_ms: u64,
    has_heard_of_funds: bool,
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
            known: Needs::new(),
            warned_at_ms: 0,
            has_heard_of_funds: false,
        })
    }

    pub fn expect_stopped_farm(&mut self, miner: usize) {
        self.stopped_farm = Some(miner);
    }

    /// Checks the subject of the operator's next alarm that is not routine.
    pub async fn expect_alarm(&mut self, subject: &str) -> Result<()> {
        loop {
            let alarm =
                self.next(Mail::is_alarm).await.with_context(|| format!("no `{subject}`"))?;
            self.learn(&alarm)?;
            if !alarm.is_routine() {
                ensure!(alarm.subject.contains(subject), "`{subject}` was expected: {alarm:#?}");
                return Ok(());
            }
        }
    }

    /// Reads the alarms that have arrived while the pool has these needs.
    pub async fn read_alarms(&mut self, needs: &Needs, now_ms: u64) -> Result<()> {
        while let Ok(mail) = timeout(Duration::ZERO, self.server.next()).await {
            self.receive(&mail?)?;
        }
        let alarms: Vec<_> = self.mails.extract_if(.., |mail| mail.is_alarm()).collect();
        alarms.iter().try_for_each(|alarm| self.read_alarm(alarm, needs, now_ms))
    }

    /// Waits for an alarm that is due, in case only its delivery is slow.
    pub async fn await_alarm(&mut self, needs: &Needs, now_ms: u64) -> Result<()> {
        let alarm = self.next(Mail::is_alarm).await.with_context(|| {
            format!("the pool has {needs:?}, but the newest alarm has {:?}", self.known)
        })?;
        self.read_alarm(&alarm, needs, now_ms)
    }

    /// Checks that an alarm is routine and true, and either news or the day's reminder.
    fn read_alarm(&mut self, alarm: &Mail, needs: &Needs, now_ms: u64) -> Result<()> {
        ensure!(alarm.is_routine(), "the operator has received {alarm:#?}");
        let named = alarm.needs();
        let is_true = named.difference(&self.known).all(|need| needs.contains(need))
            && self.known.difference(&named).all(|need| !needs.contains(need));
        ensure!(is_true, "the pool has {needs:?}: {alarm:#?}");
        // A mail may be read an hour after it was sent.
        let may_remind = !named.is_empty() && now_ms + HOUR_MS >= self.warned_at_ms + DAY_MS;
        ensure!(named != self.known || may_remind, "the operator already knows {alarm:#?}");
        if named == self.known || self.known.is_empty() {
            self.warned_at_ms = now_ms;
        }
        self.learn(alarm)
    }

    fn learn(&mut self, alarm: &Mail) -> Result<()> {
        let named = alarm.needs();
        println!("the operator receives `{}` with {named:?}", alarm.subject);
        if named.contains(&Need::Funds) && !self.known.contains(&Need::Funds) {
            ensure!(!self.has_heard_of_funds, "the empty balance has a second alarm: {alarm:#?}");
            self.has_heard_of_funds = true;
        }
        self.known = named;
        Ok(())
    }

    /// Returns whether the newest alarm has these needs. No mail is due when only some of the sales
    /// that it names have been approved.
    pub fn agrees_with(&self, needs: &Needs) -> bool {
        let is_sale = |need: &Need| matches!(need, Need::Sale(_));
        self.known.is_superset(needs)
            && self.known.difference(needs).all(|it| is_sale(it) && needs.iter().any(is_sale))
    }

    pub fn named_payout(&self) -> Option<u64> {
        self.known.iter().find_map(|need| match need {
            Need::Payout(id) => Some(*id),
            _ => None,
        })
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
    pub fn check_miners(&self, days: u64, holds: impl Fn(usize) -> usize) -> Result<()> {
        for miner in 0..WITH_ALERTS {
            let to = mailbox(miner);
            let own = self.mails.iter().filter(|mail| mail.to == to);
            let count = |words| own.clone().filter(|it| it.subject.contains(words)).count() as u64;
            let (payouts, stops) = (count(" paid"), count("Offline"));
            println!("{to} has {payouts} mails about payouts, and {stops} about single rigs");
            ensure!(payouts <= days + 1, "{to} has {payouts} mails about payouts in {days} days");
            // A hold stops the sale that is open at the time, and the seller must learn why.
            let (stopped, failed): (Vec<_>, Vec<_>) = own
                .clone()
                .filter(|it| it.subject.contains("Payout failed"))
                .partition(|it| it.body.contains("Reason: the address is on hold"));
            ensure!(failed.is_empty(), "{to} has heard of a failed payout: {failed:#?}");
            ensure!(stopped.len() <= holds(miner), "{to} has more mails than holds: {stopped:#?}");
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

    fn is_routine(&self) -> bool {
        ROUTINE.iter().any(|title| self.subject.contains(title))
            && !self.subject.contains("CRITICAL")
            && self.headings().all(|heading| ROUTINE.contains(&heading))
    }

    /// Reads the details, which only open problems have.
    fn needs(&self) -> Needs {
        let mut needs = Needs::new();
        for line in self.body.lines() {
            if let Some((before, _)) = line.split_once(" is awaiting approval") {
                let id = before.rsplit_once("payout ").and_then(|(_, id)| id.parse().ok());
                needs.extend(id.map(Need::Payout));
            } else if line.contains("awaiting approval: #") {
                let words = line.split([' ', ',', ';', '.']);
                needs.extend(
                    words.filter_map(|it| it.strip_prefix('#')?.parse().ok()).map(Need::Sale),
                );
            } else if line.contains("PayPal: the pool's account has insufficient funds") {
                needs.insert(Need::Funds);
            }
        }
        needs
    }
}
