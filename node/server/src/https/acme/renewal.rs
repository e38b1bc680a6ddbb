//! The leader's duty: orders a certificate when one is due, and retires what it replaces.

use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use instant_acme::CertificateIdentifier;
use raftpool_leader::{ControlLoop, confirm_leadership};
use raftpool_net::tls::validity_ms;
use raftpool_proto::node::SiteCertificate;
use raftpool_raft::RaftNode;
use rand::RngExt;
use tokio::time::Instant;
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::account::{self, Accounts, StoredAccount};
use super::inventory::describe;
use super::members::Members;
use super::order::{self, OrderStep, PendingOrder};
use super::pem::{self, IssuedCertificate};
use super::plan::{Plan, Wanted};
use super::schedule::{Attempt, Retirement, Schedule};
use super::store::{AcmeStore, Stored};
use super::transport::is_rejection;
use crate::system::now_ms;

/// How long the CA's suggested renewal time is cached.
const SUGGESTION_TTL: Duration = Duration::from_secs(6 * 3_600);

pub(super) struct RenewalTask {
    store: Arc<AcmeStore>,
    members: Members,
    accounts: Accounts,
    suggestion: Option<Suggestion>,
    /// When the pending order's next step is due.
    poll_at: Instant,
}

/// Whether an attempt goes on in a later round.
enum Progress {
    Continues,
    Ended,
}

/// The cached renewal time of one certificate.
struct Suggestion {
    certificate: CertificateDer<'static>,
    renew_at_ms: u64,
    cached_until: Instant,
}

impl ControlLoop for RenewalTask {
    type Step = ();

    async fn step(&mut self) {
        let is_leading = confirm_leadership(&*self.members.raft).await;
        self.store.set_leading(is_leading);
        if is_leading && let Err(error) = self.lead().await {
            let error = format!("{error:#}");
            tracing::error!(error, "cannot store the schedule of the API certificate");
        }
    }
}

impl RenewalTask {
    pub(super) fn new(store: Arc<AcmeStore>, raft: Arc<RaftNode>) -> anyhow::Result<Self> {
        let accounts = Accounts::new(&store.section)?;
        let members = Members { raft, store: store.clone() };
        Ok(Self { store, members, accounts, suggestion: None, poll_at: Instant::now() })
    }

    async fn lead(&mut self) -> anyhow::Result<()> {
        let others = self.members.sync().await;
        let stored = self.store.blocking(|store| Ok(store.read())).await?;
        let directory = stored.account.as_ref().map(StoredAccount::directory);
        let wanted = Wanted::new(&self.store.member(), &others, directory, stored.issued.as_ref());
        let mut schedule = self.store.schedule();
        schedule.is_requested |= directory.is_some_and(|it| it != wanted.directory);
        schedule.order.take_if(|order| order.wanted.directory != wanted.directory);
        if let Some(request) = self.store.take_request() {
            schedule.accept(request, &stored, now_ms());
        }
        let plan = Plan {
            wanted,
            renew_at_ms: self.renewal_time_ms(&stored, &schedule).await,
            is_requested: schedule.is_requested,
            current: stored.issued,
        };
        let is_due = schedule.order.is_some() || plan.calls_for(&plan.wanted.names, now_ms());
        let is_waiting = schedule.order.is_some() && Instant::now() < self.poll_at;
        if !is_due && schedule.retirements.is_empty() {
            schedule.settle();
        } else if !is_waiting && !schedule.is_paused(&plan.wanted, now_ms()) {
            // Whatever has ended the pause need not last as long as the order.
            schedule.pause_until_ms = schedule.pause_until_ms.min(now_ms());
            self.publish(&schedule).await?;
            let mut attempt = Attempt {
                lifetime_ms: plan.current.as_ref().map(IssuedCertificate::lifetime_ms),
                ..Attempt::default()
            };
            let result = self.attempt(&plan, stored.account, &mut schedule, &mut attempt).await;
            attempt.retry_after = self.accounts.transport.take_retry_after();
            if !matches!(result, Ok(Progress::Continues)) {
                attempt.failure.error = result.err().map(|error| format!("{error:#}"));
                schedule.record(&plan.wanted, attempt, now_ms());
                if let Some(reason) = schedule.problem() {
                    tracing::error!(reason, "cannot obtain the configured API certificate");
                }
            } else if let Some(order) = &schedule.order {
                let requested = self.accounts.transport.poll_after();
                self.poll_at = Instant::now() + order.poll_delay(requested, now_ms());
            }
        }
        self.publish(&schedule).await
    }

    /// Stores the schedule on all members, if it has changed.
    async fn publish(&self, schedule: &Schedule) -> anyhow::Result<()> {
        let schedule = schedule.clone();
        if self.store.blocking(|store| store.change_schedule(schedule, now_ms())).await? {
            self.members.sync().await;
        }
        Ok(())
    }

