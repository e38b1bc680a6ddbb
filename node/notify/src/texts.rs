//! What a notice says: a title that is enough on a lock screen, a line for each fact, one link.

use raftpool_ledger::command::{Fact, NoticeKind, SecurityEvent};
use raftpool_ledger::notices::kind_name;
use raftpool_ledger::text::shown;
use raftpool_ledger::users::followed;
use raftpool_ledger::view::{Notice, User};
use serde_json::{Value, json};

use crate::local_time::Zone;
use crate::{Host, Message, Service};

/// How much of an address is shown.
const ADDRESS_END_CHARS: usize = 6;

struct Writer<'a> {
    user: &'a User,
    zone: Zone,
    host: &'a dyn Host,
}

pub(crate) fn message(service: &Service, user: &User, notice: &Notice) -> Message {
    let writer = Writer {
        user,
        zone: Zone::named(&user.time_zone),
        host: &*service.host,
    };
    let line = |fact| shown(&writer.line(fact)).into_owned();
    let mut lines: Vec<_> = notice.facts.iter().map(line).collect();
    if notice.more > 0 {
        lines.push(format!("And {} more.", notice.more));
    }
    let page = match notice.kind() {
        NoticeKind::NewLogIn | NoticeKind::Security => "/security",
        NoticeKind::WorkerSilent
        | NoticeKind::WorkerBack
        | NoticeKind::LowWork
        | NoticeKind::Refusals => "/groups",
        NoticeKind::Overflow | NoticeKind::Alarm => "/notices",
        _ => "",
    };
    let site = service.url.as_ref().map(|url| url.trim_end_matches('/'));
    let link = site.map(|site| format!("{site}/account{page}"));
    // Restored books give a number again, but not at the same time.
    let id = (u128::from(notice.raised_at_ms) << 64 | u128::from(notice.id)).to_be_bytes();
    let (kind, title) = (kind_name(notice.kind()), writer.title(notice));
    Message {
        unsubscribe_url: service.host.unsubscribe_url(user.id, notice.contact_id),
        facts: notice.facts.iter().map(for_programs).collect(),
        more: notice.more,
        ..Message::new(id, kind, &title, &lines.join("\n"), link.as_deref())
    }
}

impl Writer<'_> {
    fn title(&self, notice: &Notice) -> String {
        let count = notice.facts.len() as u64 + notice.more;
        let first = notice.facts.first().map(name).unwrap_or_default();
        let who = match count {
            0 | 1 => first,
            _ => format!("{first} and {} more", count - 1),
        };
        let are_over = notice.more == 0 && notice.facts.iter().all(|fact| fact.is_resolved);
        match notice.kind() {
            NoticeKind::PayoutSent => format!("{} paid", self.host.amount(notice.amount_atomic)),
            NoticeKind::PayoutHeld => "Payouts are held".into(),
            NoticeKind::PayoutFailed => "A payout failed".into(),
            NoticeKind::ThresholdChanged => "Payout threshold changed".into(),
            NoticeKind::NewLogIn => format!("New log-in as {}", self.user.name),
            NoticeKind::Security => format!("Security of the account {}", self.user.name),
            NoticeKind::BlockFound if count > 1 => format!("{count} blocks found"),
            NoticeKind::BlockFound => "Block found".into(),
            NoticeKind::WorkerSilent => format!("No shares from {who}"),
            NoticeKind::WorkerBack => format!("Shares again from {who}"),
            NoticeKind::LowWork => format!("Low hashrate of {who}"),
            NoticeKind::Refusals => format!("Refused shares of {who}"),
            NoticeKind::PoolOutage => "The whole pool lost hashrate".into(),
            NoticeKind::Alarm if are_over => format!("Alarm over: {who}"),
            NoticeKind::Alarm => format!("Alarm: {who}"),
            NoticeKind::Overflow | NoticeKind::Unspecified => {
                format!("{count} more than the day's limit of notices")
            }
        }
    }

    /// None begins with a name, so that none is a formula where it is pasted.
    fn line(&self, fact: &Fact) -> String {
        let (at, since) = (self.zone.show(fact.time_ms), self.zone.show(fact.since_ms));
        let (address, amount) = (
            self.address(&fact.miner),
            self.host.amount(fact.amount_atomic),
        );
        let who = match fact.worker {
            Some(_) => format!("Worker {} ({address})", name(fact)),
            None => format!("Group {}", name(fact)),
        };
        let Fact {
            number,
            observed,
            expected,
            text,
            ..
        } = fact;
        match fact.kind() {
            NoticeKind::PayoutSent => format!("Paid {amount} to {address} on {at}."),
            NoticeKind::PayoutHeld => {
                format!("Payouts to {address} are held since {at}; the balance stays.")
            }
            NoticeKind::PayoutFailed => format!(
                "Payout {number} was given up; {amount} is back in the balance of {address}."
            ),
            NoticeKind::ThresholdChanged if fact.amount_atomic == 0 => {
                format!("The threshold of {address} is the pool's since {at}.")
            }
            NoticeKind::ThresholdChanged => {
                format!("The threshold of {address} is {amount} since {at}.")
            }
            NoticeKind::NewLogIn => {
                format!("Somebody logged in on {at}. If not you, change your password.")
            }
            NoticeKind::Security => format!("{} on {at}.", security(fact.security(), &address)),
            NoticeKind::BlockFound => format!("{who} found a block at height {number} on {at}."),
            NoticeKind::WorkerSilent => format!("{who} is silent since {since}."),
            NoticeKind::WorkerBack => format!("{who} is back since {at}."),
            NoticeKind::LowWork => {
                let (now, usual) = (hashrate(*observed), hashrate(*expected));
                format!("{who} did {now} since {since}, usually {usual}.")
            }
            NoticeKind::Refusals => {
                format!("{who} had {observed} of {expected} shares refused since {since}.")
            }
            NoticeKind::PoolOutage => {
                format!("From about {since} a third or more of all work was missing.")
            }
            NoticeKind::Alarm if fact.is_resolved => format!("Over on {at}: {text}"),
            NoticeKind::Alarm => format!("Since {since}: {text}"),
            NoticeKind::Overflow | NoticeKind::Unspecified => {
                format!("A notice of {at} was left out.")
            }
        }
    }

    fn address(&self, miner: &str) -> String {
        match followed(self.user, miner) {
            Some(address) if !address.label.is_empty() => address.label.clone(),
            _ => {
                let start =
                    miner.floor_char_boundary(miner.len().saturating_sub(ADDRESS_END_CHARS));
                format!("...{}", &miner[start..])
            }
        }
    }
}

