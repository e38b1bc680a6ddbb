//! The `raftpool payout` subcommands that act on an open payout.

use anyhow::{Context, bail};
use clap::Args;
use raftpool_api::dto::enums::PayoutStage;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{
    AbandonRequest, DecisionRequest, HistoryEntry, ReleaseRequest,
};
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_api::status::types::{OpenPayout, Status};
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::pluralize;
use serde_json::json;

use crate::arguments::{ConfigArgs, OptionalReason};
use crate::contract::{Report, UsageError};
use crate::operation_id;

#[derive(Debug, Args)]
pub(crate) struct DecideArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Payout ID; required if several payouts are open
    payout: Option<u64>,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Args)]
pub(crate) struct AbandonArgs {
    #[command(flatten)]
    target: DecideArgs,
    /// Abandon the payout at your own risk, even if the node has not confirmed that it can no
    /// longer execute
    #[arg(long)]
    force: bool,
}

/// The payout that a command concerns.
struct Target {
    client: AdminClient,
    payout: PayoutSummary,
    /// Whether the decision has already been made.
    is_decided: bool,
    are_payouts_paused: bool,
}

pub(super) async fn release(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let target = args.target(option, |it| it.summary.status == PayoutStage::Released).await?;
    if target.is_decided {
        return Ok(target.unchanged("is already cancelled"));
    }
    let Target { client, payout, .. } = &target;
    let request = ReleaseRequest {
        author: user_name(),
        reason: args.reason.text("payout cancelled"),
        payout_id: Some(payout.id),
    };
    let changed = client.post(paths::RELEASE, &request).await?;
    let mut text = format!(
        "cancelled payout {} and returned {} to the balances of {}\n",
        payout.id,
        client.coin().optional_amount(payout.debit_atomic),
        pluralize(payout.payees, "payee"),
    );
    if !target.are_payouts_paused {
        text +=
            "payouts are not paused, so the next payout may include the same balances immediately";
    }
    Ok(Report::changed(text, changed).with_field("debit_atomic", payout.debit_atomic))
}

pub(super) async fn approve(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let target = args.target(option, |payout| is_approved(payout, &user_name())).await?;
    if target.is_decided {
        let awaits_approval = target.payout.awaits_approval;
        let state = if awaits_approval {
            "has your approval, and is waiting for another operator's"
        } else {
            "is already approved"
        };
        return Ok(target.unchanged(state).with_field("awaits_approval", awaits_approval));
    }
    let (client, id) = (&target.client, target.payout.id);
    let changed = client.post(paths::APPROVE, &args.request(id, "payout approved")).await?;
    // A failed read must not hide that the approval was recorded.
    let awaits_approval = client.get(paths::STATUS).await.ok().map(|status| {
        let mut open = status.value.open_payouts.iter().map(|open| &open.payout.summary);
        open.any(|payout| payout.id == id && payout.awaits_approval)
    });
    let text = match awaits_approval {
        Some(true) => format!(
            "recorded your approval; payout {id} is waiting for a second operator's approval"
        ),
        Some(false) => format!("payout {id} is approved and will be signed and sent"),
        None => format!("recorded your approval; it is unknown whether payout {id} needs another"),
    };
    Ok(Report::changed(text, changed).with_field("awaits_approval", awaits_approval))
}

pub(super) async fn reject(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let target = args.target(option, |payout| payout.is_rejected).await?;
    if target.is_decided {
        return Ok(target.unchanged("is already rejected"));
    }
    let PayoutSummary { id, debit_atomic, .. } = target.payout;
    let changed = target.client.post(paths::REJECT, &args.request(id, "payout rejected")).await?;
    let text = format!(
        "rejected payout {id} and returned its amounts to the balances; payouts are paused\n\
         hold the addresses that must not be paid, or change the settings, then resume payouts"
    );
    Ok(Report::changed(text, changed).with_field("debit_atomic", debit_atomic))
}

pub(super) async fn abandon(args: &AbandonArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let is_abandoned = |payout: &HistoryEntry| payout.summary.status == PayoutStage::Abandoned;
    let target = args.target.target(option, is_abandoned).await?;
    if target.is_decided {
        return Ok(target.unchanged("is already abandoned"));
    }
    let PayoutSummary { id, debit_atomic, .. } = target.payout;
    let request = AbandonRequest {
        author: user_name(),
        reason: args.target.reason.text("payout abandoned"),
        payout_id: id,
        is_forced: args.force,
    };
    let changed = target.client.post(paths::ABANDON, &request).await?;
    let text = format!(
        "abandoned payout {id} and returned its amounts to the balances\n\
         payouts are still paused; resume them after you have accounted for the funds"
    );
    Ok(Report::changed(text, changed).with_field("debit_atomic", debit_atomic))
}

impl DecideArgs {
    /// Finds the named payout, or else the only open one. If none is open, the command may be a
    /// second run, but only if the newest payout `is_decided`: a cancellation that finds it paid has
    /// come too late (guarantee P12).
    async fn target(
        &self,
        option: &CoinOption,
        is_decided: impl Fn(&HistoryEntry) -> bool,
    ) -> anyhow::Result<Target> {
        let client = self.node.coin_client(option, Access::Financial).await?;
        let status = client.get(paths::STATUS).await?.value;
        // The history also queries a daemon, which must not delay a decision on an open payout.
        let payout = match (open_payout(&status, self.payout)?, self.payout) {
            (Some(open), _) => entry_of(open),
            (None, Some(id)) => newest_payout(&client, Some(id))
                .await?
                .filter(|payout| payout.summary.id == id)
                .with_context(|| format!("payout {id} does not exist"))?,
            (None, None) => {
                let newest = newest_payout(&client, None).await?;
                newest.filter(&is_decided).context("no payout is open")?
            }
        };
        operation_id::name_target(self.payout.is_none().then(|| payout.summary.id.to_string()));
        Ok(Target {
            client,
            is_decided: status.source.is_current && is_decided(&payout),
            are_payouts_paused: status.payouts_paused_reason.is_some(),
            payout: payout.summary,
        })
    }

