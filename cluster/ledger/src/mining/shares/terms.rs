//! The payment terms of a job (guarantee P14).
//!
//! A miner knows a hash before the pool does, so nothing that can change after a job is issued may
//! decide how its shares are paid. The mining server therefore fixes the terms from the current
//! [`Offer`] when it issues the job, and each share carries them into the ledger.

use raftpool_proto::command::{Scheme, Settings, ShareRates};

use crate::accounting::settings::{fee_bps, is_offered};
use crate::mining::network;
use crate::mining::reserve::{self, ReserveLevel};
use crate::mining::shares::schemes::is_paid_per_share;
use crate::storage::key;
use crate::storage::names::scheme_name;
use crate::storage::outcome::Rejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

/// How the shares of one job are paid.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PaymentTerms {
    pub scheme: Scheme,
    /// `None` until `Rule::JobTerms` is finalized.
    pub rates: Option<ShareRates>,
}

/// The sources of a worker's scheme, in order of precedence. Each may be unspecified.
#[derive(Debug, Clone, Copy, Default)]
pub struct SchemeChoice {
    pub login: Scheme,
    /// The preference of the worker's address.
    pub preferred: Scheme,
    pub listener: Scheme,
}

impl SchemeChoice {
    /// Returns the chosen scheme. Only the login can select one that is not offered.
    pub(crate) fn resolve(self, settings: &Settings) -> Scheme {
        if self.login != Scheme::Unspecified {
            return self.login;
        }
        [self.preferred, self.listener]
            .into_iter()
            .find(|scheme| is_offered(settings, *scheme))
            .unwrap_or(settings.default_scheme())
    }
}

/// The state of the pool that determines the terms of new jobs.
#[derive(Debug, Clone, PartialEq)]
pub struct Offer {
    pub settings: Settings,
    is_reserve_exhausted: bool,
    /// The average transaction fees per block that FPPS pays, or 0 if it is not offered.
    pub network_fees_atomic: u64,
    has_rates: bool,
}

impl Offer {
    /// Returns the terms of a worker's next job.
    ///
    /// # Errors
    ///
    /// Fails if the scheme is not offered, or needs the exhausted reserve and PPLNS is not offered.
    pub fn terms(&self, choice: SchemeChoice) -> Result<PaymentTerms, Rejection> {
        let mut scheme = choice.resolve(&self.settings);
        if !is_offered(&self.settings, scheme) {
            return Err(Rejection::SchemeNotOffered(scheme_name(scheme)));
        }
        let mut fallback_from = Scheme::Unspecified;
        if is_paid_per_share(scheme) && self.is_reserve_exhausted {
            if !self.settings.pplns_offered {
                return Err(Rejection::ReserveExhausted(scheme_name(scheme)));
            }
            fallback_from = scheme;
            scheme = Scheme::Pplns;
        }
        let rates = ShareRates {
            network_fees_atomic: if scheme == Scheme::Fpps { self.network_fees_atomic } else { 0 },
            fallback_from: fallback_from.into(),
            ..current_rates(&self.settings, scheme)
        };
        Ok(PaymentTerms { scheme, rates: self.has_rates.then_some(rates) })
    }

    /// Returns whether the pool can pay for work under any scheme.
    pub fn is_open(&self) -> bool {
        !self.is_reserve_exhausted || self.settings.pplns_offered || self.settings.solo_offered
    }
}

/// Returns the rates that follow from the settings alone.
pub(crate) fn current_rates(settings: &Settings, scheme: Scheme) -> ShareRates {
    ShareRates {
        fee_bps: fee_bps(settings, scheme),
        donation_bps: settings.donation_bps,
        ..ShareRates::default()
    }
}

/// Queries for the terms of new jobs.
impl LedgerView<'_> {
    /// Returns the current offer, or `None` before the first `ChangeSettings`.
    pub fn offer(&self) -> ViewResult<Option<Offer>> {
        let Some(settings) = self.settings()? else {
            return Ok(None);
        };
        let is_reserve_exhausted = (settings.pps_offered || settings.fpps_offered)
            && reserve::assess(self.state, &settings, || Ok(0))?.level >= ReserveLevel::Exhausted;
        let network_fees_atomic =
            if settings.fpps_offered { network::average_fees_atomic(self.state)? } else { 0 };
        let has_rates = self.has_rule(Rule::JobTerms)?;
        Ok(Some(Offer { settings, is_reserve_exhausted, network_fees_atomic, has_rates }))
    }

    /// Returns the scheme that an address prefers, whether or not it is offered.
    pub fn preferred_scheme(&self, address: &str) -> ViewResult<Scheme> {
        Ok(self.load(key::preferences(address))?.unwrap_or_default().scheme())
    }
}
