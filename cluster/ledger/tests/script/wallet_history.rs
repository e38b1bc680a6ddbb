//! `history [topoheight=N nonce=N] [funding=TX height=N] [address=POOL]` and `show history`

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{RecordWalletHistory, WalletFunding, WalletStart};
use raftpool_ledger::view::LedgerView;

use super::{Result, ScriptArgs, hash};

pub(super) fn command(args: &ScriptArgs<'_>) -> Result<Body> {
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
    }))
}

pub(super) fn show(view: &LedgerView<'_>) -> String {
    let history = view.wallet_history().unwrap();
    let start = history.start.map(|it| (it.topoheight, it.nonce));
    let funding = history.funding.map(|it| it.topoheight);
    format!("start {start:?}, funded at {funding:?}")
}
