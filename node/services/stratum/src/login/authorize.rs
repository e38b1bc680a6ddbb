//! Authorizes a login and determines its account and starting difficulty.
//!
//! A worker's last difficulty is read from the replicated state, so that it continues at that
//! difficulty on any node (guarantee P7, tested by `difficulty_persists_across_reconnect`).

use std::sync::Arc;
use std::sync::atomic::Ordering;

use raftpool_coin_traits::Payees;
use raftpool_ledger::Rejection;
use raftpool_ledger::cluster::{self, Cluster};
use raftpool_ledger::command::{NameSource, Scheme};
use raftpool_ledger::password_names::WholeName;
use raftpool_ledger::terms::{Offer, PaymentTerms};
use raftpool_ledger::view::{LedgerView, Worker};
use raftpool_net::limit::source_of;
use tokio::time::Instant;

use crate::abuse::bans::Bans;
use crate::abuse::ledger_bans;
use crate::abuse::new_workers::{NewWorkers, WorkerKey};
use crate::abuse::reputation::Reputation;
use crate::client::{Account, Client, ConnectionInfo};
use crate::difficulty::limit::limiting_window_milli;
use crate::difficulty::load::Load;
use crate::difficulty::vardiff::{Origin, Vardiff, VardiffTarget};
use crate::login::guard::{Credentials, LoginGuard};
use crate::login::referral::Referral;
use crate::login::username::{self, Login};
use crate::login::worker_name::public_name;
use crate::login::{cryptonote, invalid_address, quarantine};
use crate::metrics::ByLabel;
use crate::protocol::rejection::{RejectionKind, RequestRejection};
use crate::server::disconnect::DisconnectReason;
use crate::server::listener::{PortOptions, Protocol};
use crate::terms::scheme_choice;

const OTHER_ADDRESS: &str = "this connection is authorized for another address";
const NEARLY_FULL: &str = "the node is nearly full and reserves its remaining connections for \
    known workers, use another node";

/// The initial session state of an authorized miner.
#[derive(Debug)]
pub struct Grant {
    pub(crate) account: Account,
    pub(crate) vardiff: Vardiff,
    /// The fixed difficulty that the login names, before any limit applies.
    pub(crate) requested_difficulty: Option<u64>,
    pub(crate) payment: PaymentTerms,
    pub(crate) window_milli: u32,
    rental_minimum_difficulty: u64,
    /// `None` if the ledger does not know the worker, and 0 if it has no difficulty for it.
    pub(crate) stored_difficulty: Option<u64>,
    pub(crate) credentials: Credentials,
    pub(crate) reputation: Arc<Reputation>,
    /// Messages for the miner about login parameters that were adjusted or ignored.
    pub remarks: Vec<String>,
}

impl Grant {
    /// Authorizes `client`, which must not have an account yet. Set its agent first.
    pub fn apply(mut self, client: &Client, protocol: Protocol) {
        if self.rental_minimum_difficulty > 0 && client.agent().is_some_and(is_rental_service) {
            self.vardiff.restrict_for_rental(self.rental_minimum_difficulty);
        }
        let _ = client.protocol.set(protocol);
        client.is_known.store(self.stored_difficulty.is_some(), Ordering::Relaxed);
        client.reported_difficulty.store(self.stored_difficulty.unwrap_or(0), Ordering::Relaxed);
        client.set_payment_terms(self.payment, self.window_milli);
        *client.vardiff.lock() = Some(self.vardiff);
        tracing::debug!(
            connection = client.id, remote = %client.info.remote,
            miner = &*self.account.address, worker = self.account.public_name(),
            stored_difficulty = self.stored_difficulty, "authorized"
        );
        // Only the connection's own task sets these, once. The account is set last, so a client
        // with an account always has credentials.
        let _ = client.credentials.set(self.credentials);
        let _ = client.reputation.set(self.reputation);
        let _ = client.account.set(self.account);
    }
}

