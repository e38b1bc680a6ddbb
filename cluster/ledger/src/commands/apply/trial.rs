//! The dry run of one share, which a node makes for each login.

use prost::Message;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::{BatchId, CreditShares, Share};

use crate::commands::apply::compose;
use crate::mining::meter;
use crate::storage::error::ApplyError;
use crate::storage::key;
use crate::storage::reader::LedgerView;
use crate::storage::state::Overlay;

/// No node has this ID, so the batch is never a duplicate.
const TRIAL_BATCH: BatchId = BatchId { node_id: u64::MAX, epoch: 1, sequence: 1 };

impl LedgerView<'_> {
    /// Checks that crediting `share` at `now_ms` would not stop every node. The cost does not depend
    /// on the number of workers.
    pub fn dry_run_share(&self, share: Share, now_ms: u64) -> Result<(), ApplyError> {
        // The first share of a minute searches for idle workers. While no batch is committed, as
        // during a failover, every login would repeat that search, so the minute is started here.
        let mut totals = self.load(key::totals())?.unwrap_or_default();
        meter::add(totals.meter.get_or_insert_default(), now_ms.max(self.time_ms()?), 0);
        let mut state = Overlay::new(self.state);
        state.put(key::totals().into_bytes(), totals.encode_to_vec());

        let batch =
            CreditShares { batch: Some(TRIAL_BATCH), shares: vec![share], workers: Vec::new() };
        LedgerView::new(&state).dry_run(&compose("login", now_ms, Body::CreditShares(batch)), 0)
    }
}
