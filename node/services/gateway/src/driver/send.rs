//! Advances an open sale by one step.
//!
//! Coins are returned to the balance only on proof that nothing was paid: either the rejection of
//! the only attempt that could have had an effect, or the provider's own record of the payment. In
//! all other cases the request is retried with the same key while the provider retains that key,
//! and is then left to an operator.

use raftpool_base::backoff::doubled_ms;
use raftpool_base::time::{HOUR_MS, MINUTE_MS};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AttemptSale, RecordSaleResult, SaleResult};
use raftpool_ledger::sales::{Sale, SaleStep, UNCLAIMED_MS_MAX, fiat_decimals};
use raftpool_secrets::Purpose;

use super::{Driver, Step};
use crate::{Attribution, Money, Payment, Provider, ProviderError, Record, Status};

const RETRY_FIRST_MS: u64 = 5_000;
const RETRY_MAX_MS: u64 = 10 * MINUTE_MS;
/// A committed attempt older than this is not sent, because its key could expire before it arrives.
const ATTEMPT_LIFETIME_MS: u64 = MINUTE_MS;

impl Driver {
    pub(super) async fn advance(&mut self, sale: &Sale) -> Step {
        let now_ms = self.now_ms();
        let next_call_ms = self.leader_state.next_call_ms.get(&sale.id).copied();
        if next_call_ms.is_some_and(|next_ms| now_ms < next_ms) {
            return Ok(());
        }
        let step = self.view(|view| view.sale_step(sale, now_ms))?;
        let wait_ms = match step {
            SaleStep::Wait => return Ok(()),
            SaleStep::Poll if now_ms >= sale.changed_at_ms + HOUR_MS => HOUR_MS,
            SaleStep::Poll | SaleStep::GiveUp => MINUTE_MS,
            SaleStep::Attempt(_) | SaleStep::Cancel(_) => RETRY_FIRST_MS,
        };
        self.leader_state.next_call_ms.insert(sale.id, now_ms + wait_ms);
        match (step, self.deps.provider.clone()) {
            (SaleStep::Cancel(reason), _) => {
                self.note(self.result(sale, SaleResult::Cancelled, reason)).await?;
                // An approved sale's replacement keeps its turn at the daily limit.
                if sale.approval.is_some() {
                    self.reserve_for(&sale.miner).await?;
                }
                Ok(())
            }
            (SaleStep::Attempt(attempt), _) => self.attempt(sale, attempt).await,
            (SaleStep::GiveUp, Ok(provider)) => {
                if self.adopt(&*provider, sale).await? {
                    return Ok(());
                }
                let reason = "no outcome was reported before the idempotency key could expire";
                self.note(self.result(sale, SaleResult::Unknown, reason)).await
            }
            (SaleStep::Poll, Ok(provider)) => self.poll(&*provider, sale).await,
            _ => Ok(()),
        }
    }

    /// Builds the payment for a sale. Returns `None` if this node cannot decrypt the destination.
    pub(super) fn payment(&self, sale: &Sale) -> Option<Payment> {
        let (keys, user) = (self.deps.keys.as_ref()?, sale.user_id.to_be_bytes());
        let plain = keys.open(Purpose::DESTINATION, &user, &sale.sealed_destination);
        let branded = self.view(|view| view.branding_name()).ok().flatten();
        Some(Payment {
            sender: branded.unwrap_or_else(|| self.deps.pool_name.clone()),
            key: sale.key.clone(),
            destination: String::from_utf8(plain.ok()?).ok()?,
            amount: net_amount(sale)?,
        })
    }

    async fn attempt(&self, sale: &Sale, attempt: u32) -> Step {
        let (Some(provider), Some(payment)) = (self.working_provider(), self.payment(sale)) else {
            return Ok(());
        };
        let backoff_ms =
            RETRY_MAX_MS.min(doubled_ms(RETRY_FIRST_MS, sale.attempts.saturating_sub(1)));
        if sale.attempts > 0 && self.now_ms() < sale.last_attempt_ms + backoff_ms {
            return Ok(());
        }
        // Search first, because Stripe replays an internal error even if it has made the transfer.
        if sale.attempts > 0 && self.adopt(&*provider, sale).await? {
            return Ok(());
        }
        let deadline_ms = self.now_ms() + ATTEMPT_LIFETIME_MS;
        let command = AttemptSale { term: self.term(), sale_id: sale.id, attempt };
        if !self.propose(Body::AttemptSale(command)).await? || self.now_ms() > deadline_ms {
            return Ok(());
        }
        let response = provider.pay(&payment).await;
        self.deps.metrics.count_attempt(self.deps.id, response.as_ref().err());
        match response {
            Ok(reference) => self.on_accepted(&*provider, sale, &reference).await,
            Err(error) => self.on_failed(sale, attempt, error).await,
        }
    }