/// Evaluates authorization requests.
pub(crate) struct Authorizer {
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) payees: Arc<dyn Payees>,
    pub(crate) has_cryptonote_logins: bool,
    pub(crate) target: VardiffTarget,
    pub(crate) starting_difficulty: u64,
    pub(crate) rental_minimum_difficulty: u64,
    /// `None` if the difficulty is not adjusted to the load.
    pub(crate) load: Option<Arc<Load>>,
    pub(crate) guard: Arc<LoginGuard>,
    pub(crate) bans: Arc<Bans>,
    /// Counts the logins that a nearly full node rejects.
    pub(crate) shed: ByLabel,
    pub(crate) new_workers: Arc<NewWorkers>,
}

/// The stored state that is relevant to a login.
struct LedgerInfo {
    offer: Offer,
    preferred: Scheme,
    worker: Option<Worker>,
    /// The worker's record under one of its former names. Set only if `worker` is `None`.
    former: Option<Worker>,
    referral: Referral,
    credentials: Credentials,
    reputation: Arc<Reputation>,
}

impl Authorizer {
    /// Checks a login. The error is the response for the miner.
    pub(crate) fn authorize(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        info: &ConnectionInfo,
    ) -> Result<Grant, RequestRejection> {
        let (login, address) =
            self.read(user, worker, password, info).inspect_err(|rejection| {
                if rejection.kind == RejectionKind::Scheme
                    && let Ok((login, address)) = self.read(user, worker, None, info)
                {
                    // Anyone can read a worker's rejections, and the miner's message quotes its password.
                    let public = RequestRejection::unauthorized("invalid reward scheme");
                    self.note_rejection(&login, &address, info, &public.with_kind(rejection.kind));
                }
            })?;
        self.grant(&login, &address, info)
            .inspect_err(|rejection| self.note_rejection(&login, &address, info, rejection))
    }

    fn note_rejection(
        &self,
        login: &Login,
        address: &str,
        info: &ConnectionInfo,
        rejection: &RequestRejection,
    ) {
        let key = WorkerKey {
            source: source_of(info.remote.ip()),
            address,
            worker: &login.worker,
            name_source: login.name_source,
        };
        self.new_workers.note_login(key, rejection, self.bans.now_ms());
    }

    fn grant(
        &self,
        login: &Login,
        address: &str,
        info: &ConnectionInfo,
    ) -> Result<Grant, RequestRejection> {
        let stored = self.check_ledger(login, address, info)?;
        let worker = stored.worker;
        let former = stored.former;
        let scheme = login.scheme.unwrap_or_default();
        let choice = scheme_choice(scheme, stored.preferred, info);
        let payment = stored.offer.terms(choice).map_err(reject_scheme)?;
        let is_known = worker.is_some() || former.is_some();
        if !info.ticket.try_authorize(is_known) {
            self.shed.of("connections").inc();
            let rejection = RequestRejection::other(NEARLY_FULL).with_kind(RejectionKind::Shed);
            return Err(rejection.and_close(DisconnectReason::Shed));
        }
        quarantine::check(&*self.cluster, address, login, payment, self.bans.now_ms())?;
        let stored_difficulty = worker.map(|worker| worker.difficulty);
        let last_difficulty = stored_difficulty.or(former.map(|worker| worker.difficulty));
        let vardiff = self.start_vardiff(login, last_difficulty, &info.port_options);
        let mut remarks = login.remarks.clone();
        let referral_code = match stored.referral {
            Referral::Absent => None,
            Referral::Pending(code) => Some(code),
            Referral::Ignored(remark) => {
                remarks.push(remark.to_owned());
                None
            }
        };
        Ok(Grant {
            account: Account {
                address: address.into(),
                worker: WholeName::new(login.worker.as_str().into()),
                name_source: login.name_source,
                scheme,
                referral_code,
            },
            vardiff,
            requested_difficulty: login.fixed_difficulty,
            payment,
            window_milli: limiting_window_milli(&stored.offer.settings),
            rental_minimum_difficulty: self.rental_minimum_difficulty,
            stored_difficulty,
            credentials: stored.credentials,
            reputation: stored.reputation,
            remarks,
        })
    }