    fn request(&self, payout_id: u64, action: &str) -> DecisionRequest {
        DecisionRequest { author: user_name(), reason: self.reason.text(action), payout_id }
    }
}

impl Target {
    fn unchanged(&self, state: &str) -> Report {
        let id = self.payout.id;
        Report::unchanged(&format!("payout {id} {state}"), json!({"payout_id": id}))
    }
}

fn entry_of(open: &OpenPayout) -> HistoryEntry {
    let approvers = open.approvals.iter().map(|approval| approval.author.clone());
    HistoryEntry {
        summary: open.payout.summary.clone(),
        confirmations: None,
        approved_by: approvers.reduce(|first, second| format!("{first}, {second}")),
        stopped_by: None,
        is_rejected: false,
        transfers: None,
    }
}

/// Returns the newest payout whose ID is at most `id_max`.
async fn newest_payout(
    client: &AdminClient,
    id_max: Option<u64>,
) -> anyhow::Result<Option<HistoryEntry>> {
    let mut request = paths::PAYOUTS.with("limit", 1);
    if let Some(id) = id_max {
        request = request.with("before", id.saturating_add(1));
    }
    Ok(client.get(request).await?.value.payouts.items.pop())
}

/// Returns whether an approval by `author` would add nothing, and the payout was not stopped since.
fn is_approved(payout: &HistoryEntry, author: &str) -> bool {
    let PayoutSummary { status, awaits_approval, .. } = &payout.summary;
    let mut approvers = payout.approved_by.iter().flat_map(|names| names.split(", "));
    *status != PayoutStage::Released
        && *status != PayoutStage::Abandoned
        && approvers.any(|name| !awaits_approval || name.eq_ignore_ascii_case(author))
}

/// Finds the open payout with this ID or, without an ID, the only open payout.
fn open_payout(status: &Status, id: Option<u64>) -> anyhow::Result<Option<&OpenPayout>> {
    let open = &status.open_payouts;
    if id.is_none() && open.len() > 1 {
        let ids = Vec::from_iter(open.iter().map(|it| it.payout.summary.id.to_string())).join(", ");
        bail!(UsageError(format!("several payouts are open ({ids}); specify the ID of one")));
    }
    Ok(open.iter().find(|it| id.is_none_or(|id| id == it.payout.summary.id)))
}

#[cfg(test)]
mod tests {
    use serde_json::Value;

    use super::*;

    fn selected(open: &[u64], id: Option<u64>) -> Result<Option<u64>, String> {
        let payout = |id: &u64| {
            json!({
                "id": id, "status": "reserved", "nonce": 0, "payees": 1, "debit_atomic": "2",
                "transfer_atomic": "1", "reserved_at_ms": 0, "awaits_approval": true,
                "pool_fee_budget_atomic": "0", "transfers": [], "variants": [], "approvals": [],
                "approvals_needed": 1, "moved": [],
            })
        };
        let open: Vec<Value> = open.iter().map(payout).collect();
        let status = json!({
            "node_id": 1, "leader_id": 1, "term": 1, "is_current": true, "changes": [],
            "stray_blocks": {"kept": 0, "unacknowledged": 0},
            "leader_errors": [], "open_payouts": open,
        });
        let status: Status = serde_json::from_value(status).unwrap();
        let found = open_payout(&status, id).map_err(|error| error.to_string())?;
        Ok(found.map(|open| open.payout.summary.id))
    }

    #[test]
    fn approval_is_a_second_run_only_if_it_adds_nothing_to_a_payout_that_can_pay() {
        for (status, approved_by, awaits_approval, expected) in [
            ("reserved", None, true, false),
            ("reserved", Some("eve"), true, false),
            ("reserved", Some("Otto"), true, true),
            ("signed", Some("eve, sam"), false, true),
            ("confirmed", None, false, false),
            ("released", Some("otto"), false, false),
            ("abandoned", Some("otto"), false, false),
        ] {
            let payout = json!({
                "id": 1, "status": status, "nonce": 0, "payees": 1, "reserved_at_ms": 0,
                "awaits_approval": awaits_approval, "approved_by": approved_by,
                "pool_fee_budget_atomic": "0",
            });
            let payout = serde_json::from_value(payout).unwrap();
            assert_eq!(is_approved(&payout, "otto"), expected, "{status} {approved_by:?}");
        }
    }

    #[test]
    fn payout_id_is_required_if_several_payouts_are_open() {
        assert_eq!(selected(&[], None), Ok(None));
        assert_eq!(selected(&[3], None), Ok(Some(3)));
        assert_eq!(selected(&[3, 4], Some(4)), Ok(Some(4)));
        assert_eq!(selected(&[3, 4], Some(5)), Ok(None));
        assert!(selected(&[3, 4], None).unwrap_err().contains("(3, 4)"));
    }
}
