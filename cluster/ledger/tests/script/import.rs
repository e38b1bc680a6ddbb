//! `import MINER:AMOUNT[:THRESHOLD]... [undo=1]`

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ImportBalances, OpeningBalance};

use super::{Result, ScriptArgs, number};

pub(super) fn command(args: &ScriptArgs<'_>) -> Result<Body> {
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
