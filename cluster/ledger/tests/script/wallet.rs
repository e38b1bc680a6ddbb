//! Script commands for the pool's wallet and imported balances, with `show history` and
//! `show wallet`.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Difference, DifferenceKind, ImportBalances, MoveWallet, OpeningBalance, RecordWalletHistory,
    RepairDifference, ReportDifferences, WalletFunding, WalletStart,
};
use raftpool_ledger::view::LedgerView;

use super::{Result, ScriptArgs, hash, number};

/// `differ|repair KIND [HASH] [amount=N] [number=N]`
pub(super) fn difference(verb: &str, args: &ScriptArgs<'_>) -> Result<Body> {
    let kind =
        DifferenceKind::from_str_name(&args.name(0)?.to_uppercase()).ok_or("unknown kind")?;
    let difference = Difference {
        kind: kind.into(),
        amount_atomic: args.number("amount", 0)?,
        hash: args.name(1).map(hash).unwrap_or_default(),
        number: args.number("number", 0)?,
    };
    Ok(match verb {
        "differ" => Body::ReportDifferences(ReportDifferences {
            differences: vec![difference],
            term: args.number("term", 1)?,
        }),
        _ => Body::RepairDifference(RepairDifference {
            difference: Some(difference),
            reason: "checked".into(),
        }),
    })
}

/// `import MINER:AMOUNT[:THRESHOLD]... [undo=1]`
pub(super) fn import(args: &ScriptArgs<'_>) -> Result<Body> {
    let balances = args.names.iter().map(|arg| {
        let mut parts = arg.split(':');
        Ok(OpeningBalance {
            miner: parts.next().unwrap_or_default().into(),
            amount_atomic: parts.next().map_or(Ok(0), number)?,
            threshold_atomic: parts.next().map_or(Ok(0), number)?,
        })
    });
    Ok(Body::ImportBalances(ImportBalances {
        balances: balances.collect::<Result<_>>()?,
        reason: "switch".into(),
        is_undo: args.number("undo", 0)? > 0,
    }))
}

/// `history [topoheight=N nonce=N] [funding=TX height=N] [rescanned=N] [address=POOL]`
pub(super) fn record_history(args: &ScriptArgs<'_>) -> Result<Body> {
    let start =
        WalletStart { topoheight: args.number("topoheight", 0)?, nonce: args.number("nonce", 0)? };
    let funding = WalletFunding {
        tx_hash: hash(args.text("funding", "")),
        topoheight: args.number("height", 0)?,
    };
    Ok(Body::RecordWalletHistory(RecordWalletHistory {
        pool_address: args.text("address", "pool").into(),
        start: args.fields.contains_key("topoheight").then_some(start),
        funding: args.fields.contains_key("funding").then_some(funding),
        rescanned_topoheight: args.number("rescanned", 0)?,
    }))
}

pub(super) fn show_history(view: &LedgerView<'_>) -> String {
    let history = view.wallet_history().unwrap();
    let start = history.start.map(|it| (it.topoheight, it.nonce));
    let funding = history.funding.map(|it| it.topoheight);
    let rescan = history.rescan.map_or(String::new(), |rescan| {
        format!(", rescan {} to {}", rescan.first_topoheight, rescan.last_topoheight)
    });
    format!("start {start:?}, funded at {funding:?}{rescan}")
}

/// `wallet ADDRESS [network=NAME] [defunct=PAYOUT]`
pub(super) fn move_wallet(args: &ScriptArgs<'_>) -> Result<Body> {
    let defunct = args.fields.get("defunct").map(|id| number(id));
    Ok(Body::MoveWallet(MoveWallet {
        network: args.text("network", "devnet").into(),
        pool_address: args.name(0)?.into(),
        defunct_payout_ids: Vec::from_iter(defunct.transpose()?),
        reason: args.text("reason", "seed-stolen").into(),
    }))
}

pub(super) fn show_wallet(view: &LedgerView<'_>) -> String {
    let settings = view.settings();
    let wallet = view.wallet_history().unwrap();
    let settings = settings.unwrap().unwrap();
    format!(
        "{} on {} after {:?}, from payout {} and block {}\n\
         nonce floor {}, accepted {}, abandoned {:?}, paused {}, has samples {}",
        settings.pool_address,
        settings.network,
        view.former_addresses().unwrap(),
        wallet.first_payout_id,
        wallet.first_block_number,
        view.payout_nonce_floor().unwrap(),
        view.payout_unexplained_nonce().unwrap(),
        view.abandoned_payout_ids().unwrap(),
        view.payouts_paused().unwrap().is_some(),
        view.network_fees().unwrap().is_some(),
    )
}