    /// Resumes the pending order or places one, and orders again without the names that fail for as
    /// long as the plan calls for the rest. Then retires what is replaced.
    async fn attempt(
        &self,
        plan: &Plan,
        account: Option<StoredAccount>,
        schedule: &mut Schedule,
        attempt: &mut Attempt,
    ) -> anyhow::Result<Progress> {
        let mut account = account.filter(|account| {
            account.directory() == plan.wanted.directory
                && !schedule.retirements.contains(&Retirement::Account(account.clone()))
        });
        let mut is_account_new = account.is_none();
        loop {
            let resumed = schedule.order.take();
            let is_resumed = resumed.is_some();
            if let Some(order) = &resumed {
                attempt.failure.names.clone_from(&order.failed);
            }
            let names = plan.wanted.names_except(&attempt.failure.names);
            let result = match resumed {
                Some(order) => self.advance(order, plan, schedule, attempt).await,
                None if plan.calls_for(&names, now_ms()) => {
                    let ordering = match account.take() {
                        Some(existing) => existing,
                        None => self.create_account(&plan.wanted.directory).await?,
                    };
                    account = Some(ordering.clone());
                    self.place(ordering, plan, schedule, attempt).await
                }
                None => break,
            };
            let error = match result {
                Ok(Progress::Continues) => return Ok(Progress::Continues),
                Ok(Progress::Ended) => break,
                Err(error) => error,
            };
            let newly_failed = order::failed_names(&error);
            if names.iter().any(|name| newly_failed.contains_key(name)) {
                attempt.failure.names.extend(newly_failed);
            } else if !is_resumed && !is_account_new && account::is_gone(&error) {
                // A resumed order does not count, because its account may have been new already.
                (account, is_account_new) = (None, true);
            } else {
                return Err(error);
            }
        }
        self.retire(schedule).await.map(|()| Progress::Ended)
    }

    async fn create_account(&self, directory: &str) -> anyhow::Result<StoredAccount> {
        let stored = self.accounts.create(directory, self.next_stamp().await?).await?;
        let account = serde_json::to_string(&stored)?;
        self.save(SiteCertificate { account, ..SiteCertificate::default() }).await?;
        Ok(stored)
    }

    async fn place(
        &self,
        account: StoredAccount,
        plan: &Plan,
        schedule: &mut Schedule,
        attempt: &mut Attempt,
    ) -> anyhow::Result<Progress> {
        let loaded = self.accounts.load(&account).await?;
        let failed = attempt.failure.names.clone();
        let mut order = PendingOrder::new(account, plan.wanted.clone(), failed, now_ms())?;
        let replaced = plan.current.as_ref().map(|current| &current.certificate);
        order.place(&loaded, self.store.section.challenge, replaced).await?;
        // The CA may contact any node, so all of them need the account or the TXT records first.
        schedule.order = Some(order.clone());
        self.publish(schedule).await?;
        self.advance(order, plan, schedule, attempt).await
    }

    /// Takes an order's next step, and leaves it in the schedule only if it can still succeed.
    async fn advance(
        &self,
        mut order: PendingOrder,
        plan: &Plan,
        schedule: &mut Schedule,
        attempt: &mut Attempt,
    ) -> anyhow::Result<Progress> {
        schedule.order = None;
        let step = match self.accounts.load(&order.account).await {
            Ok(account) => order.advance(&account, now_ms()).await,
            Err(error) => Err(error),
        };
        let installed = match step {
            Ok(OrderStep::Issued(bundle)) => self.install(&bundle).await,
            Ok(OrderStep::Abandoned) => return Ok(Progress::Continues),
            Ok(OrderStep::Waiting) => {
                schedule.order = Some(order);
                return Ok(Progress::Continues);
            }
            Err(error) => Err(error),
        };
        // A new name or a restart ends a pause, so the result of an older order must not begin one.
        let is_outdated = !plan.wanted.is_within(&order.wanted);
        let issued = match installed {
            Ok(issued) => issued,
            Err(error) if !order::is_fatal(&error) && !order.is_overdue(now_ms()) => {
                schedule.order = Some(order);
                return Err(error);
            }
            Err(error) => {
                if order.is_exposed {
                    schedule.reject(&format!(
                        "cannot revoke the certificate that an earlier order may have: {error:#}"
                    ));
                }
                return if is_outdated { Ok(Progress::Continues) } else { Err(error) };
            }
        };
        attempt.lifetime_ms = Some(issued.lifetime_ms());
        if order.is_exposed {
            schedule.queue_revocation(order.account, issued.certificate.to_vec());
            return Ok(Progress::Continues);
        }
        schedule.is_requested = false;
        Ok(if is_outdated { Progress::Continues } else { Progress::Ended })
    }