    /// Records the provider's existing payment with the sale's key, and returns whether there is
    /// one.
    async fn adopt(&self, provider: &dyn Provider, sale: &Sale) -> Step<bool> {
        match provider.find(&sale.key).await {
            Ok(None) => return Ok(false),
            Ok(Some(reference)) => self.on_accepted(provider, sale, &reference).await?,
            Err(error @ ProviderError::KeyUsed) => {
                self.on_failed(sale, sale.attempts, error).await?
            }
            // A rejected search implies nothing about the payment.
            Err(error) => return Err(error.into()),
        }
        Ok(true)
    }

    async fn on_accepted(&self, provider: &dyn Provider, sale: &Sale, reference: &str) -> Step {
        let sent = RecordSaleResult {
            provider_id: reference.to_owned(),
            ..self.result(sale, SaleResult::Sent, "")
        };
        self.note(sent).await?;
        match provider.look_up(reference).await? {
            Some(record) => self.apply_record(sale, &record).await,
            None => Ok(()),
        }
    }

    async fn on_failed(&self, sale: &Sale, attempt: u32, error: ProviderError) -> Step {
        let reason = error.to_string();
        let is_only_attempt = attempt == sale.attempts_without_effect + 1;
        let (result, is_destination_at_fault) = match error {
            ProviderError::Unavailable(_) | ProviderError::Unknown(_) => {
                let had_no_effect = matches!(error, ProviderError::Unavailable(_));
                self.record_retry(sale, &reason, had_no_effect.then_some(attempt)).await?;
                return Err(error.into());
            }
            // A retry can still find an earlier attempt's payment once access is restored.
            ProviderError::Denied(_) if !is_only_attempt => {
                self.pause_for(sale, &reason).await?;
                return self.record_retry(sale, &reason, Some(attempt)).await;
            }
            // The ledger returns the coins only if no other attempt could have had an effect.
            ProviderError::Rejected(_) => (SaleResult::Declined, true),
            ProviderError::Denied(_)
            | ProviderError::Account(_)
            | ProviderError::InsufficientFunds => (SaleResult::Declined, false),
            ProviderError::KeyUsed => (SaleResult::Unknown, false),
        };
        let lacks_funds = error == ProviderError::InsufficientFunds;
        if !is_destination_at_fault && !lacks_funds {
            self.pause_for(sale, &reason).await?;
        }
        let note = RecordSaleResult {
            is_destination_at_fault,
            lacks_funds,
            ..self.result(sale, result, &reason)
        };
        self.note(note).await
    }

    /// Records the reason for a failed attempt, and the attempt's number if it certainly created no
    /// payment.
    async fn record_retry(&self, sale: &Sale, reason: &str, without_effect: Option<u32>) -> Step {
        let note = RecordSaleResult {
            attempt_without_effect: without_effect.unwrap_or(0),
            ..self.result(sale, SaleResult::Retrying, reason)
        };
        self.note(note).await
    }

    async fn poll(&self, provider: &dyn Provider, sale: &Sale) -> Step {
        let reference = sale.provider_id.as_str();
        let Some(record) = provider.look_up(reference).await? else {
            return Ok(());
        };
        let is_overdue = self.now_ms() >= sale.changed_at_ms + UNCLAIMED_MS_MAX;
        if record.status != Status::Unclaimed || !is_overdue || !self.matches_sale(sale, &record) {
            return self.apply_record(sale, &record).await;
        }
        // The recipient may claim the payment concurrently, so only the record is authoritative.
        let cancelled = provider.cancel(reference).await;
        if let Some(record) = provider.look_up(reference).await? {
            self.apply_record(sale, &record).await?;
        }
        Ok(cancelled?)
    }

