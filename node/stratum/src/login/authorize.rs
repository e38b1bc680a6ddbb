//! Authorizes a login and determines its account and starting difficulty.
//!
//! A worker's last difficulty is read from the replicated state, so that it continues at that
//! difficulty on any node (guarantee P7, tested by `difficulty_continues_after_a_reconnect`).

use std::sync::Arc;
use std::sync::atomic::Ordering;

use raftpool_coin::Payees;
use raftpool_ledger::cluster::{self, Cluster};
use raftpool_ledger::command::{Scheme, Settings};
use raftpool_ledger::settings::is_offered;
use raftpool_ledger::view::{LedgerView, Worker, scheme_name};
use tokio::time::Instant;

use crate::abuse::bans::Bans;
use crate::abuse::blocked_addresses::source_of;
use crate::abuse::ledger_bans;
use crate::abuse::newcomers::{Entry, Newcomers};
use crate::abuse::reputation::Reputation;
use crate::abuse::shedding::Shedding;
use crate::client::{Account, Client, Visitor};
use crate::dialect::refusal::{Refusal, RefusalKind};
use crate::difficulty::vardiff::{Aim, Vardiff};
use crate::login::gatekeeper::{Gatekeeper, Pass};
use crate::login::referral::Referral;
use crate::login::username::{self, Login};
use crate::server::listener::{PortOptions, Protocol};

const OTHER_ADDRESS: &str = "this connection is authorized for another address";

/// The initial session state of an authorized miner.
#[derive(Debug)]
pub struct Grant {
    pub(crate) account: Account,
    pub(crate) vardiff: Vardiff,
    /// `None` if the ledger does not know the worker, and 0 if it has no difficulty for it.
    pub(crate) stored_difficulty: Option<u64>,
    pub(crate) pass: Pass,
    pub(crate) reputation: Arc<Reputation>,
    /// Messages for the miner about login parameters that were adjusted or ignored.
    pub remarks: Vec<String>,
}

impl Grant {
    /// Authorizes `client`, which must not have an account yet.
    pub fn take_effect(self, client: &Client, protocol: Protocol) {
        let _ = client.protocol.set(protocol);
        client.is_known.store(self.stored_difficulty.is_some(), Ordering::Relaxed);
        client.reported_difficulty.store(self.stored_difficulty.unwrap_or(0), Ordering::Relaxed);
        *client.vardiff.lock() = Some(self.vardiff);
        tracing::debug!(
            connection = client.id, remote = %client.visitor.remote,
            miner = &*self.account.address, worker = &*self.account.worker,
            stored_difficulty = self.stored_difficulty, "authorized"
        );
        // Only the connection's own task sets these, once. The account is set last, so a client
        // with an account always has credentials.
        let _ = client.pass.set(self.pass);
        let _ = client.reputation.set(self.reputation);
        let _ = client.account.set(self.account);
    }
}

/// Evaluates authorization requests.
pub(crate) struct Authorizer {
    pub(crate) cluster: Arc<dyn Cluster>,
    pub(crate) payees: Arc<dyn Payees>,
    pub(crate) aim: Aim,
    pub(crate) starting_difficulty: u64,
    pub(crate) gatekeeper: Arc<Gatekeeper>,
    pub(crate) bans: Arc<Bans>,
    pub(crate) shedding: Shedding,
    pub(crate) newcomers: Arc<Newcomers>,
}

/// The stored state that is relevant to a login.
struct Known {
    settings: Settings,
    worker: Option<Worker>,
    /// The worker's record under its legacy name, without a hash suffix. Set only if `worker` is
    /// `None`.
    former: Option<Worker>,
    referral: Referral,
    pass: Pass,
    reputation: Arc<Reputation>,
}

impl Authorizer {
    /// Checks a login. The error is the response for the miner.
    pub(crate) fn authorize(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        visitor: &Visitor,
    ) -> Result<Grant, Refusal> {
        let (login, address) = self.read(user, worker, password, visitor)?;
        self.grant(&login, &address, visitor).inspect_err(|refusal| {
            let entry = Entry {
                source: source_of(visitor.remote.ip()),
                address: &address,
                worker: &login.worker,
            };
            let now_ms = self.bans.now_ms();
            self.newcomers.note_login(entry, refusal, now_ms);
        })
    }

