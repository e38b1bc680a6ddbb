//! Endpoints about the pool as a whole. Anyone may call them.

use crate::audit::incident_types::Incident;
use crate::blocks::counts::BlockCounts;
use crate::blocks::delay_types::Lateness;
use crate::blocks::effort_types::Effort;
use crate::blocks::types::{Block, BlockShares};
use crate::branding::types::{Branding, ServiceTerms};
use crate::cluster::connect_types::Connect;
use crate::cluster::types::Nodes;
use crate::coins::types::CoinList;
use crate::foundation::operation::{csv, indexed, json, media, page, page_back};
use crate::incentives::types::{BonusProof, PastBonus, PoolIncentives, ReferralCodeStatus};
use crate::ledger::public::ReserveResponse;
use crate::ledger::types::{BlockProof, Entry, Statement};
use crate::network::types::{Network, NetworkFees};
use crate::payouts::types::{PayoutDetail, PayoutSummary};
use crate::pool::types::PoolAndNode;
use crate::series::types::Series;
use crate::server::state::ApiState;
use crate::{
    audit, blocks, branding, cluster, coins, events, incentives, ledger, network, payouts, pool,
    series,
};

endpoints! {
    fn pool, state = ApiState, tag = "pool";

    /// List the pool's coins.
    ///
    /// Every other endpoint refers to the default coin. For another coin, insert `/coins/{name}` after
    /// `/api/v1`, as in `/api/v1/coins/monero/pool`.
    GET "/api/v1/coins" => coins::public::coins, Anyone, indexed::<CoinList>();

    /// Get the pool's settings, balances and counters, and the state of the responding node.
    GET "/api/v1/pool" => pool::public::pool, Anyone, indexed::<PoolAndNode>();

    /// Get the effort and luck of recent blocks.
    ///
    /// Values are not rescaled: an effort of "1.000000" is the expected work of a block.
    GET "/api/v1/pool/effort" => pool::public::effort, Anyone, indexed::<Effort>();

    /// Get the outcomes of found blocks, grouped by how far their template was behind.
    ///
    /// The figures are refreshed in the background after ten seconds, or for a higher `min_index`.
    GET "/api/v1/pool/lateness" => pool::public::lateness, Anyone, indexed::<Lateness>();

    /// Get a time series of the pool's work.
    GET "/api/v1/pool/series" => series::public::pool_series, Anyone, indexed::<Series>();

    /// Get the number of blocks that the pool found in each interval of its time series.
    GET "/api/v1/pool/block-counts" => blocks::public::block_counts, Anyone,
        indexed::<BlockCounts>();

    /// Get the mining endpoints and API URL of every node, and external links.
    ///
    /// This is live data that does not come from the ledger, so the response has no log index.
    GET "/api/v1/connect" => cluster::public::connect, Anyone, json::<Connect>("Live data");

    /// Get the pool's name, colours, announcement and links.
    GET "/api/v1/branding" => branding::public::branding, Anyone, indexed::<Branding>();

    /// Get the pool's terms of service.
    GET "/api/v1/branding/terms" => branding::public::service_terms, Anyone,
        indexed::<ServiceTerms>();

    /// Get the pool's logo.
    ///
    /// The path changes with the image, so the response can be cached permanently.
    GET "/api/v1/branding/logo/{hash}" => branding::public::logo, Anyone,
        media("image/*", "A PNG, JPEG or WebP image");

    /// List incidents, newest first.
    ///
    /// Incidents include payout pauses, rejected or abandoned payouts, and settings changes. They come
    /// from the ledger, so every node returns the same list. Leadership and node outages are not
    /// recorded in the ledger; `/api/v1/nodes` has their current state and the last day's outages. A
    /// request scans at most 1,000 changes. The page may therefore be short or empty even if more
    /// results exist; continue with `next_before`.
    GET "/api/v1/incidents" => audit::public::incidents, Anyone, page_back::<Incident>();

    /// Get the fee tiers, the referral terms and the announced bonus.
    GET "/api/v1/incentives" => incentives::public::incentives, Anyone, indexed::<PoolIncentives>();

    /// Check a referral code.
    ///
    /// The response does not identify the code's account.
    GET "/api/v1/referral-codes/{code}" => incentives::public::referral_code_status, Anyone,
        indexed::<ReferralCodeStatus>();
}

endpoints! {
    fn network, state = ApiState, tag = "network";

    /// Get the network's height, difficulty, estimated hashrate and next block reward.
    ///
    /// The network name and the average fees come from the ledger. All other values are live data from
    /// the responding node.
    GET "/api/v1/network" => network::public::network, Anyone, indexed::<Network>();

    /// Get the network's average transaction fees per block, with the underlying samples.
    ///
    /// The ledger limits the number of samples, so the response size is limited too.
    GET "/api/v1/network/fees" => network::public::network_fees, Anyone, indexed::<NetworkFees>();
}

endpoints! {
    fn nodes, state = ApiState, tag = "nodes";

    /// List the nodes of the cluster.
    ///
    /// This is live data that does not come from the ledger, so the response has no log index.
    GET "/api/v1/nodes" => cluster::public::nodes, Anyone, json::<Nodes>("Live data");
}

