//! Renders a notification: a title that is sufficient on a lock screen, one line per event, and one
//! link.

mod sales;
mod securing;

use std::collections::BTreeSet;

use raftpool_ledger::coin::{Amount, Coin};
use raftpool_ledger::command::{NotificationEvent, NotificationKind, SecurityEvent};
use raftpool_ledger::notifications::{all_contacts, kind_name};
use raftpool_ledger::sales::{provider_name, provider_title};
use raftpool_ledger::text::sanitize;
use raftpool_ledger::users::followed;
use raftpool_ledger::view::{Notification, NotificationSettings, User};
use raftpool_secrets::{Keyring, Purpose};
use serde_json::{Value, json};

use crate::alarms::alarm::Alarm;
use crate::delivery::transport_for;
use crate::local_time::Zone;
use crate::{Contact, Host, Message, Service, alarms, links};

/// Number of trailing characters shown of an address.
const ADDRESS_END_CHARS: usize = 6;

struct Writer<'a> {
    user: &'a User,
    coin: &'a Coin,
    zone: Zone,
    host: &'a dyn Host,
    settings: &'a NotificationSettings,
    keys: &'a Keyring,
}

pub(crate) fn message(
    service: &Service,
    user: &User,
    settings: &NotificationSettings,
    coin: &Coin,
    coins: &[Coin],
    notification: &Notification,
    open_alarms: &[Alarm],
) -> Message {
    let writer = Writer {
        user,
        coin,
        zone: Zone::from_name(&user.time_zone),
        host: &*service.host,
        settings,
        keys: &service.keys,
    };
    let line = |fact| sanitize(&writer.line(fact)).into_owned();
    let (title, mut lines) = match notification.kind() {
        NotificationKind::Alarm => {
            alarms::text::compose(notification, open_alarms, coins, &writer.zone)
        }
        _ => (writer.title(notification), notification.facts.iter().map(line).collect()),
    };
    lines.extend(notification.effects.iter().map(|effect| writer.effect_line(effect, coins)));
    if notification.more > 0 {
        lines.push(format!("And {} more.", notification.more));
    }
    let is_security = notification.kind() == NotificationKind::Security;
    if is_security {
        lines.extend(writer.consequences(notification).into_iter().map(String::from));
    }
    if is_security
        && notification.deleted_name.is_empty()
        && !notification.facts.iter().all(is_by_pool)
    {
        lines.push("If you did not expect this, secure your account.".into());
    }
    let site = service.url.as_ref().map(|url| url.trim_end_matches('/'));
    let named_coin = Some(coin).filter(|coin| !coin.params.id.is_default());
    let coin_name = named_coin.map(|coin| coin.name.clone());
    let link =
        site.map(|site| format!("{site}{}", links::page_path(notification, coin_name.as_deref())));
    // A restored ledger reuses notification IDs, but with different timestamps.
    let id =
        (u128::from(notification.raised_at_ms) << 64 | u128::from(notification.id)).to_be_bytes();
    let kind = kind_name(notification.kind());
    // The coin comes first, because long titles are truncated at the end.
    let title = match named_coin {
        Some(coin) => format!("[{}] {title}", coin.display_name),
        None => title,
    };
    Message {
        unsubscribe_url: service
            .host
            .unsubscribe_url(user.id, notification.contact_id)
            .filter(|_| !is_security),
        facts: notification.facts.iter().map(fact_json).collect(),
        more: notification.more,
        coin: coin_name,
        ..Message::new(id, kind, &title, &lines.join("\n"), link.as_deref())
    }
}

