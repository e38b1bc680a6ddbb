//! The `raftpool payout` subcommands that act on an open payout.

use anyhow::{Context, bail};
use clap::Args;
use raftpool_api::paths;
use raftpool_api::payouts::admin_types::{AbandonRequest, DecisionRequest, ReleaseRequest};
use raftpool_api::payouts::types::PayoutSummary;
use raftpool_api::status::types::Status;
use raftpool_client::admin_client::AdminClient;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_server::system::user_name;
use raftpool_server::terminal::formatting::pluralize;

use crate::arguments::{ConfigArgs, OptionalReason};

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
    node: ConfigArgs,
    /// Payout ID; required if several payouts are open
    payout: Option<u64>,
    #[command(flatten)]
    reason: OptionalReason,
    /// Abandon the payout at your own risk, even if the node has not confirmed that it can no
    /// longer execute
    #[arg(long)]
    force: bool,
}

pub(super) async fn release(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let coin = client.coin();
    let status = client.get(paths::STATUS).await?.value;
    let open = open_payout(&status, args.payout)?;
    let open = open.with_context(|| match args.payout {
        Some(id) => format!("payout {id} is not open, so it cannot be cancelled"),
        None => "no payout is open, so there is nothing to cancel".to_owned(),
    })?;
    let request = ReleaseRequest {
        author: user_name(),
        reason: args.reason.text("payout cancelled"),
        payout_id: Some(open.id),
    };
    client.post(paths::RELEASE, &request).await?;
    println!(
        "cancelled payout {} and returned {} to the balances of {}",
        open.id,
        coin.optional_amount(open.debit_atomic),
        pluralize(open.payees, "payee"),
    );
    if status.payouts_paused_reason.is_none() {
        println!(
            "payouts are not paused, so the next payout may include the same balances immediately"
        );
    }
    Ok(())
}

pub(super) async fn approve(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let payout_id = resolve_payout_id(&client, args.payout).await?;
    let request = DecisionRequest {
        author: user_name(),
        reason: args.reason.text("payout approved"),
        payout_id,
    };
    client.post(paths::APPROVE, &request).await?;
    let status = client.get(paths::STATUS).await;
    let status = status
        .context("your approval was recorded, but it is unknown whether another one is needed")?;
    let open = open_payout(&status.value, Some(payout_id))?;
    if open.is_some_and(|open| open.awaits_approval) {
        println!(
            "recorded your approval; payout {payout_id} is waiting for a second operator's \
                 approval"
        )
    } else {
        println!("payout {payout_id} is approved and will be signed and sent")
    }
    Ok(())
}

pub(super) async fn reject(args: &DecideArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let payout_id = resolve_payout_id(&client, args.payout).await?;
    let request = DecisionRequest {
        author: user_name(),
        reason: args.reason.text("payout rejected"),
        payout_id,
    };
    client.post(paths::REJECT, &request).await?;
    println!(
        "rejected payout {payout_id} and returned its amounts to the balances; payouts are paused"
    );
    println!(
        "hold the addresses that must not be paid, or change the settings, then resume payouts"
    );
    Ok(())
}

pub(super) async fn abandon(args: &AbandonArgs, option: &CoinOption) -> anyhow::Result<()> {
    let client = args.node.coin_client(option, Access::Financial).await?;
    let payout_id = resolve_payout_id(&client, args.payout).await?;
    let request = AbandonRequest {
        author: user_name(),
        reason: args.reason.text("payout abandoned"),
        payout_id,
        is_forced: args.force,
    };
    client.post(paths::ABANDON, &request).await?;
    println!("abandoned payout {payout_id} and returned its amounts to the balances");
    println!("payouts are still paused; resume them after you have accounted for the funds");
    Ok(())
}

/// Returns the specified payout ID, or else the ID of the only open payout.
async fn resolve_payout_id(client: &AdminClient, explicit: Option<u64>) -> anyhow::Result<u64> {
    if let Some(id) = explicit {
        return Ok(id);
    }
    let status = client.get(paths::STATUS).await?.value;
    let open = open_payout(&status, None)?.context("no payout is open")?;
    Ok(open.id)
}

/// Finds the open payout with this ID or, without an ID, the only open payout.
fn open_payout(status: &Status, id: Option<u64>) -> anyhow::Result<Option<&PayoutSummary>> {
    let open = Vec::from_iter(status.open_payouts.iter().map(|open| &open.payout.summary));
    if id.is_none() && open.len() > 1 {
        let ids: Vec<String> = open.iter().map(|payout| payout.id.to_string()).collect();
        bail!("several payouts are open ({}); specify the ID of one", ids.join(", "));
    }
    let mut open = open.into_iter();
    Ok(open.find(|payout| id.is_none_or(|id| id == payout.id)))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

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
        Ok(found.map(|payout| payout.id))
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
