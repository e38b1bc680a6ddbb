//! Decides whose fault a failure is: the recipient's, or that of the pool's account or its provider.
//!
//! One response rarely tells, because a fault of the pool can look like a rejection of every
//! recipient. Both verdicts therefore need evidence:
//!
//! - A rejection counts against a contact only if another one got a message since its previous
//!   failure. Until then it is retried. Only [`FailureKind::Gone`] needs no evidence.
//! - A transport is failing if the provider rejects the pool's account, if the provider fails
//!   several times in a row, or if several users fail and nobody has got a message since.
//!
//! Any success ends the failure. The evidence is in the leader's memory, so a new leader blames
//! nobody until it has its own.

use std::collections::{BTreeSet, HashMap};
use std::sync::{Mutex, MutexGuard, PoisonError};

use raftpool_base::time::HOUR_MS;

use crate::{Failure, FailureKind, Suspect, Transport};

/// Number of a provider's consecutive failures, or of failing users, that count as an outage.
const SEVERAL: usize = 3;
/// How long a failure is remembered. Longer than the maximum backoff between two attempts.
const MEMORY_MS: u64 = 5 * HOUR_MS;

/// The IDs of a user and of one of their contacts.
type ContactKey = (u64, u64);

#[derive(Default)]
pub(crate) struct Blame(Mutex<HashMap<Activity, Evidence>>);

#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Activity {
    Sending(Transport),
    /// Receiving the Telegram bot's messages, which can fail while sending works.
    ConnectingChats,
}

#[derive(Default)]
struct Evidence {
    /// Counts the successes, and so tells whether there was one between two failures.
    successes: u64,
    provider_failures: usize,
    contacts: HashMap<ContactKey, FailingContact>,
    outage: Option<Outage>,
}

struct FailingContact {
    successes_at_first: u64,
    successes_at_last: u64,
    last_at_ms: u64,
}

struct Outage {
    detail: String,
    last_at_ms: u64,
}

impl Blame {
    pub(crate) fn record_success(&self, transport: Transport, contact: ContactKey) {
        let mut all = self.lock();
        let evidence = all.entry(Activity::Sending(transport)).or_default();
        evidence.contacts.remove(&contact);
        evidence.succeed();
    }

    /// Records a failure, and returns the kind that the evidence supports.
    pub(crate) fn record_failure(
        &self,
        transport: Transport,
        contact: ContactKey,
        failure: &Failure,
        now_ms: u64,
    ) -> FailureKind {
        if failure.kind == FailureKind::Gone {
            return failure.kind;
        }
        // The pool has no account with a server that a user chose, and must not take its word.
        let suspect = match transport {
            Transport::Mail | Transport::Sms | Transport::Telegram => failure.suspect,
            Transport::Webhook | Transport::Discord | Transport::Ntfy => Suspect::Recipient,
        };
        let mut all = self.lock();
        let evidence = all.entry(Activity::Sending(transport)).or_default();
        evidence.forget(now_ms);
        let do_others_work = evidence.has_succeeded_since(contact) && evidence.outage.is_none();
        let is_outage = match suspect {
            Suspect::Account => true,
            Suspect::Provider => evidence.count_provider_failure(),
            Suspect::Recipient => evidence.count_contact_failure(contact, now_ms),
        };
        if is_outage {
            evidence.report(failure, now_ms);
        }
        match failure.kind {
            FailureKind::Rejected if !do_others_work => FailureKind::Transient,
            kind => kind,
        }
    }

    /// Records the result of a request for the Telegram bot's messages.
    pub(crate) fn record_poll(&self, polled: Result<(), &Failure>, now_ms: u64) {
        let mut all = self.lock();
        let evidence = all.entry(Activity::ConnectingChats).or_default();
        let Err(failure) = polled else {
            return evidence.succeed();
        };
        if failure.suspect == Suspect::Account || evidence.count_provider_failure() {
            evidence.report(failure, now_ms);
        }
    }

    /// Describes what is failing, with the latest responses.
    pub(crate) fn describe(&self, now_ms: u64) -> Option<String> {
        let mut lines = BTreeSet::new();
        for (activity, evidence) in self.lock().iter_mut() {
            evidence.forget(now_ms);
            lines.extend(evidence.outage.as_ref().map(|Outage { detail, .. }| match activity {
                Activity::Sending(transport) => {
                    format!("{} notifications are failing: {detail}", transport.label())
                }
                Activity::ConnectingChats => format!("cannot connect Telegram chats: {detail}"),
            }));
        }
        (!lines.is_empty()).then(|| Vec::from_iter(lines).join("; "))
    }

    pub(crate) fn clear(&self) {
        self.lock().clear();
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Activity, Evidence>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Evidence {
    fn succeed(&mut self) {
        self.successes += 1;
        self.provider_failures = 0;
        self.outage = None;
    }

    /// Returns whether another contact got a message since this one last failed.
    fn has_succeeded_since(&self, contact: ContactKey) -> bool {
        self.contacts.get(&contact).is_some_and(|it| it.successes_at_last < self.successes)
    }

    /// Returns whether the provider has now failed several times in a row.
    fn count_provider_failure(&mut self) -> bool {
        self.provider_failures += 1;
        self.provider_failures >= SEVERAL
    }

    /// Returns whether several users are now failing. A contact that was already failing while
    /// others worked has a fault of its own, and does not count.
    fn count_contact_failure(&mut self, contact: ContactKey, now_ms: u64) -> bool {
        self.provider_failures = 0;
        let successes = self.successes;
        let first = self.contacts.get(&contact).map_or(successes, |it| it.successes_at_first);
        let failing = FailingContact {
            successes_at_first: first,
            successes_at_last: successes,
            last_at_ms: now_ms,
        };
        self.contacts.insert(contact, failing);
        let unexplained = self.contacts.iter().filter(|(_, it)| it.successes_at_first == successes);
        let users = BTreeSet::from_iter(unexplained.map(|((user_id, _), _)| user_id));
        first == successes && users.len() >= SEVERAL
    }

    fn report(&mut self, failure: &Failure, now_ms: u64) {
        self.outage = Some(Outage { detail: failure.detail.clone(), last_at_ms: now_ms });
    }

    fn forget(&mut self, now_ms: u64) {
        self.contacts.retain(|_, it| now_ms < it.last_at_ms + MEMORY_MS);
        self.outage.take_if(|it| now_ms >= it.last_at_ms + MEMORY_MS);
    }
}
