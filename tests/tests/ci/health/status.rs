//! `raftpool status`, the site and the panel agree with what miners experience, for every cause in
//! the alarm table that affects mining or payouts.
//!
//! `induced` causes problems in real pools, and compares the views with a real login, share and
//! payout. `reported` gives the views a node's report of each cause.

mod reported;

use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_alarms::{AlarmKind, Alert, Effect};
use raftpool_tests::command::run;
use serde_json::Value;

use Experience::{CutOff, Delayed, Stopped, Unmined, Working};
use Trial::{InCluster, OnOneNode, ReportOnly};

/// What miners experience while every node has the cause. A cause of a `Working` pool is on one.
pub(crate) const CASES: &[(&str, Experience, Trial)] = &[
    ("DrainedTooLong", Unmined, OnOneNode),
    ("reserve_exhausted", Unmined, OnOneNode),
    ("no_daemon", Stopped, OnOneNode),
    ("PayoutsPaused", Delayed, OnOneNode),
    ("approval_wanted", Delayed, OnOneNode),
    ("pool_fees_too_low", Delayed, OnOneNode),
    ("insolvent", Delayed, OnOneNode),
    ("no_wallet", Delayed, OnOneNode),
    ("wallet_unusable", Delayed, OnOneNode),
    ("standstill", Delayed, OnOneNode),
    ("wallet_shortfall", Working, OnOneNode),
    // Once an operator has resumed payouts. It cannot be undone, so it comes last.
    ("unexplained_nonce", Working, OnOneNode),
    ("NodeDown", Working, InCluster),
    ("InsufficientMembers", CutOff, InCluster),
    ("NoLeader", Stopped, ReportOnly),
    ("TemplateStale", Unmined, ReportOnly),
    ("jobs_stopped", Unmined, ReportOnly),
    ("backlog", Delayed, ReportOnly),
    ("build_failing", Delayed, ReportOnly),
    ("chain_reorganized", Delayed, ReportOnly),
    ("command_refused", Delayed, ReportOnly),
    ("daemons_disagree", Delayed, ReportOnly),
    ("foreign_spend", Delayed, ReportOnly),
    ("ledger_time", Delayed, ReportOnly),
    ("nonce_behind", Delayed, ReportOnly),
    ("nonce_contested", Delayed, ReportOnly),
    ("settings_differ", Delayed, ReportOnly),
    ("variants_exhausted", Delayed, ReportOnly),
    ("wallet_address", Delayed, ReportOnly),
    ("wallet_limit", Delayed, ReportOnly),
    ("wrong_network", Delayed, ReportOnly),
    ("cut_off", Working, ReportOnly),
    ("disk_full", Working, ReportOnly),
    ("diverged", Working, ReportOnly),
    ("not_replicating", Working, ReportOnly),
    ("stopped", Working, ReportOnly),
];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Experience {
    /// Shares are accepted, and payouts arrive.
    Working,
    /// Shares are accepted, but no payout arrives.
    Delayed,
    /// No share is accepted, but payouts arrive.
    Unmined,
    Stopped,
    /// The node accepts no share, and cannot tell whether the others do.
    CutOff,
}

/// Where a cause is induced. All are also tested as reports.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Trial {
    OnOneNode,
    InCluster,
    ReportOnly,
}

impl Experience {
    pub(crate) fn can_mine(self) -> bool {
        matches!(self, Working | Delayed)
    }

    pub(crate) fn is_paid(self) -> bool {
        matches!(self, Working | Unmined)
    }

    /// Checks a response of the site or the panel, or a coin in the output of `status`.
    pub(crate) fn check(self, view: &str, shown: &Value) -> Result<()> {
        let agrees = shown["is_mining_stopped"] == matches!(self, Unmined | Stopped)
            && shown["is_cut_off"] == (self == CutOff)
            && shown["are_payouts_delayed"] == matches!(self, Delayed | Stopped);
        ensure!(agrees, "miners experience {self:?}, but {view} shows {shown}");
        Ok(())
    }

    /// Checks the verdict and the exit code of `status`, and that it lists the cause once.
    pub(crate) fn check_status(self, config: &Path, cause: Option<&str>) -> Result<()> {
        let (code, printed) = status(config, &["--json"])?;
        let report: Value = serde_json::from_str(&printed).context(printed)?;
        self.check("status", &report["coins"][0])?;
        let problems = report["problems"].as_array().context("problems")?;
        let needs_attention = !self.is_paid() || problems.iter().any(|it| it["severity"] != "info");
        let expected = if self.can_mine() { i32::from(needs_attention) } else { 2 };
        ensure!(code == expected, "exit code {code}: {report}");
        let Some(cause) = cause else {
            ensure!(code == 0, "{report}");
            return Ok(());
        };
        let alert = AlarmKind::from_name(cause).map_or(Alert::from_name(cause), AlarmKind::alert);
        let is_cause = |it: &&Value| match it["kind"].as_str() {
            Some(kind) => kind == cause,
            None => alert.is_some_and(|alert| it["alert"] == alert.name()),
        };
        ensure!(problems.iter().filter(is_cause).count() == 1, "{cause} in {report}");
        Ok(())
    }
}

/// Returns the exit code and the output of `raftpool status`.
pub(crate) fn status(config: &Path, options: &[&str]) -> Result<(i32, String)> {
    let output = run(&[&["status", &config.display().to_string()], options].concat())?;
    let printed = String::from_utf8([output.stdout, output.stderr].concat())?;
    Ok((output.status.code().context("it was killed")?, printed))
}

#[test]
fn every_cause_with_an_effect_has_a_case() {
    let kinds = AlarmKind::ALL.iter().filter(|kind| kind.effect() != Effect::NoEffect);
    let has_kind = |alert: &Alert| kinds.clone().any(|kind| kind.alert() == Some(*alert));
    let alerts =
        Alert::ALL.iter().filter(|it| it.row().effect != Effect::NoEffect && !has_kind(it));
    for cause in kinds.clone().map(|kind| kind.as_str()).chain(alerts.map(|alert| alert.name())) {
        assert!(CASES.iter().any(|(name, ..)| *name == cause), "{cause} has no case");
    }
}
