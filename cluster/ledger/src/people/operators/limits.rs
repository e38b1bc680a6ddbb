//! Limits on the actions of a single operator account (guarantee P13).

use raftpool_proto::command::command::Body;
use raftpool_proto::command::{ChangeSettings, SecondFactorRule, Settings};

use crate::accounting::check::invalid;
use crate::accounting::journal::moved::requires_two_approvals;
use crate::accounting::settings::offered;
use crate::payments::sales::{self, are_terms_worse};
use crate::storage::outcome::Rejection;
use crate::storage::outcome::user::UserRejection;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::version::Rule;

impl LedgerView<'_> {
    /// Returns a rejection if a command that the panel normally offers requires the admin socket
    /// under this coin's `current` settings.
    pub fn panel_restriction(
        &self,
        current: &Settings,
        body: &Body,
    ) -> ViewResult<Option<Rejection>> {
        if self.has_rule(Rule::StrictApprovals)? && weakens_two_approvals(current, body) {
            return Ok(Some(UserRejection::ApprovalsWeakened.into()));
        }
        let problem = "can be changed only on the command line while two approvals are required";
        if redirects_fees_past_two_approvals(current, body) {
            return Ok(Some(invalid("fee_recipients_bps", problem)));
        }
        Ok(match body {
            Body::SetPrice(_) if !self.is_price_set_in_panel()? => Some(invalid("price", problem)),
            Body::ChangeSettings(ChangeSettings { settings: Some(proposed), .. })
                if self.has_rule(Rule::RestrictedSettings)? =>
            {
                settings_restriction(self, current, proposed)?
            }
            _ => None,
        })
    }

    /// Returns whether an owner can set this coin's price in the panel. With a low price, one owner
    /// could buy miners' balances for nothing, and with a high one, empty the provider's account.
    pub fn is_price_set_in_panel(&self) -> ViewResult<bool> {
        // Sales need two approvals even when payouts need none.
        let do_sales_need_two = self.settings()?.is_some_and(|it| it.payout_two_approvals);
        Ok(self.has_rule(Rule::PanelPrice)?
            && !do_sales_need_two
            && !any_coin_requires_two_approvals(self)?)
    }
}

fn weakens_two_approvals(current: &Settings, body: &Body) -> bool {
    let limit = |settings: &Settings| {
        let limit = settings.payout_approval_above_atomic;
        limit.filter(|_| settings.payout_two_approvals)
    };
    if let Body::ChangeSettings(change) = body
        && let Some(proposed) = &change.settings
        && sales::settings::weakens_two_approvals(current, proposed)
    {
        return true;
    }
    let (Body::ChangeSettings(change), Some(before)) = (body, limit(current)) else {
        return false;
    };
    let after = change.settings.as_ref().and_then(limit);
    after.is_none_or(|after| after > before)
}

/// Daily credits can stay below the approval limit indefinitely, so a single owner must not choose
/// who receives them. Removing all recipients is allowed, because it redirects nothing.
fn redirects_fees_past_two_approvals(current: &Settings, body: &Body) -> bool {
    let Body::ChangeSettings(change) = body else {
        return false;
    };
    let proposed = change.settings.as_ref().map(|it| &it.fee_recipients_bps);
    requires_two_approvals(current)
        && proposed.is_some_and(|it| !it.is_empty() && *it != current.fee_recipients_bps)
}