impl Writer<'_> {
    fn title(&self, notification: &Notification) -> String {
        let count = notification.facts.len() as u64 + notification.more;
        let first = notification.facts.first().map(name).unwrap_or_default();
        let subject = match count - repeated_workers(&notification.facts) {
            0 | 1 => first,
            subjects => format!("{first} and {} more", subjects - 1),
        };
        let are_banned = notification.more == 0 && notification.facts.iter().all(is_ban);
        match notification.kind() {
            NotificationKind::PayoutSent
                if count == 1 && notification.facts.iter().any(is_sale) =>
            {
                format!("{} paid", notification.facts[0].text)
            }
            NotificationKind::PayoutSent => {
                format!("{} paid", self.amount(notification.amount_atomic))
            }
            NotificationKind::PayoutHeld if notification.facts.iter().any(is_sale) => {
                "Claim your payment".into()
            }
            NotificationKind::PayoutHeld => "Payouts on hold".into(),
            NotificationKind::PayoutFailed => "Payout failed".into(),
            NotificationKind::ThresholdChanged => "Minimum payout changed".into(),
            NotificationKind::NewLogIn => format!("New login as {}", self.user.name),
            NotificationKind::Security => format!("Security alert for {}", self.user.name),
            NotificationKind::BlockFound if count > 1 => format!("{count} blocks found"),
            NotificationKind::BlockFound => "Block found".into(),
            NotificationKind::WorkerSilent if are_banned => format!("Banned: {subject}"),
            NotificationKind::WorkerSilent => format!("Offline: {subject}"),
            NotificationKind::WorkerBack => format!("Back online: {subject}"),
            NotificationKind::LowWork => format!("Low hashrate: {subject}"),
            NotificationKind::Refusals => format!("Rejected shares: {subject}"),
            NotificationKind::PoolOutage => "Pool outage".into(),
            NotificationKind::Alarm
            | NotificationKind::Overflow
            | NotificationKind::Unspecified => {
                format!("Daily notification limit exceeded by {count}")
            }
        }
    }

    /// Renders one line. No line begins with a user-chosen name, which could act as a formula when
    /// pasted.
    fn line(&self, fact: &NotificationEvent) -> String {
        let (at, since) =
            (self.zone.format_time(fact.time_ms), self.zone.format_time(fact.since_ms));
        let (address, amount) = (self.address(&fact.miner), self.amount(fact.amount_atomic));
        let subject = match fact.worker {
            Some(_) => format!("Worker {} ({address})", name(fact)),
            None => format!("Group {}", name(fact)),
        };
        let NotificationEvent { number, observed, expected, text, .. } = fact;
        match fact.kind() {
            _ if is_sale(fact) => self.sale(fact),
            NotificationKind::PayoutSent if text.is_empty() => {
                format!("Paid {amount} to {address} on {at}.")
            }
            NotificationKind::PayoutSent => {
                let transaction = self.host.transaction_url(self.coin, text);
                let transaction = transaction.as_ref().unwrap_or(text);
                format!("Paid {amount} to {address} on {at}. Transaction: {transaction}")
            }
            NotificationKind::PayoutHeld => {
                format!("Payouts to {address} were put on hold on {at}. The balance is kept.")
            }
            NotificationKind::PayoutFailed => format!(
                "Payout {number} was cancelled. {amount} was returned to the balance of {address}."
            ),
            NotificationKind::ThresholdChanged if fact.amount_atomic == 0 => {
                format!("The minimum payout for {address} was reset to the pool default on {at}.")
            }
            NotificationKind::ThresholdChanged => {
                format!("The minimum payout for {address} was set to {amount} on {at}.")
            }
            NotificationKind::NewLogIn => {
                let origin = self.open(Purpose::CLIENT, &fact.sealed_origin);
                let from = origin.map(|ip| format!(" from {}", String::from_utf8_lossy(&ip)));
                let from = from.unwrap_or_default();
                format!(
                    "Login on {at} with {text}{from}. If this was not you, secure your account."
                )
            }
            NotificationKind::Security => self.security_line(fact, &at),
            NotificationKind::BlockFound if fact.miner.is_empty() => {
                format!("The pool found a block at height {number} on {at}.")
            }
            NotificationKind::BlockFound => {
                format!("{subject} found a block at height {number} on {at}.")
            }
            NotificationKind::WorkerSilent => offline_line(fact, &subject, &since),
            NotificationKind::WorkerBack => format!("{subject} came back online on {at}."),
            NotificationKind::LowWork => {
                let (now, usual) = (hashrate(*observed), hashrate(*expected));
                format!("{subject} has averaged {now} since {since} (usually {usual}).")
            }
            NotificationKind::Refusals => {
                format!("{subject} has had {observed} of {expected} shares rejected since {since}.")
            }
            NotificationKind::PoolOutage => {
                format!(
                    "Mining was interrupted for many or all of the pool's miners at about {since}."
                )
            }
            // Only in the summary of what exceeded a daily limit.
            NotificationKind::Alarm => alarms::text::line(fact, &self.zone),
            NotificationKind::Overflow | NotificationKind::Unspecified => {
                format!("A notification from {at} was not sent.")
            }
        }
    }

    fn amount(&self, atomic: u64) -> Amount {
        self.coin.params.currency.amount(atomic)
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

    fn security_line(&self, fact: &NotificationEvent, at: &str) -> String {
        let event = self.security(fact);
        if fact.effective_at_ms > 0 && fact.security() == SecurityEvent::DestinationStopped {
            let until = self.zone.format_time(fact.effective_at_ms);
            format!(
                "{event} on {at}. Unless its wallet signs again, the balance is paid to that wallet \
                 from {until}. If the wallet is lost, contact the pool operator before then."
            )
        } else if fact.effective_at_ms > 0 && is_move(fact) {
            let until = self.zone.format_time(fact.effective_at_ms);
            format!(
                "{event} on {at} (log index {}). The funds wait until {until}, unless another \
                 operator confirms. If you did not expect this, pause payouts and see `raftpool \
                 help panel`.",
                fact.number
            )
        } else if fact.effective_at_ms > 0 {
            let until = self.zone.format_time(fact.effective_at_ms);
            format!("{event} on {at}. It takes full effect on {until}.")
        } else if fact.security() == SecurityEvent::Secured {
            format!(
                "{event} on {at}. All sessions were ended. Check its recovery methods and settings."
            )
        } else {
            format!("{event} on {at}.")
        }
    }

    #[expect(clippy::too_many_lines, reason = "a table of texts")]
    fn security(&self, fact: &NotificationEvent) -> String {
        use SecurityEvent as E;
        let (address, contact) = (self.address(&fact.miner), self.contact(fact.contact_id));
        match fact.security() {
            E::PasswordChanged => "The password was changed".into(),
            E::FactorsChanged => "The 2FA methods were changed".into(),
            E::Locked => "Login was temporarily locked after failed attempts".into(),
            E::ContactAdded => format!("{contact} was added"),
            E::ContactDisabled => format!("{contact} was disabled"),
            E::ContactBounced => format!("{contact} could not be reached, and was disabled"),
            E::ContactRemoved => format!("{contact} was removed"),
            E::OwnershipLost => format!("Another account proved ownership of {address}"),
            E::Evicted => format!("The wallet of {address} revoked the account's ownership"),
            E::OwnershipGained => format!("The wallet of {address} was added as a recovery method"),
            E::OwnershipGivenUp => format!("The account gave up ownership of {address}"),
            E::PayeeChanged if fact.miner.is_empty() => {
                "The commission payout address was removed".into()
            }
            E::PayeeChanged => format!("The commission payout address was changed to {address}"),
            E::PayeeAwaited => format!(
                "A new commission payout address, {address}, which needs the previous one's \
                 signature, was chosen"
            ),
            E::DestinationChanged => format!("A new payment destination was set for {address}"),
            E::DestinationRemoved if fact.provider != 0 => format!(
                "Two payments in a row through {} were returned, so {address} was switched to \
                 on-chain payouts",
                provider_title(fact.provider())
            ),
            E::DestinationRemoved => {
                format!("The payment destination of {address} was replaced by on-chain payouts")
            }
            E::DestinationRestored => format!(
                "Check the payment destination of {address}: the pool restored it from a backup"
            ),
            E::DestinationAwaited => format!(
                "A new payment destination, which needs the wallet's signature, was set for {address}"
            ),
            E::DestinationSigned => {
                format!("The wallet of {address} confirmed its payment destination")
            }
            E::DestinationStopped if fact.effective_at_ms > 0 => {
                format!("Payments to the payment destination of {address} were stopped")
            }
            E::DestinationStopped => format!(
                "The payment destination of {address} needs the wallet's signature; payouts were \
                 switched to the wallet"
            ),
            E::DestinationKept => format!(
                "Check the payment destination of {address}: it stays in effect, although the pool \
                 began to require a wallet signature for new ones"
            ),
            E::BalanceDebited => format!(
                "An operator debited {} from the balance of {address}",
                self.amount(fact.amount_atomic)
            ),
            E::SaleTermsChanged => format!(
                "Check the payout method of {address}: the pool announced a less favourable offer \
                 for its balance"
            ),
            E::OperatorFactorAdded => format!(
                "A first 2FA method was added to the operator account {}",
                defang(&fact.name)
            ),
            E::BrandingChanged => {
                format!(
                    "The operator {} changed the site's {}",
                    defang(&fact.name),
                    defang(&fact.text)
                )
            }
            E::FundsMoved => format!(
                "The operator {} moved {}{} in the admin panel",
                defang(&fact.name),
                self.amount(fact.amount_atomic),
                if fact.miner.is_empty() { String::new() } else { format!(" to {address}") }
            ),
            E::FundsRedirected => format!(
                "The operator {} changed the {} in the admin panel",
                defang(&fact.name),
                defang(&fact.text)
            ),
            E::OperatorRemoved => format!(
                "The operator {} demoted, suspended or deleted the operator account {}",
                defang(&fact.text),
                defang(&fact.name)
            ),
            E::TokenCreated => "An API token was created".into(),
            E::LinkCreated => "A read-only link was created".into(),
            E::TermsChanged => {
                format!("The reward scheme, mining tokens or referrer of {address} changed")
            }
            E::Secured => "The account was secured with a new password".into(),
            E::PendingCancelled => "Pending changes from other sessions were cancelled".into(),
            E::Deleted => "The account was deleted".into(),
            E::ApproverAdded => {
                format!("Permission to approve payouts was granted to {}", defang(&fact.name))
            }
            E::ApproverAwaited => format!(
                "A role that can approve payouts only after it is confirmed on the command line \
                 was given to {}",
                defang(&fact.name)
            ),
            E::SchemeSet if fact.name.is_empty() => {
                format!("An operator reset the reward scheme of {address} to the pool default")
            }
            E::SchemeSet => format!(
                "An operator set the reward scheme of {address} to {}",
                fact.name.to_uppercase()
            ),
            E::TokensRevoked if !fact.miner.is_empty() => {
                format!("An operator revoked a mining token of {address}")
            }
            E::TokensRevoked => format!(
                "An operator revoked all API tokens and read-only links of the account ({})",
                fact.number
            ),
            E::Unspecified => "A security setting was changed".into(),
        }
    }

    fn contact(&self, id: u64) -> String {
        let known = all_contacts(self.settings).find(|contact| contact.id == id);
        let description = known.and_then(|known| {
            let plain = self.open(Purpose::CONTACT, &known.sealed)?;
            let contact = Contact::from_plaintext(transport_for(known.channel())?, &plain);
            let masked = defang(&contact.masked());
            Some(format!("The {} channel {masked}", contact.transport.label()))
        });
        description.unwrap_or_else(|| "A notification channel".into())
    }

    fn open(&self, purpose: Purpose, sealed: &[u8]) -> Option<Vec<u8>> {
        self.keys.open(purpose, &self.user.id.to_be_bytes(), sealed).ok()
    }
}

