//! Finds the payees that cause wallet failures of any kind (guarantee P9).
//!
//! Each payee is probed alone. A failure counts only directly after a successful probe of the same
//! wallet, and a payee is quarantined on its second failure, so neither a broken wallet nor a
//! single lost response excludes anyone. Probing one by one costs two failures per faulty payee.
//! Bisection would cost more, and each failure can take a full timeout.

use std::collections::BTreeSet;
use std::mem::replace;
use std::slice;
use std::time::Duration;

use raftpool_coin_traits::payout::{WalletError, WalletErrorKind};
use raftpool_ledger::StateError;
use raftpool_ledger::view::{LedgerView, Payout};
use tokio::time::Instant;

use super::quarantine::PayeeIsolation;
use crate::chain::PoolWallet;
use crate::context::Context;
use crate::wait_reason::WaitReason;

/// The amount of a probe that tests only the address.
pub(crate) const TOKEN_ATOMIC: u64 = 1;
/// Time after which a search is continued in the next step.
const STEP_TIME_MAX: Duration = Duration::from_secs(120);
/// Maximum number of miners tried as controls per step.
const CONTROLS_MAX: usize = 16;
/// Number of recent payouts searched for a payee to use as the first control.
const RECENT_PAYOUTS: usize = 4;

/// The operation that fails.
#[derive(Clone, Copy)]
pub(crate) struct Probe<'a> {
    pub(crate) ctx: &'a Context,
    pub(crate) wallet: &'a PoolWallet,
    /// The payout that cannot be built, or `None` if the fee estimate fails before a reservation.
    pub(crate) payout: Option<&'a Payout>,
}

/// The result of one step of a search.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SearchResult {
    /// Payees were quarantined.
    Payees,
    /// Each payee succeeds alone, but together they fail.
    Size,
    /// Every probe succeeds.
    Nothing,
    /// The wallet also fails for other addresses.
    Wallet,
    /// Payees remain to be probed.
    Unfinished,
}

/// The failures of one operation, and the progress of the search for their cause.
#[derive(Debug, Clone, Default)]
pub(crate) struct Search {
    failures: u32,
    error: Option<WalletError>,
    is_due: bool,
    passed: BTreeSet<String>,
    failed_once: BTreeSet<String>,
    /// The address of the newest successful probe. A control shows that the wallet works.
    control: Option<String>,
    has_tried_paid: bool,
    /// The last miner that was tried as a control.
    cursor: Option<String>,
}

impl Search {
    /// Counts a failure. A search is due after `failures_max`, or at once if the wallet blames a payee.
    pub(crate) fn record_failure(&mut self, error: &WalletError, failures_max: u32) -> u32 {
        self.failures = self.failures.saturating_add(1);
        self.is_due = error.kind == WalletErrorKind::Payee || self.failures >= failures_max;
        self.error = Some(error.clone());
        self.failures
    }

    /// Returns the latest failure if a search for its cause is due.
    pub(crate) fn due(&self) -> Option<WalletError> {
        self.error.clone().filter(|_| self.is_due)
    }