    async fn install(&self, bundle: &str) -> anyhow::Result<IssuedCertificate> {
        let certificate = pem::with_stamp(bundle, self.next_stamp().await?);
        let issued =
            IssuedCertificate::read(&certificate).context("cannot parse the certificate")?;
        self.save(SiteCertificate { certificate, ..SiteCertificate::default() }).await?;
        self.members.sync().await;
        tracing::info!(names = ?issued.names(), "obtained a new API certificate");
        Ok(issued)
    }

    async fn retire(&self, schedule: &mut Schedule) -> anyhow::Result<()> {
        let current = self.store.blocking(|store| Ok(store.read().account)).await?;
        // While a renewal is requested, the certificate is still in use.
        let Some(current) = current.filter(|_| !schedule.is_requested) else {
            return Ok(());
        };
        while let Some(retirement) = schedule.retirements.first().cloned() {
            let (account, retired) = match &retirement {
                Retirement::Certificate { account, der } => {
                    (account, self.revoke(der, account, &current, schedule).await)
                }
                Retirement::Account(account) => (account, self.accounts.deactivate(account).await),
            };
            if let Err(error) = retired {
                // A former CA may no longer exist, and must not hold up the rest.
                let is_former = account.directory() != current.directory();
                if !is_former && !error.downcast_ref().is_some_and(is_rejection) {
                    return Err(error);
                }
                schedule.reject(&format!("{error:#}"));
            }
            schedule.retirements.remove(0);
        }
        Ok(())
    }

    async fn revoke(
        &self,
        der: &[u8],
        owner: &StoredAccount,
        current: &StoredAccount,
        schedule: &mut Schedule,
    ) -> anyhow::Result<()> {
        // A CA may reject the revocation of an expired certificate.
        if validity_ms(der).is_ok_and(|(_, until_ms)| until_ms <= now_ms()) {
            return Ok(());
        }
        let mut result = self.accounts.revoke(owner, der).await;
        // An account that has validated all of its names may revoke it too (RFC 8555, section 7.6).
        if result.as_ref().is_err_and(account::is_gone) && owner.directory() == current.directory()
        {
            result = self.accounts.revoke(current, der).await;
        }
        let certificate = describe(der);
        result.with_context(|| format!("cannot revoke {certificate}"))?;
        tracing::info!(certificate, "revoked a former API certificate");
        if let Some(held) = schedule.inventory.iter_mut().find(|held| held.der == der) {
            held.is_revoked = true;
        }
        Ok(())
    }

    /// Returns the time, or a later one if that is needed to supersede what is stored.
    async fn next_stamp(&self) -> anyhow::Result<u64> {
        let Stored { account, issued } = self.store.blocking(|store| Ok(store.read())).await?;
        let latest_ms = account.map(|it| it.created_at_ms).max(issued.map(|it| it.obtained_at_ms));
        Ok(now_ms().max(latest_ms.unwrap_or(0) + 1))
    }

    async fn save(&self, new: SiteCertificate) -> anyhow::Result<()> {
        self.store.blocking(move |store| store.merge(&new, true)).await
    }

    /// Returns the time at which a third of the lifetime remains, or the CA's earlier suggestion.
    async fn renewal_time_ms(&mut self, stored: &Stored, schedule: &Schedule) -> u64 {
        let Some(issued) = &stored.issued else {
            return 0;
        };
        let cached = self.suggestion.as_ref().filter(|it| it.certificate == issued.certificate);
        let may_request = !schedule.is_limited(now_ms())
            && cached.is_none_or(|cached| cached.cached_until <= Instant::now());
        let Some(account) = stored.account.as_ref().filter(|_| may_request) else {
            return cached.map_or(issued.renew_by_ms(), |cached| cached.renew_at_ms);
        };
        let suggested_ms = self.suggested_time_ms(account, issued).await.unwrap_or_else(|error| {
            let error = format!("{error:#}");
            tracing::debug!(error, "no renewal information from the CA");
            u64::MAX
        });
        let renew_at_ms = suggested_ms.min(issued.renew_by_ms());
        // This response says nothing about a later order.
        self.accounts.transport.take_retry_after();
        self.suggestion = Some(Suggestion {
            certificate: issued.certificate.clone(),
            renew_at_ms,
            cached_until: Instant::now() + SUGGESTION_TTL,
        });
        renew_at_ms
    }

    /// Returns a random time in the CA's suggested renewal window (RFC 9773).
    async fn suggested_time_ms(
        &self,
        account: &StoredAccount,
        issued: &IssuedCertificate,
    ) -> anyhow::Result<u64> {
        let id =
            CertificateIdentifier::try_from(&issued.certificate).map_err(anyhow::Error::msg)?;
        let (info, _) = self.accounts.load(account).await?.renewal_info(&id).await?;
        let window = info.suggested_window;
        let [start_ms, end_ms] = [window.start, window.end]
            .map(|time| u64::try_from(time.unix_timestamp()).unwrap_or(0).saturating_mul(1_000));
        Ok(rand::rng().random_range(start_ms..=end_ms.max(start_ms)))
    }
}