endpoints! {
    fn blocks, state = ApiState, tag = "blocks";

    /// List found blocks, newest first.
    ///
    /// A filtered request scans at most 2,000 blocks. The page may therefore be short or empty even if
    /// more results exist; continue with `next_before`.
    GET "/api/v1/blocks" => blocks::public::blocks, Anyone, page_back::<Block>();

    /// Get a block.
    GET "/api/v1/blocks/{hash}" => blocks::public::block, Anyone, indexed::<Block>();

    /// List each miner's portion of a block reward.
    ///
    /// For a settled block, the calculation uses the amount paid by the chain. For a maturing block, it
    /// uses the reward expected when the block was found; if that is unknown, `amount_atomic` is
    /// required. The list is empty for orphaned blocks, and for old blocks whose weights have been
    /// pruned. Hidden miners are omitted unless `miner` names one.
    GET "/api/v1/blocks/{hash}/shares" => blocks::public::block_shares, Anyone,
        indexed::<BlockShares>();
}

endpoints! {
    fn payouts, state = ApiState, tag = "payouts";

    /// List payouts, newest first.
    ///
    /// A filtered request scans at most 500 payouts. The page may therefore be short or empty even if
    /// more results exist; continue with `next_before`.
    GET "/api/v1/payouts" => payouts::public::payouts, Anyone, page_back::<PayoutSummary>();

    /// Get a payout with its transfers and signed transactions.
    ///
    /// Transfers to hidden miners are omitted; `payees` includes them.
    GET "/api/v1/payouts/{id}" => payouts::public::payout, Anyone, indexed::<PayoutDetail>();
}

endpoints! {
    fn ledger, state = ApiState, tag = "books";

    /// Get the reserve that funds PPS and FPPS.
    GET "/api/v1/reserve" => ledger::public::reserve, Anyone, indexed::<ReserveResponse>();

    /// List journal entries, oldest first.
    ///
    /// Entries can be filtered by block, payout, start time or ledger account. `block`, `payout`,
    /// `since_ms` and `after` are mutually exclusive, and only `after` can be combined with `account`.
    /// Pass `next_after` as `after` to get the next page. With `account`, a page may be short or empty
    /// even if more results exist.
    GET "/api/v1/journal" => ledger::public::journal, Anyone, page::<Entry>();

    /// Simulate the distribution of a PPLNS block found now.
    ///
    /// Without `amount_atomic`, the calculation uses the next reward and average fees of
    /// `/api/v1/network`, or 0 if the node lacks them.
    /// Hidden miners are omitted unless `miner` names one; `weights_total` includes them.
    GET "/api/v1/window/shares" => ledger::public::window_shares, Anyone, indexed::<BlockProof>();

    /// List a miner's journal entries (its statement), newest first.
    ///
    /// A page never ends between entries with the same log index, so it may be shorter than `limit`. It
    /// is longer only if a single log index has more entries than that.
    GET "/api/v1/miners/{address}/statement" => ledger::public::statement, Anyone,
        indexed::<Statement>();

    /// Download the latest 10,000 rows of a miner's statement as CSV.
    ///
    /// The columns from `mature`, the balance, to `sold` contain the changes to the miner's ledger
    /// accounts, in atomic units. The last columns give the block's height and hash, the time in UTC
    /// and the amounts in whole coins. If older rows exist, the `Link` header names the next file.
    GET "/api/v1/miners/{address}/statement.csv" => ledger::downloads::statement_csv, Anyone, csv();

    /// Download a miner's yearly statement as CSV.
    ///
    /// There is one row for each UTC day and kind of journal entry. The last columns contain the changes
    /// to the miner's ledger accounts; `mature` is the balance. Amounts are in atomic units.
    GET "/api/v1/miners/{address}/yearly.csv" => ledger::downloads::yearly_csv, Anyone, csv();

    /// Get the distribution of a block's reward, with the weights.
    ///
    /// For a maturing block, the calculation uses the expected reward unless `amount_atomic` is given.
    /// Hidden miners are omitted unless `miner` names one; `weights_total` includes them.
    GET "/api/v1/blocks/{hash}/proof" => ledger::public::block_proof, Anyone,
        indexed::<BlockProof>();

    /// List the bonuses of past periods, newest first.
    GET "/api/v1/bonuses" => incentives::public::bonuses, Anyone, page_back::<PastBonus>();

    /// Get the distribution of a bonus.
    ///
    /// Hidden miners are omitted. A page may therefore be short even if more
    /// results exist; continue with `next_after`.
    GET "/api/v1/bonuses/{day}" => incentives::public::bonus, Anyone, indexed::<BonusProof>();
}

endpoints! {
    fn events, state = ApiState, tag = "events";

    /// Subscribe to live updates as server-sent events.
    ///
    /// The first event is `hello`. `blocks` and `payouts` events report changes in log order. `index`
    /// and `change` together identify a change on every node, and the event ID is the log index up to
    /// which all changes have been sent. A client that reconnects with that ID, to this or any other
    /// node, receives the remaining changes without duplicates or gaps.
    ///
    /// `pool` (the body of `/api/v1/pool` without `active` and `node`), `nodes` and `miner` events
    /// carry the current state, and each supersedes the previous one. `reset` means that events were
    /// missed and the client must fetch all data again. `ping` is sent after 15 seconds without an
    /// event.
    ///
    /// Changes that move no funds, such as the signing of a payout, have no event of their own;
    /// `subjects` names the data to fetch again. Each topic sends at most one message per second,
    /// unless block and payout changes alternate within that second.
    /// The server closes a stream after one hour.
    GET "/api/v1/events" => events::public::events, Anyone,
        media("text/event-stream", "The event stream. Each event has JSON data: `Hello`, \
            `Reset`, `Ping`, `BlockChanges`, `PayoutChanges`, `At_Pool`, `Nodes`, \
            `MinerNews` or `ChangedSubjects`");
}