/// Rejects a settings change from the panel that relaxes a limit or redirects miners' income.
fn settings_restriction(
    view: &LedgerView<'_>,
    current: &Settings,
    proposed: &Settings,
) -> ViewResult<Option<Rejection>> {
    let rule = proposed.operator_second_factor();
    let relaxes_2fa =
        rule != current.operator_second_factor() && rule != SecondFactorRule::Required;
    let restricted = if relaxes_2fa && any_coin_requires_two_approvals(view)? {
        Some(("operator_second_factor", "relaxed"))
    } else if requires_two_approvals(current) {
        let restricts_schemes = view.has_rule(Rule::RestrictedSchemes)?;
        let scheme_change = scheme_change(current, proposed).filter(|_| restricts_schemes);
        // The default follows the trusted nodes, so the ledger cannot tell whether a value is higher.
        let leaves_default_cap = view.has_rule(Rule::DefaultRegionCap)?
            && current.mining_only_hashrate_max == 0
            && proposed.mining_only_hashrate_max != 0;
        restricted_change(current, proposed)
            .or(scheme_change.map(|field| (field, "changed")))
            .or(leaves_default_cap.then_some(("mining_only_hashrate_max", "set")))
    } else {
        None
    };
    Ok(restricted.map(|(field, verb)| {
        let problem = format!(
            "can be {verb} only on the command line, with `raftpool pool set`, while two \
             approvals are required"
        );
        invalid(field, problem)
    }))
}

/// Returns the first restricted setting that changes, and a description of the change. Fees and
/// incentives are credited daily without an operator's command, to addresses that may be the
/// owner's.
fn restricted_change(
    current: &Settings,
    proposed: &Settings,
) -> Option<(&'static str, &'static str)> {
    let rises = |value: fn(&Settings) -> u32| value(proposed) > value(current);
    let relaxes = |limit: fn(&Settings) -> u64| {
        let effective = |settings| match limit(settings) {
            0 => u64::MAX,
            limit => limit,
        };
        effective(proposed) > effective(current)
    };
    let [before, after] = [current, proposed].map(|it| *it.gateway.clone().unwrap_or_default());
    #[rustfmt::skip]
    let changes = [
        ("payout_daily_limit_atomic", "raised or removed", relaxes(|it| it.payout_daily_limit_atomic)),
        ("mining_only_hashrate_max", "raised or removed", relaxes(|it| it.mining_only_hashrate_max)),
        ("pplns_fee_bps", "raised", rises(|it| it.pplns_fee_bps)),
        ("solo_fee_bps", "raised", rises(|it| it.solo_fee_bps)),
        ("pps_fee_bps", "raised", rises(|it| it.pps_fee_bps)),
        ("fpps_fee_bps", "raised", rises(|it| it.fpps_fee_bps)),
        ("donation_bps", "lowered", proposed.donation_bps < current.donation_bps),
        // The window determines whose accepted work the next blocks pay.
        ("pplns_window_milli", "changed", proposed.pplns_window_milli != current.pplns_window_milli),
        ("incentives", "changed", proposed.incentives != current.incentives),
        ("gateway.max_minor", "raised", after.max_minor > before.max_minor),
        ("gateway.first_max_minor", "raised", after.first_max_minor > before.first_max_minor),
        ("gateway", "made less favourable to miners", are_terms_worse(&before, &after)),
    ];
    let found = changes.into_iter().find(|change| change.2);
    found.map(|(field, verb, _)| (field, verb))
}

/// Returns the first changed setting that selects other miners' schemes. Together, these settings
/// decide whether a block pays its finder, the reserve, or a window that may hold the owner's work.
fn scheme_change(current: &Settings, proposed: &Settings) -> Option<&'static str> {
    if offered(current).ne(offered(proposed)) {
        Some("schemes")
    } else if current.default_scheme != proposed.default_scheme {
        Some("default_scheme")
    } else if current.reserve_floor_atomic != proposed.reserve_floor_atomic {
        Some("reserve_floor_atomic")
    } else {
        None
    }
}

/// Roles and the 2FA rule apply to all coins.
pub(super) fn any_coin_requires_two_approvals(view: &LedgerView<'_>) -> ViewResult<bool> {
    for coin in view.coins()? {
        let settings = view.in_coin(coin.params.id, |view| view.settings())?;
        if settings.as_ref().is_some_and(requires_two_approvals) {
            return Ok(true);
        }
    }
    Ok(false)
}