    /// Updates an open sale from the provider's record of its accepted payment.
    pub(super) async fn apply_record(&self, sale: &Sale, record: &Record) -> Step {
        let mut lacks_funds = false;
        let (result, reason, needs_operator) = match (record.status, record.attribution) {
            _ if !self.matches_sale(sale, record) => {
                let reason = "the provider has a different payment under this key";
                (SaleResult::Unknown, reason.to_owned(), true)
            }
            (Status::Pending | Status::Unclaimed, _) => {
                let reason = with_cause("the provider has not completed the payment", record);
                if record.cause.is_empty() || reason == sale.reason {
                    return Ok(());
                }
                (SaleResult::Sent, reason, false)
            }
            (Status::Reversed, _) => (SaleResult::Reversed, String::new(), false),
            (Status::Paid, _) => (SaleResult::Paid, String::new(), false),
            (Status::Returned, Attribution::Funds) => {
                lacks_funds = true;
                (SaleResult::Failed, ProviderError::InsufficientFunds.to_string(), false)
            }
            (Status::Returned, Attribution::Pool) => {
                let reason = with_cause("the pool's account cannot make the payment", record);
                (SaleResult::Failed, reason, true)
            }
            (Status::Returned, _) => {
                let reason = with_cause("the payment failed or was not claimed", record);
                (SaleResult::Failed, reason, false)
            }
        };
        // Pause first, so that a crash between the two commands cannot lose the alarm.
        if needs_operator {
            self.pause_for(sale, &reason).await?;
        }
        let note = RecordSaleResult {
            provider_id: record.reference.clone(),
            provider_fee_minor: fee_minor(record.fee.as_ref(), &sale.currency),
            is_destination_at_fault: match result {
                SaleResult::Sent => record.status == Status::Unclaimed,
                SaleResult::Failed => record.attribution == Attribution::Destination,
                _ => false,
            },
            lacks_funds,
            ..self.result(sale, result, &reason)
        };
        self.note(note).await
    }

    /// Returns whether the record matches the sale in all fields known to both. A closed sale has
    /// no destination.
    pub(super) fn matches_sale(&self, sale: &Sale, record: &Record) -> bool {
        let Some(theirs) = &record.payment else {
            return true;
        };
        let is_same = |ours: Payment| ours.destination.eq_ignore_ascii_case(&theirs.destination);
        theirs.key == sale.key
            && net_amount(sale).as_ref() == Some(&theirs.amount)
            && self.payment(sale).is_none_or(is_same)
    }

    pub(super) async fn pause_for(&self, sale: &Sale, reason: &str) -> Step {
        self.pause(format!("sale {}: {reason}", sale.id)).await
    }

    pub(super) fn result(&self, sale: &Sale, result: SaleResult, reason: &str) -> RecordSaleResult {
        RecordSaleResult {
            term: self.term(),
            sale_id: sale.id,
            result: result.into(),
            reason: reason.to_owned(),
            ..RecordSaleResult::default()
        }
    }

    pub(super) async fn note(&self, note: RecordSaleResult) -> Step {
        let (sale_id, result) = (note.sale_id, note.result());
        if self.propose(Body::RecordSaleResult(note)).await? {
            // The result is recorded, so a failed read only shortens the line.
            let sale = self.view(|view| view.sale(sale_id)).ok().flatten();
            tracing::info!(
                sale_id,
                ?result,
                miner = sale.as_ref().map(|it| it.miner.as_str()),
                amount_atomic = sale.as_ref().map(|it| it.amount_atomic),
                "sale updated"
            );
        }
        Ok(())
    }
}

fn with_cause(reason: &str, record: &Record) -> String {
    match record.cause.as_str() {
        "" => reason.to_owned(),
        cause => format!("{reason} ({cause})"),
    }
}

/// Converts a provider's fee to minor units for the ledger. Returns 0 if it is unknown or in
/// another currency.
pub(super) fn fee_minor(fee: Option<&Money>, currency: &str) -> u64 {
    let fee = fee.filter(|fee| fee.currency == currency);
    fee.and_then(|fee| fee.minor(fiat_decimals(currency))).unwrap_or(0)
}

/// Returns the amount that the miner receives.
pub(super) fn net_amount(sale: &Sale) -> Option<Money> {
    Money::from_minor(&sale.currency, sale.net_minor, fiat_decimals(&sale.currency))
}
