//! Script commands for the payout rules: approvals, holds, preferences and limits.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    ApprovePayout, ExecutedSpend, HoldAddress, NetworkFeePayer, PaidTo, ReconcilePayouts,
    RejectPayout, SetMinerPreferences, Settings,
};
use raftpool_ledger::testing::{abandon_payout, request_payout};

use super::{Result, ScriptArgs, number};

/// Parses a command, or returns `None` if `verb` does not belong to this module.
pub(super) fn command(verb: &str, args: &ScriptArgs<'_>) -> Option<Result<Body>> {
    let is_known =
        ["approve", "reject", "abandon", "reconcile", "hold", "unhold", "prefer", "request"]
            .contains(&verb);
    is_known.then(|| build(verb, args))
}

fn build(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let payout_id = args.number("id", 1)?;
    let reason = args.text("reason", "looked-at").to_owned();
    Ok(match verb {
        "approve" => Body::ApprovePayout(ApprovePayout { payout_id, reason }),
        "reject" => Body::RejectPayout(RejectPayout { payout_id, reason }),
        "abandon" => abandon_payout(payout_id, &reason, args.number("keeps", 0)? > 0),
        // Takes a transaction name and payees, or no positional arguments if there is no spend to
        // record.
        "reconcile" => Body::ReconcilePayouts(ReconcilePayouts {
            spend: match args.name(0) {
                Ok(tx) => Some(ExecutedSpend {
                    nonce: args.number("nonce", 0)?,
                    tx_hash: super::hash(tx),
                    fee_atomic: args.number("fee", 0)?,
                    block_hash: super::hash("executor"),
                    topoheight: args.number("topoheight", 1)?,
                    payees: paid_to(args)?,
                    amount_atomic: args.number("write_off", 0)?,
                    is_written_off: args.fields.contains_key("write_off"),
                    ..ExecutedSpend::default()
                }),
                Err(_) => None,
            },
            is_complete: args.number("complete", 0)? > 0,
            stable_height: args.number("stable", 0)?,
            reason,
        }),
        "request" => request_payout(args.name(0)?),
        "prefer" => Body::SetMinerPreferences(SetMinerPreferences {
            miner: args.name(0)?.into(),
            payout_threshold_atomic: args.number("threshold", 0)?,
            scheme: args.scheme()?,
            reason,
            ..SetMinerPreferences::default()
        }),
        _ => Body::HoldAddress(HoldAddress {
            miner: args.name(0)?.into(),
            is_held: verb == "hold",
            reason,
            ..HoldAddress::default()
        }),
    })
}

/// Parses a transaction's payees, each written as `address:amount`.
fn paid_to(args: &ScriptArgs<'_>) -> Result<Vec<PaidTo>> {
    let paid = |arg: &&str| {
        let (address, amount) = arg.split_once(':').ok_or("want address:amount")?;
        Ok(PaidTo { address: address.into(), amount_atomic: number(amount)? })
    };
    args.names.iter().skip(1).map(paid).collect()
}

/// Applies the payout fields of a `settings` line.
pub(super) fn set(settings: &mut Settings, args: &ScriptArgs<'_>) -> Result<()> {
    settings.payout_daily_limit_atomic = args.number("daily", 0)?;
    let above = args.fields.get("approval");
    settings.payout_approval_above_atomic = above.map(|text| number(text)).transpose()?;
    let payer = match args.text("payer", "miners") {
        "pool" => NetworkFeePayer::Pool,
        _ => NetworkFeePayer::Miners,
    };
    settings.network_fee_payer = payer.into();
    Ok(())
}