    /// Checks another login on an authorized connection, and returns remarks for the miner.
    ///
    /// Some proxies authorize each of their workers. These share the connection's account, so
    /// nothing new is granted and no permit is needed, but parameters that could not take effect
    /// are rejected.
    ///
    /// # Errors
    ///
    /// Returns the response for the miner. The connection continues unchanged.
    pub(crate) fn authorize_again(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        client: &Client,
        account: &Account,
    ) -> Result<Vec<String>, RequestRejection> {
        let (login, address) = self.read(user, worker, password, &client.info)?;
        if address != *account.address {
            return Err(
                RequestRejection::unauthorized(OTHER_ADDRESS).with_kind(RejectionKind::Again)
            );
        }
        let mismatch = |setting| {
            let message =
                format!("this connection uses a different {setting}, reconnect to change it");
            Err(RequestRejection::unauthorized(message).with_kind(RejectionKind::Again))
        };
        if login.scheme.is_some_and(|scheme| scheme != account.scheme) {
            return mismatch("scheme");
        }
        if login.fixed_difficulty.is_some() {
            let requested = self.start_vardiff(&login, None, &client.info.port_options).fixed();
            if client.vardiff.lock().as_ref().and_then(Vardiff::fixed) != requested {
                return mismatch("difficulty");
            }
        }
        self.check_ledger(&login, &address, &client.info)?;
        if login.worker != **account.worker.expose() {
            let other = public_name(&login.worker, login.name_source);
            return Ok(vec![one_worker_remark(&other, account)]);
        }
        Ok(login.remarks)
    }