    fn grant(&self, login: &Login, address: &str, visitor: &Visitor) -> Result<Grant, Refusal> {
        let known = self.look_up(login, address, visitor)?;
        let (worker, former) = (known.worker, known.former);
        let scheme = choose_scheme(login.scheme, &known.settings)?;
        let is_known = worker.is_some() || former.is_some();
        if let Some(refusal) = self.shedding.refusal(is_known, &visitor.ticket) {
            return Err(refusal);
        }
        let stored_difficulty = worker.map(|worker| worker.difficulty);
        let last_difficulty = stored_difficulty.or(former.map(|worker| worker.difficulty));
        let vardiff = self.start(login, last_difficulty, &visitor.port_options);
        let mut remarks = login.remarks.clone();
        remarks.extend(out_of_bounds(login, &vardiff));
        let referral_code = match known.referral {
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
                worker: login.worker.as_str().into(),
                scheme,
                referral_code,
            },
            vardiff,
            stored_difficulty,
            pass: known.pass,
            reputation: known.reputation,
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
        present: &Account,
    ) -> Result<Vec<String>, Refusal> {
        let (login, address) = self.read(user, worker, password, &client.visitor)?;
        if address != *present.address {
            return Err(Refusal::unauthorized(OTHER_ADDRESS).of_kind(RefusalKind::Again));
        }
        let other_terms = |what| {
            let message =
                format!("this connection uses a different {what}, reconnect to change it");
            Err(Refusal::unauthorized(message).of_kind(RefusalKind::Again))
        };
        if login.scheme.is_some_and(|scheme| scheme != present.scheme) {
            return other_terms("scheme");
        }
        if login.fixed_difficulty.is_some() {
            let wanted = self.start(&login, None, &client.visitor.port_options).difficulty();
            let vardiff = client.vardiff.lock();
            let is_present =
                |vardiff: &Vardiff| vardiff.is_fixed() && vardiff.difficulty() == wanted;
            if !vardiff.as_ref().is_some_and(is_present) {
                return other_terms("difficulty");
            }
        }
        self.look_up(&login, &address, &client.visitor)?;
        if login.worker != *present.worker {
            return Ok(vec![one_rig(&login.worker, present)]);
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
        present: &Account,
        visitor: &Visitor,
    ) -> Result<Option<String>, &'static str> {
        let (user, _) = visitor.port_options.split_difficulty(user);
        let (_, user) = username::split_scheme(user);
        // Accept any separator between the address and the worker name.
        let behind = user.strip_prefix(&*present.address);
        if behind.is_none_or(|behind| behind.starts_with(|c: char| c.is_ascii_alphanumeric())) {
            return Err(OTHER_ADDRESS);
        }
        let login = username::parse(user, None, None).ok();
        let other = login.filter(|login| {
            login.worker != username::DEFAULT_WORKER && login.worker != *present.worker
        });
        Ok(other.map(|login| one_rig(&login.worker, present)))
    }

    fn read(
        &self,
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
        visitor: &Visitor,
    ) -> Result<(Login, String), Refusal> {
        let (user, difficulty) = visitor.port_options.split_difficulty(user);
        let mut login = username::parse(user, worker, password)
            .map_err(|(kind, problem)| Refusal::unauthorized(problem).of_kind(kind))?;
        login.starting_difficulty = login.starting_difficulty.or(difficulty);
        let address = self.payees.canonical_payee(&login.address).map_err(|error| {
            Refusal::unauthorized(format!("invalid address: {error}")).of_kind(RefusalKind::Address)
        })?;
        Ok((login, address))
    }

