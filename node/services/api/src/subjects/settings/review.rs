//! Reviews a proposed settings change for the admin panel and the command line.

mod incentives;
mod reserve;

use axum::Extension;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, Command, Role, Settings, UserState};
use raftpool_ledger::sales::{are_terms_worse, highest_charge_bps};
use raftpool_ledger::settings::{SCHEMES, fee_bps};
use raftpool_ledger::text::duration;
use raftpool_ledger::users::has_second_factor;
use raftpool_ledger::view::{LedgerView, User, scheme_name};
use raftpool_ledger::{StateError, compose};

use super::admin::complete_settings;
use crate::cluster::types::ClusterNode;
use crate::foundation::admin::{Admin, AdminResult, Peer};
use crate::foundation::node::control::ShareCap;
use crate::foundation::{At, JsonBody, parse_body};
use crate::settings::admin_types::{ReviewRequest, SettingError, SettingsReview};

/// Raising a fee above this value triggers a warning.
const USUAL_FEE_BPS_MAX: u32 = 1_000;
/// Multiplying a fee by this factor triggers a warning, if the increase is at least [`JUMP_BPS`].
const JUMP_FACTOR: u32 = 3;
const JUMP_BPS: u32 = 200;
/// Multiplying the payout threshold by this factor triggers a warning.
const THRESHOLD_JUMP_FACTOR: u64 = 100;
/// The shares per second of one core, assumed for each node while none has verified a share.
const ASSUMED_CAPACITY: u128 = 200;

pub(crate) async fn review(
    admin: Admin,
    Extension(peer): Extension<Peer>,
    body: JsonBody<ReviewRequest>,
) -> AdminResult<At<SettingsReview>> {
    let request: ReviewRequest = parse_body(body)?;
    let current = admin.settings(None).await?.value.unwrap_or_default();
    let proposed = complete_settings(&admin, request.settings, Some(&current))?;
    let (is_in_panel, now_ms) = (matches!(peer, Peer::Panel { .. }), admin.now_ms());
    let coin = admin.coin_id.field();
    let overload = window_warning(&admin, &current, &proposed).await;
    admin
        .reader
        .read(None, move |view| {
            let body = Body::ChangeSettings(ChangeSettings {
                settings: Some(proposed),
                reason: "review".into(),
                replaces: None,
            });
            let restriction = view.panel_restriction(&current, &body)?;
            let command = Command { coin, ..compose("review", now_ms, body) };
            let (found, rejection) =
                match view.preview(&command, |after| consequences(view, after, now_ms))? {
                    Ok(found) => (found, None),
                    Err(rejection) => (Consequences::default(), Some(rejection)),
                };
            let Consequences { mut warnings, is_ruin_certain } = found;
            warnings.extend(overload);
            let is_restricted = rejection.is_none();
            let rejection = rejection.or(restriction.filter(|_| is_in_panel));
            let errors = Vec::from_iter(rejection.map(|it| SettingError::new(it, is_restricted)));
            Ok(SettingsReview { warnings, is_ruin_certain, errors })
        })
        .await
}

/// What an operator must know about a change that the ledger accepts.
#[derive(Default)]
pub(crate) struct Consequences {
    pub(crate) warnings: Vec<String>,
    pub(crate) is_ruin_certain: bool,
}

/// Compares the ledger before and after the dry run of a change.
pub(crate) fn consequences(
    before: &LedgerView<'_>,
    after: &LedgerView<'_>,
    now_ms: u64,
) -> Result<Consequences, StateError> {
    let current = before.stored_settings()?.unwrap_or_default();
    let proposed = after.stored_settings()?.unwrap_or_default();
    let mut warnings = fee_warnings(&current, &proposed);
    // The stored threshold is not in effect while the coin is closed.
    if after.settings()?.is_some_and(|it| it == proposed) {
        warnings.extend(threshold_warning(before.currency()?, &current, &proposed));
    }
    warnings.extend(sale_warnings(&current, &proposed));
    if proposed.payout_two_approvals {
        warnings.extend(approver_warning(before, &proposed, now_ms)?);
    }
    let recipients = &proposed.fee_recipients_bps;
    if !recipients.is_empty() && *recipients != current.fee_recipients_bps {
        warnings.push(format!(
            "the new fee recipients also receive the fees collected so far ({}), possibly \
             immediately",
            before.currency()?.amount(before.pool_fees()?.available_atomic)
        ));
    }
    warnings.extend(incentives::warnings(before, after, now_ms)?);
    let reserve = reserve::review(before, after)?;
    warnings.extend(reserve.warnings);
    let undoing = ChangeSettings { settings: Some(current), ..ChangeSettings::default() };
    if after.panel_restriction(&proposed, &Body::ChangeSettings(undoing))?.is_some() {
        let text = "the admin panel cannot undo this change: with two approvals, only the command \
            line can";
        warnings.push(text.to_owned());
    }
    Ok(Consequences { warnings, ..reserve })
}