    /// Checks a share's user name, if it contains an address. Returns a remark for the miner if it
    /// names another worker of the same address.
    ///
    /// # Errors
    ///
    /// Fails if it names a different address, so that work is never credited to the wrong miner.
    pub(crate) fn check_sender(
        user: &str,
        account: &Account,
        info: &ConnectionInfo,
    ) -> Result<Option<String>, &'static str> {
        let (user, _) = info.port_options.split_difficulty(user);
        let (_, user) = username::split_scheme(user);
        // Accept any separator between the address and the worker name.
        let suffix = user.strip_prefix(&*account.address);
        if suffix.is_none_or(|suffix| suffix.starts_with(|c: char| c.is_ascii_alphanumeric())) {
            return Err(OTHER_ADDRESS);
        }
        let login = username::parse(user, None, None).ok();
        let other = login.filter(|login| {
            login.worker != username::DEFAULT_WORKER && login.worker != **account.worker.expose()
        });
        Ok(other.map(|login| one_worker_remark(&login.worker, account)))
    }

    fn read(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        info: &ConnectionInfo,
    ) -> Result<(Login, String), RequestRejection> {
        let (user, difficulty) = info.port_options.split_difficulty(user);
        let parse = if self.has_cryptonote_logins { cryptonote::parse } else { username::parse };
        let mut login = parse(user, worker, password)
            .map_err(|(kind, problem)| RequestRejection::unauthorized(problem).with_kind(kind))?;
        login.starting_difficulty = login.starting_difficulty.or(difficulty);
        let address = self.payees.canonical_payee(&login.address).map_err(|error| {
            let rejection = RequestRejection::unauthorized(format!("invalid address: {error}"))
                .with_kind(RejectionKind::Address);
            let (address, worker) = invalid_address::remembered(&login, password);
            let key = WorkerKey {
                source: source_of(info.remote.ip()),
                address: &address,
                worker,
                name_source: NameSource::Login,
            };
            self.new_workers.note_invalid_address(key, &rejection, self.bans.now_ms());
            rejection
        })?;
        Ok((login, address))
    }

    /// Reads the worker's state from the ledger, and rejects the login for an invalid token or a
    /// ban.
    fn check_ledger(
        &self,
        login: &Login,
        address: &str,
        info: &ConnectionInfo,
    ) -> Result<LedgerInfo, RequestRejection> {
        // Register before reading the ledger, so that a ban is either read there or applied to the
        // reputation later.
        let source = source_of(info.remote.ip());
        let reputation = self.bans.reputations.of(address, &login.worker, source);
        reputation.note_name_source(login.name_source);
        let now_ms = self.bans.now_ms();
        let query = cluster::read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            let find =
                |name: &str| view.worker_by_whole_name(address, &WholeName::new(name.into()));
            let worker = find(&login.worker)?;
            let mut former = None;
            for name in &login.former_workers {
                if worker.is_none() && former.is_none() {
                    former = find(name)?;
                }
            }
            let referral = Referral::read(&view, address, login.referral_code.as_deref())?;
            Ok((
                (view.offer()?, view.preferred_scheme(address)?),
                (worker, former, referral),
                view.token_policy(address)?,
                view.tokens_changed_index()?,
                ledger_bans::find(&view, &reputation, now_ms)?,
            ))
        });
        let unavailable =
            |message| RequestRejection::other(message).with_kind(RejectionKind::Unavailable);
        let ((offer, preferred), (worker, former, referral), gate, tokens_index, ban) = query
            .map_err(|error| {
                let error = &error as &dyn std::error::Error;
                tracing::error!(error, "cannot read a worker's state from the ledger");
                unavailable("ledger unavailable, try again later")
            })?;
        let offer =
            offer.ok_or_else(|| unavailable("the pool is not set up yet, try again later"))?;
        if let Err(problem) = self.payees.check_payee(address, &offer.settings.pool_address) {
            return Err(RequestRejection::unauthorized(problem).with_kind(RejectionKind::Address));
        }
        if login.has_payment_id && worker.is_none() && former.is_none() {
            let rejection = RequestRejection::unauthorized(cryptonote::PAYMENT_ID_ADVICE);
            return Err(rejection.with_kind(RejectionKind::Login));
        }
        let credentials = self.guard.admit(login, &gate, tokens_index)?;
        if let Some(rejection) = self.bans.rejection(&reputation, ban) {
            return Err(rejection);
        }
        Ok(LedgerInfo { offer, preferred, worker, former, referral, credentials, reputation })
    }

    fn start_vardiff(
        &self,
        login: &Login,
        stored_difficulty: Option<u64>,
        port_options: &PortOptions,
    ) -> Vardiff {
        let stored = stored_difficulty.filter(|difficulty| *difficulty > 0);
        let (difficulty, origin) = match (login.fixed_difficulty, stored, login.starting_difficulty)
        {
            (Some(requested), ..) | (None, None, Some(requested)) => (requested, Origin::Requested),
            (None, Some(stored), _) => (stored, Origin::Stored),
            (None, None, None) => {
                let starting = port_options.starting_difficulty;
                (starting.unwrap_or(self.starting_difficulty), Origin::Guessed)
            }
        };
        let is_fixed = login.fixed_difficulty.is_some();
        let mut vardiff = Vardiff::new(self.target, difficulty, is_fixed, Instant::now());
        if let Some(load) = &self.load {
            vardiff.start_regulated(origin, load.floor());
        }
        vardiff
    }
}

fn is_rental_service(agent: &str) -> bool {
    agent.to_ascii_lowercase().contains("nicehash")
}

/// Returns the remark for a miner that uses several workers on one connection.
fn one_worker_remark(other: &str, account: &Account) -> String {
    let worker = account.public_name();
    format!(
        "one worker per connection: shares of \"{other}\" are credited to \"{worker}\"; connect \
         each rig separately to tell them apart"
    )
}

fn reject_scheme(rejection: Rejection) -> RequestRejection {
    match rejection {
        Rejection::SchemeNotOffered(name) => {
            RequestRejection::unauthorized(format!("this pool does not offer scheme {name}"))
                .with_kind(RejectionKind::Scheme)
        }
        other => RequestRejection::other(other.to_string())
            .with_kind(RejectionKind::Unavailable)
            .and_close(DisconnectReason::Unavailable),
    }
}
