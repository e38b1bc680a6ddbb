//! The previous audit and reconciliation, kept only to compare them with their replacement.

#![allow(dead_code, unused_imports, reason = "only the results are compared")]

mod audit;
mod reconciliation;

use raftpool_ledger::command::Difference;

use crate::Statements;
use crate::audit::{Depth, compare, observe};
use crate::context::Context;
use crate::driver::snapshot::LedgerSnapshot;

/// The new audit names a transaction in a reopened payout's nonce, which the old one counted as
/// part of a shortfall.
fn total(differences: &[Difference]) -> u64 {
    differences.iter().map(|it| it.amount_atomic).sum()
}

/// Panics unless both audits find the same total.
pub async fn compare_audits(ctx: &Context) {
    let snapshot = LedgerSnapshot::current(ctx).await.expect("the ledger is readable");
    let tip = ctx.chain.trusted_tip().await.expect("the daemon works");
    // The first attempt may start a rescan, which the second then waits for.
    let mut old = None;
    for _ in 0..2 {
        let found = audit::Audit::run(ctx, &snapshot, &tip, &mut Default::default()).await;
        old = found.ok().map(|it| (total(&it.differences()), it.spends.map(|it| it.newest).ok()));
    }
    let new = observe(ctx, &snapshot, &tip, Depth::Recent, &mut Default::default()).await;
    let new =
        new.ok().map(|it| (total(&compare(&it)), it.history.map(|it| it.newest_unknown).ok()));
    assert_eq!(old, new);
}

/// Panics unless both reconciliations propose the same commands, or both are blocked.
pub async fn compare_repairs(ctx: &Context, statements: &Statements) {
    let Statements { paid, write_off, shortfall_atomic, surplus_atomic, trusts_daemon } =
        statements.clone();
    let same = reconciliation::Statements {
        paid,
        write_off,
        shortfall_atomic,
        surplus_atomic,
        trusts_daemon,
    };
    reconciliation::reconcile(ctx, &same).await.ok();
    let old = reconciliation::reconcile(ctx, &same).await;
    let new = crate::reconciliation::reconcile(ctx, statements).await;
    let old_commands = old.as_ref().ok().and_then(|it| it.commands("test").ok());
    let new_commands = new.as_ref().ok().and_then(|it| it.commands("test").ok());
    assert_eq!(old_commands, new_commands, "{old:#?} {new:#?}");
}