    /// Probes the transfers and quarantines the payees that fail. Returns an error only if the
    /// ledger cannot be read.
    pub(crate) async fn run(
        &mut self,
        probe: Probe<'_>,
        transfers: &[(String, u64)],
        isolation: &mut PayeeIsolation,
    ) -> Result<SearchResult, WaitReason> {
        let began = Instant::now();
        let mut has_just_succeeded = false;
        for transfer @ (address, _) in transfers {
            while !self.passed.contains(address) && !isolation.is_excluded(address) {
                if began.elapsed() >= STEP_TIME_MAX {
                    return Ok(SearchResult::Unfinished);
                }
                if !has_just_succeeded && !self.find_control(probe, isolation).await? {
                    probe.wallet.demote();
                    if probe.has_crashed().await {
                        return Ok(SearchResult::Unfinished);
                    }
                    self.is_due = false;
                    return Ok(SearchResult::Wallet);
                }
                let result = probe.run(slice::from_ref(transfer)).await;
                has_just_succeeded = result.is_ok();
                match result {
                    Ok(()) => {
                        self.passed.insert(address.clone());
                        self.control = Some(address.clone());
                    }
                    Err(_) if self.failed_once.insert(address.clone()) => {}
                    Err(reason) => {
                        isolation.quarantine(address, reason, probe.ctx.config.payee_quarantine);
                    }
                }
            }
        }
        *self = Self::default();
        if transfers.iter().any(|(to, _)| isolation.is_excluded(to)) {
            return Ok(SearchResult::Payees);
        }
        if transfers.len() > 1 && probe.run(transfers).await.is_err() {
            isolation.split(transfers.iter().map(|(address, _)| address.clone()));
            return Ok(SearchResult::Size);
        }
        Ok(SearchResult::Nothing)
    }

    /// Returns whether the wallet works for any address. Successive calls cycle through all miners.
    async fn find_control(
        &mut self,
        probe: Probe<'_>,
        isolation: &PayeeIsolation,
    ) -> Result<bool, WaitReason> {
        if probe.has_crashed().await {
            return Ok(false);
        }
        if let Some(control) = self.control.take()
            && probe.run(&[(control.clone(), TOKEN_ATOMIC)]).await.is_ok()
        {
            self.control = Some(control);
            return Ok(true);
        }
        let ctx = probe.ctx;
        let began = Instant::now();
        let (paid, miners) = ctx.read(|view| controls(view, self.cursor.as_deref()))?;
        // The recent payee may itself crash the wallet, so try it only once before the miners.
        let was_tried = replace(&mut self.has_tried_paid, true);
        let paid = paid.filter(|_| !was_tried);
        let mut probed = 0;
        for address in paid.iter().chain(&miners) {
            if probed > paid.iter().len() + 1 && began.elapsed() >= ctx.config.wallet_timeout {
                break;
            }
            if miners.contains(address) {
                self.cursor = Some(address.clone());
            }
            let coin = &ctx.chain.coin;
            let is_payable = coin.check_payee(address).is_ok() && !coin.is_pool(address);
            if !is_payable || isolation.is_excluded(address) {
                continue;
            }
            if probe.run(&[(address.clone(), TOKEN_ATOMIC)]).await.is_ok() {
                self.control = Some(address.clone());
                return Ok(true);
            }
            if probe.has_crashed().await {
                break;
            }
            probed += 1;
        }
        Ok(false)
    }
}

impl Probe<'_> {
    async fn run(self, transfers: &[(String, u64)]) -> Result<(), String> {
        self.wallet.probe(transfers, self.payout).await
    }

    /// Returns whether the wallet is down. A payee may crash its process, which then fails for all
    /// payees until it is restarted.
    async fn has_crashed(self) -> bool {
        self.wallet.check_ready(None).await.is_err()
    }
}

/// Returns a payee of a recently signed payout, and the miners after `cursor`, wrapping around at
/// the end.
fn controls(
    view: &LedgerView<'_>,
    cursor: Option<&str>,
) -> Result<(Option<String>, Vec<String>), StateError> {
    let recent = view.stored_payouts(None, RECENT_PAYOUTS)?;
    let signed = recent.iter().find(|payout| !payout.variants.is_empty());
    let paid = signed.and_then(|payout| payout.payees.first());
    let mut miners = view.miners(cursor, CONTROLS_MAX)?;
    if let Some(cursor) = cursor.filter(|_| miners.len() < CONTROLS_MAX) {
        let first = view.miners(None, CONTROLS_MAX - miners.len())?.into_iter();
        miners.extend(first.filter(|miner| miner.address.as_str() <= cursor));
    }
    Ok((
        paid.map(|payee| payee.address.clone()),
        miners.into_iter().map(|miner| miner.address).collect(),
    ))
}