/// Returns whether the pool caused the event. Securing the account does not undo these.
fn is_by_pool(fact: &NotificationEvent) -> bool {
    use SecurityEvent as E;
    let is_pool_event = matches!(
        fact.security(),
        E::BalanceDebited
            | E::BrandingChanged
            | E::ContactBounced
            | E::OperatorRemoved
            | E::SaleTermsChanged
            | E::SchemeSet
            | E::TokensRevoked
    );
    is_pool_event || is_move(fact) || fact.provider != 0
}

fn is_move(fact: &NotificationEvent) -> bool {
    matches!(fact.security(), SecurityEvent::FundsMoved | SecurityEvent::FundsRedirected)
}

fn is_sale(fact: &NotificationEvent) -> bool {
    fact.provider != 0 && fact.kind() != NotificationKind::Security
}

/// Returns whether an offline worker is banned, in which case `text` holds the ban reason.
fn is_ban(fact: &NotificationEvent) -> bool {
    fact.kind() == NotificationKind::WorkerSilent && !fact.text.is_empty()
}

/// Counts the events about a worker that an earlier event already names.
fn repeated_workers(facts: &[NotificationEvent]) -> u64 {
    let workers: Vec<_> =
        facts.iter().filter_map(|fact| Some((&fact.miner, fact.worker.as_ref()?))).collect();
    (workers.len() - BTreeSet::from_iter(&workers).len()) as u64
}

