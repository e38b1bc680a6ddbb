//! What an operator does to repair a ledger.

use raftpool_ledger::command::AcknowledgeBlock;
use raftpool_ledger::command::command::Body;
use raftpool_payout::{PayoutQueries, Reconciliation, Statements};

use crate::TestPool;

impl<N> TestPool<N> {
    /// `payout reconcile --apply`. Returns what it recorded, or why it is blocked.
    pub async fn repair(
        &self,
        queries: &PayoutQueries,
        statements: &Statements,
    ) -> Result<Reconciliation, String> {
        let found = queries.reconciliation_with(statements).await?;
        found.commands("test")?.into_iter().for_each(|command| self.apply(command));
        assert_eq!(self.view(|view| view.verify()), []);
        Ok(found)
    }

    /// `block acknowledge`, for each selected stray block.
    pub fn acknowledge_strays(&self, select: impl Fn([u8; 32]) -> bool) {
        for stray in self.view(|view| view.stray_blocks()) {
            if stray.acknowledgement.is_none() && select(stray.hash) {
                let (hash, reason) = (stray.hash.to_vec(), "test".into());
                self.apply(Body::AcknowledgeBlock(AcknowledgeBlock { hash, reason }));
            }
        }
    }
}