    /// Reads the worker's state from the ledger, and rejects the login for an invalid token or a
    /// ban.
    fn look_up(&self, login: &Login, address: &str, visitor: &Visitor) -> Result<Known, Refusal> {
        // Register before reading the ledger, so that a ban is either read there or applied to the
        // reputation later.
        let source = source_of(visitor.remote.ip());
        let reputation = self.bans.reputations.of(address, &login.worker, source);
        let now_ms = self.bans.now_ms();
        let query = cluster::read(&*self.cluster, |state| {
            let view = LedgerView::new(state);
            let worker = view.worker(address, &login.worker)?;
            let former = match (&worker, &login.former_worker) {
                (None, Some(name)) => view.worker(address, name)?,
                _ => None,
            };
            let referral = Referral::read(&view, address, login.referral_code.as_deref())?;
            Ok((
                (view.settings()?, view.finalized_version()?.version),
                (worker, former, referral),
                view.gate(address)?,
                view.tokens_changed_index()?,
                ledger_bans::look_up(&view, &reputation, now_ms)?,
            ))
        });
        let unavailable = |message| Refusal::other(message).of_kind(RefusalKind::Unavailable);
        let ((settings, version), (worker, former, referral), gate, tokens_index, ban) = query
            .map_err(|error| {
                let error = &error as &dyn std::error::Error;
                tracing::error!(error, "cannot read a worker's state from the ledger");
                unavailable("ledger unavailable, try again later")
            })?;
        let settings =
            settings.ok_or_else(|| unavailable("the pool is not set up yet, try again later"))?;
        if let Err(problem) = self.payees.check_payee(address, &settings.pool_address, version) {
            return Err(Refusal::unauthorized(problem).of_kind(RefusalKind::Address));
        }
        let pass = self.gatekeeper.admit(login, &gate, tokens_index)?;
        if let Some(refusal) = self.bans.refusal(&reputation, ban) {
            return Err(refusal);
        }
        Ok(Known { settings, worker, former, referral, pass, reputation })
    }

    fn start(
        &self,
        login: &Login,
        stored_difficulty: Option<u64>,
        port_options: &PortOptions,
    ) -> Vardiff {
        let known = stored_difficulty.filter(|difficulty| *difficulty > 0);
        let difficulty = login
            .fixed_difficulty
            .or(known)
            .or(login.starting_difficulty)
            .or(port_options.starting_difficulty)
            .unwrap_or(self.starting_difficulty);
        Vardiff::new(self.aim, difficulty, login.fixed_difficulty.is_some(), Instant::now())
    }
}

/// Returns a remark if the requested difficulty is outside the pool's range.
fn out_of_bounds(login: &Login, vardiff: &Vardiff) -> Option<String> {
    let (wanted, given) = (login.fixed_difficulty?, vardiff.difficulty());
    (wanted != given).then(|| {
        format!(
            "difficulty {wanted} is outside this pool's range; yours is fixed at the nearest \
            value, {given}"
        )
    })
}

/// Returns the remark for a miner that uses several workers on one connection.
fn one_rig(other: &str, present: &Account) -> String {
    let worker = &present.worker;
    format!(
        "one worker per connection: shares of \"{other}\" are credited to \"{worker}\"; connect \
         each rig separately to tell them apart"
    )
}

/// If the miner names no scheme, the ledger applies the preferred or default one when it credits a
/// share.
fn choose_scheme(wanted: Option<Scheme>, settings: &Settings) -> Result<Scheme, Refusal> {
    let Some(scheme) = wanted else {
        return Ok(Scheme::Unspecified);
    };
    if is_offered(settings, scheme) {
        return Ok(scheme);
    }
    let message = format!("this pool does not offer scheme {}", scheme_name(scheme));
    Err(Refusal::unauthorized(message).of_kind(RefusalKind::Scheme))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scheme_is_the_miners_choice_among_those_offered() {
        let settings = Settings {
            pplns_offered: true,
            solo_offered: false,
            default_scheme: Scheme::Pplns.into(),
            ..Settings::default()
        };
        assert_eq!(choose_scheme(None, &settings), Ok(Scheme::Unspecified));
        assert_eq!(choose_scheme(Some(Scheme::Pplns), &settings), Ok(Scheme::Pplns));
        let error = choose_scheme(Some(Scheme::Solo), &settings).unwrap_err();
        assert!(error.code == 24 && error.message.contains("solo"), "{error:?}");
    }
}