fn offline_line(fact: &NotificationEvent, subject: &str, since: &str) -> String {
    if is_ban(fact) {
        let reason = defang(&fact.text);
        format!("{subject} is banned and has had no accepted share since {since}. Reason: {reason}")
    } else {
        format!("{subject} has not submitted a share since {since}.")
    }
}

fn name(fact: &NotificationEvent) -> String {
    match fact.worker.as_deref().filter(|_| fact.name.is_empty()) {
        Some("") => "(no name)".into(),
        Some(worker) => defang(&sanitize(worker)),
        None => fact.name.clone(),
    }
}

/// Breaks up domain names. Anyone can mine to an address under any worker name, and clients would
/// turn `refund.example` into a link.
fn defang(name: &str) -> String {
    let mut parts = name.split('.');
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain += if part.starts_with(char::is_alphabetic) { "[.]" } else { "." };
        plain += part;
    }
    plain
}

fn hashrate(per_second: u64) -> String {
    let power = per_second.max(1).ilog(1_000);
    match ["", "k", "M", "G", "T", "P", "E"][power as usize] {
        "" => format!("{per_second} H/s"),
        prefix => format!("{:.1} {prefix}H/s", per_second as f64 / 1_000u64.pow(power) as f64),
    }
}

/// Returns the machine-readable form. Amounts and IDs are decimal strings, so that JSON parsers do
/// not round them.
fn fact_json(fact: &NotificationEvent) -> Value {
    let mut fields = json!({
        "kind": kind_name(fact.kind()),
        "time_ms": fact.time_ms,
        "since_ms": (fact.since_ms != 0).then_some(fact.since_ms),
        "address": (!fact.miner.is_empty()).then_some(&fact.miner),
        "worker": fact.worker.as_deref().map(sanitize),
        "group": (fact.group_id != 0).then(|| fact.group_id.to_string()),
        "name": sanitize(&fact.name),
        "number": fact.number,
        "amount_atomic": fact.amount_atomic.to_string(),
        "transaction": (fact.kind() == NotificationKind::PayoutSent && !fact.text.is_empty()).then_some(&fact.text),
        "observed": fact.observed,
        "expected": fact.expected,
        "is_resolved": fact.is_resolved,
        "ban_reason": is_ban(fact).then_some(&fact.text),
    });
    if is_sale(fact) {
        fields["transaction"] = Value::Null;
        fields["provider"] = provider_name(fact.provider()).into();
        fields["fiat_amount"] = fact.text.as_str().into();
    }
    fields
}