fn threshold_warning(
    currency: Currency,
    current: &Settings,
    proposed: &Settings,
) -> Option<String> {
    let (before, after) = (current.payout_threshold_atomic, proposed.payout_threshold_atomic);
    (after > before && after >= before.saturating_mul(THRESHOLD_JUMP_FACTOR)).then(|| {
        format!(
            "the minimum payout rises from {} to {}, which is unusual; smaller balances are no \
             longer paid",
            currency.amount(before),
            currency.amount(after)
        )
    })
}

/// Warns if fewer than two operators could approve a payout in the panel now.
fn approver_warning(
    view: &LedgerView<'_>,
    proposed: &Settings,
    now_ms: u64,
) -> Result<Option<String>, StateError> {
    let needs_factor = view.operators_need_second_factor(proposed)?;
    let mut approvers = view.operators()?;
    approvers.retain(|it| it.role() >= Role::Cashier && it.state() == UserState::Active);
    let waiting: Vec<String> =
        approvers.iter().filter_map(|it| approver_wait(it, needs_factor, now_ms)).collect();
    let ready = approvers.len() - waiting.len();
    let causes =
        if waiting.is_empty() { String::new() } else { format!(" ({})", waiting.join("; ")) };
    Ok((ready < 2).then(|| {
        format!(
            "two approvals are required, but the number of active cashiers and owners who can \
             approve now is {ready}{causes}; the admin panel alone cannot approve a payout, and \
             only the command line can turn the rule off"
        )
    }))
}

/// Returns why a cashier or an owner cannot approve yet.
fn approver_wait(operator: &User, needs_factor: bool, now_ms: u64) -> Option<String> {
    let name = &operator.name;
    let factor_from_ms = if needs_factor { operator.factor_counts_from_ms } else { 0 };
    let wait_ms = operator.approves_from_ms.max(factor_from_ms).saturating_sub(now_ms);
    if operator.is_unconfirmed_approver {
        Some(format!("{name} needs the role confirmed with `raftpool account role`"))
    } else if needs_factor && !has_second_factor(operator) {
        Some(format!("{name} has no 2FA"))
    } else {
        (wait_ms > 0).then(|| format!("{name} can in {}", duration(wait_ms)))
    }
}

/// A shorter PPLNS window caps shares at a lower difficulty, which no load can raise (guarantee P11).
pub(super) async fn window_warning(
    admin: &Admin,
    current: &Settings,
    proposed: &Settings,
) -> Option<String> {
    let cap = admin.control.share_cap(proposed)?;
    if cap.difficulty >= admin.control.share_cap(current)?.difficulty {
        return None;
    }
    overload_warning(cap, &admin.control.status().await.nodes)
}

/// Allows for the whole network, because a window is usually set before the miners arrive.
fn overload_warning(cap: ShareCap, nodes: &[ClusterNode]) -> Option<String> {
    // A mining-only node could claim any capacity or hashrate.
    let nodes = Vec::from_iter(nodes.iter().filter(|node| node.serving && !node.is_mining_only));
    let capacities =
        nodes.iter().map(|node| node.vitals.as_ref()?.gauges.verification_capacity.map(u128::from));
    let lowest = capacities.clone().flatten().min();
    let fallback = lowest.unwrap_or(ASSUMED_CAPACITY);
    let capacity = capacities.map(|it| it.unwrap_or(fallback)).sum::<u128>().max(fallback);
    let hashrate: u128 = nodes.iter().filter_map(|node| Some(node.hashrate.as_ref()?.0)).sum();
    let [pool_rate, network_rate] =
        [hashrate, cap.network_hashrate].map(|it| it / u128::from(cap.difficulty.max(1)));
    (pool_rate.max(network_rate) > capacity).then(|| {
        format!(
            "this PPLNS window limits shares to difficulty {}, so the current miners would send at \
             least {pool_rate} shares per second, and the whole network {network_rate}; the nodes \
             can verify {} {capacity}, and reject the rest",
            cap.difficulty,
            if lowest.is_some() { "about" } else { "an assumed" }
        )
    })
}

fn fee_warnings(current: &Settings, proposed: &Settings) -> Vec<String> {
    let warning = |scheme| {
        let (before, after) = (fee_bps(current, scheme), fee_bps(proposed, scheme));
        let is_jump = after >= (before * JUMP_FACTOR).max(before + JUMP_BPS);
        let is_implausible = after > before && (is_jump || after > USUAL_FEE_BPS_MAX);
        is_implausible.then(|| {
            format!(
                "the {} fee rises from {} to {}, which is unusual; check the decimal point",
                scheme_name(scheme).to_uppercase(),
                percent(before.into()),
                percent(after.into())
            )
        })
    };
    SCHEMES.into_iter().filter_map(warning).collect()
}

