//! Query parameters that several endpoints share.

use raftpool_ledger::series::Step;

use super::{Address, Cursor, Rows, query_params};

query_params! {
    /// A page of a list that is ordered by name.
    ByName {
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<Cursor>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

query_params! {
    /// A page of a list that starts with the newest item.
    NewestFirst {
        /// Pagination cursor: the `next_before` value of the previous page.
        before: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

query_params! {
    /// A page of a block's actual or simulated distribution.
    ProofParams {
        /// Block amount to assume for the calculation, in atomic units.
        amount_atomic: Option<u64>,
        /// Return only this miner's portion, even if the miner is hidden.
        miner: Option<Address>,
        /// Pagination cursor: the `next_after` value of the previous page.
        after: Option<u64>,
        /// Maximum number of items to return.
        limit: Rows,
    }
}

query_params! {
    /// The step and time range of a series.
    SeriesRange {
        /// Interval length; defaults to `hour`.
        step: Option<Step>,
        /// Return only data from this time onwards, in milliseconds since the Unix epoch.
        since_ms: Option<u64>,
        /// Return only data before this time, in milliseconds since the Unix epoch.
        before_ms: Option<u64>,
    }
}