fn security(event: SecurityEvent, address: &str) -> String {
    match event {
        SecurityEvent::PasswordChanged => "The password was changed".into(),
        SecurityEvent::FactorsChanged => "The second factors were changed".into(),
        SecurityEvent::Locked => "Wrong guesses locked the log-in for a while".into(),
        SecurityEvent::ContactAdded => "A contact was added".into(),
        SecurityEvent::OwnershipLost => format!("Another account proved to own {address}"),
        SecurityEvent::Unspecified => "Something was changed".into(),
    }
}

fn name(fact: &Fact) -> String {
    match fact.worker.as_deref().filter(|_| fact.name.is_empty()) {
        Some("") => "(no name)".into(),
        Some(worker) => without_links(&shown(worker)),
        None => fact.name.clone(),
    }
}

/// Anybody can mine to an address under any name, and readers make a link of `refund.example`.
fn without_links(name: &str) -> String {
    let mut parts = name.split('.');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain += if part.starts_with(char::is_alphabetic) {
            "[.]"
        } else {
            "."
        };
        plain += part;
    }
    plain
}

fn hashrate(per_second: u64) -> String {
    let power = per_second.max(1).ilog(1_000);
    match ["", "k", "M", "G", "T", "P", "E"][power as usize] {
        "" => format!("{per_second} H/s"),
        prefix => format!(
            "{:.1} {prefix}H/s",
            per_second as f64 / 1_000u64.pow(power) as f64
        ),
    }
}

/// Amounts and ids are decimal text, which no reader of JSON rounds.
fn for_programs(fact: &Fact) -> Value {
    json!({
        "kind": kind_name(fact.kind()),
        "time_ms": fact.time_ms,
        "since_ms": (fact.since_ms != 0).then_some(fact.since_ms),
        "address": (!fact.miner.is_empty()).then_some(&fact.miner),
        "worker": fact.worker.as_deref().map(shown),
        "group": (fact.group_id != 0).then(|| fact.group_id.to_string()),
        "name": shown(&fact.name),
        "number": fact.number,
        "amount_atomic": fact.amount_atomic.to_string(),
        "observed": fact.observed,
        "expected": fact.expected,
        "is_resolved": fact.is_resolved,
    })
}