fn sale_warnings(current: &Settings, proposed: &Settings) -> Vec<String> {
    let [before, after] = [current, proposed].map(|it| *it.gateway.clone().unwrap_or_default());
    let mut warnings = Vec::new();
    if after.providers.is_empty() || after == before {
        return warnings;
    }
    let charge_bps = highest_charge_bps(&after);
    if charge_bps > u64::from(USUAL_FEE_BPS_MAX) {
        warnings.push(format!(
            "the exchange and payment fees take {} of the smallest payment, which is unusual",
            percent(charge_bps)
        ));
    }
    if !before.providers.is_empty() && are_terms_worse(&before, &after) {
        let text = "the terms of sales become worse; miners with a payment destination are \
            notified, and nothing is sold for 48 hours";
        warnings.push(text.to_owned());
    }
    warnings
}

fn percent(bps: u64) -> String {
    format!("{}.{:02}%", bps / 100, bps % 100)
}

#[cfg(test)]
mod tests {
    use raftpool_health::{Gauges, NodeHealth};
    use serde_json::json;

    use super::*;

    fn node(verification_capacity: Option<u64>, hashrate: u64) -> ClusterNode {
        let gauges = Gauges { verification_capacity, ..Gauges::default() };
        let vitals = NodeHealth { gauges, ..NodeHealth::default() };
        let node = json!({
            "id": 1, "address": "", "reachable": true, "serving": true, "role": "leader",
            "is_voter": true, "errors": [], "hashrate": hashrate.to_string(), "vitals": vitals,
            "is_mining_only": false, "unreachable_ids": [],
        });
        serde_json::from_value(node).unwrap()
    }

    #[test]
    fn warns_only_of_a_window_whose_shares_exceed_the_capacity() {
        // The caps of XELIS's mainnet for windows of 0.05, 0.5 and 2 blocks.
        let [short, half, usual] = [3_969, 39_697, 158_789]
            .map(|difficulty| ShareCap { difficulty, network_hashrate: 16_300_000 });
        let busy = node(Some(400), 2_400_000);
        let warning = overload_warning(short, std::slice::from_ref(&busy)).unwrap();
        assert!(
            warning.contains("604 shares per second") && warning.contains("about 400"),
            "{warning}"
        );
        assert!(overload_warning(half, &[node(None, 0)]).unwrap().contains("an assumed 200"));
        assert_eq!(overload_warning(half, &[busy.clone(), node(None, 0)]), None);
        assert_eq!(overload_warning(usual, &[node(None, 0)]), None);
        let region = ClusterNode { is_mining_only: true, ..node(Some(9_000), 0) };
        assert!(overload_warning(half, &[busy, region]).is_some());
    }

    #[test]
    fn warns_about_high_sale_fees_and_worse_terms() {
        let usual = raftpool_ledger::testing::sample_gateway();
        let with = |spread_bps, fee_bps, fee_minor| {
            let mut terms = Box::new(usual.clone());
            (terms.spread_bps, terms.fee_bps, terms.fee_minor) = (spread_bps, fee_bps, fee_minor);
            Settings { gateway: Some(terms), ..Settings::default() }
        };
        let (usual, harsh) = (with(200, 100, 25), with(2_000, 2_000, 390));
        let warnings = sale_warnings(&usual, &harsh);
        assert!(warnings[0].contains("take 98.40% of the smallest payment"));
        assert!(warnings[1].contains("nothing is sold for 48 hours"));
        assert_eq!(sale_warnings(&Settings::default(), &harsh).len(), 1);
        assert_eq!(sale_warnings(&usual, &with(201, 100, 25)).len(), 1);
        for before in [&Settings::default(), &harsh, &usual] {
            assert!(sale_warnings(before, &usual).is_empty());
        }
    }

    #[test]
    fn warns_only_if_fee_rises_steeply_or_above_ten_percent() {
        let with = |pplns_fee_bps| Settings { pplns_fee_bps, ..Settings::default() };
        let warnings = |before, after| fee_warnings(&with(before), &with(after));
        assert!(warnings(90, 9_000)[0].contains("PPLNS fee rises from 0.90% to 90.00%"));
        for (before, after) in [(90, 900), (0, 200), (900, 1_001)] {
            assert_eq!(warnings(before, after).len(), 1, "{before} to {after}");
        }
        for (before, after) in [(0, 100), (100, 250), (9_000, 9_000), (9_000, 2_000)] {
            assert!(warnings(before, after).is_empty(), "{before} to {after}");
        }
    }
}
