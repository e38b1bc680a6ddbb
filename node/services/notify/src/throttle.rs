//! Rate limits of providers that treat the pool as one sender across all recipients.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};

use crate::{Contact, Transport};

/// The defaults of an ntfy server: a burst of this many requests, then one per interval.
const NTFY_BURST: u64 = 60;
const NTFY_INTERVAL_MS: u64 = 5_000;
/// The part of the burst that only alarms can use.
const NTFY_ALARM_BURST: u64 = 10;
/// A 429 may concern only one recipient, so it pauses the others for at most this long, and no alarm.
const PAUSE_MAX_MS: u64 = 60_000;

type Provider = (Transport, Option<String>);

#[derive(Default)]
pub(crate) struct Throttle(Mutex<HashMap<Provider, Budget>>);

#[derive(Default)]
struct Budget {
    paused_until_ms: u64,
    /// When the whole burst is available again.
    refilled_at_ms: u64,
}

impl Throttle {
    /// Admits and counts a message, or returns the time until which its provider is throttled.
    pub(crate) fn admit(&self, contact: &Contact, is_alarm: bool, now_ms: u64) -> Result<(), u64> {
        self.with_budget(contact, now_ms, |budget| {
            let (burst, paused_until_ms) = if is_alarm {
                (NTFY_BURST, 0)
            } else {
                (NTFY_BURST - NTFY_ALARM_BURST, budget.paused_until_ms)
            };
            let free_at_ms = budget.refilled_at_ms.saturating_sub((burst - 1) * NTFY_INTERVAL_MS);
            let free_at_ms = free_at_ms.max(paused_until_ms);
            if now_ms < free_at_ms {
                return Err(free_at_ms);
            }
            if contact.transport == Transport::Ntfy {
                budget.refilled_at_ms = budget.refilled_at_ms.max(now_ms) + NTFY_INTERVAL_MS;
            }
            Ok(())
        })
        .unwrap_or(Ok(()))
    }

    /// Applies a pause requested by the provider.
    pub(crate) fn pause(&self, contact: &Contact, now_ms: u64, pause_s: u64) {
        let until_ms = now_ms + pause_s.saturating_mul(1_000).min(PAUSE_MAX_MS);
        self.with_budget(contact, now_ms, |budget| {
            budget.paused_until_ms = budget.paused_until_ms.max(until_ms);
        });
    }

    fn with_budget<T>(
        &self,
        contact: &Contact,
        now_ms: u64,
        update: impl FnOnce(&mut Budget) -> T,
    ) -> Option<T> {
        let host = match contact.transport {
            Transport::Mail | Transport::Sms | Transport::Telegram => None,
            // Also with a token, because only accounts with a tier have limits of their own.
            Transport::Ntfy => contact.host(),
            Transport::Discord | Transport::Webhook => return None,
        };
        let mut budgets = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        budgets.retain(|_, budget| now_ms < budget.paused_until_ms.max(budget.refilled_at_ms));
        Some(update(budgets.entry((contact.transport, host)).or_default()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn topic(url: &str) -> Contact {
        Contact::from_plaintext(Transport::Ntfy, url.as_bytes())
    }

    #[test]
    fn all_topics_of_an_ntfy_server_share_its_burst_and_leave_some_to_alarms() {
        let throttle = Throttle::default();
        let admit = |number, is_alarm, now_ms| {
            throttle.admit(&topic(&format!("https://a.test/{number}\ntk_token")), is_alarm, now_ms)
        };
        assert!((0..50).all(|number| admit(number, false, 0).is_ok()));
        assert_eq!(admit(50, false, 0), Err(5_000));
        assert_eq!([admit(50, false, 5_000), admit(51, false, 5_000)], [Ok(()), Err(10_000)]);
        assert!((0..10).all(|number| admit(number, true, 5_000).is_ok()));
        assert_eq!(admit(10, true, 5_000), Err(10_000));
        assert_eq!(throttle.admit(&topic("https://b.test/0"), false, 0), Ok(()));
    }

    #[test]
    fn pause_applies_to_all_recipients_of_one_provider_but_not_to_alarms() {
        let throttle = Throttle::default();
        let chat = |id: &[u8]| Contact::from_plaintext(Transport::Telegram, id);
        throttle.pause(&chat(b"1"), 0, 7);
        assert_eq!(throttle.admit(&chat(b"2"), false, 0), Err(7_000));
        assert_eq!(throttle.admit(&chat(b"2"), true, 0), Ok(()));
        assert_eq!(throttle.admit(&topic("https://a.test/0"), false, 0), Ok(()));
        assert_eq!(throttle.admit(&chat(b"2"), false, 7_000), Ok(()));
    }
}
