//! Endpoints about one address: its public data, and its owner's settings.

use crate::blocks::reward_types::Reward;
use crate::foundation::operation::{created, csv, indexed, json, no_content, page, page_back};
use crate::gateways::sale_types::MinerSale;
use crate::incentives::types::{DayCredit, MinerBonus, MinerIncentives, OwnReferral};
use crate::miners::rejection_types::Rejections;
use crate::miners::types::{Miner, MinerDetail, MinerEarnings, TopMiners};
use crate::owners::types::{OwnTokenCreated, OwnerChallenge, OwnerSettings, SessionOpened};
use crate::payouts::types::{MinerPayout, PaymentProof};
use crate::series::types::Series;
use crate::server::state::ApiState;
use crate::workers::types::{WorkerDetail, WorkerHealth};
use crate::{incentives, ledger, miners, owners, series};

const OWNER_BODY_BYTES_MAX: usize = 4_096;

endpoints! {
    fn miners, state = ApiState, tag = "miners";

    /// List miners, ordered by address.
    ///
    /// Hidden miners are omitted. A page may therefore be short even if more
    /// results exist; continue with `next_after`.
    GET "/api/v1/miners" => miners::public::miners, Anyone, page::<Miner>();

    /// List the top miners.
    ///
    /// The ranking is refreshed in the background after ten seconds, and
    /// reflects the log index in the response.
    GET "/api/v1/miners/top" => miners::public::top_miners, Anyone, indexed::<TopMiners>();

    /// Get a miner's balances, counters, payout terms and worker totals.
    GET "/api/v1/miners/{address}" => miners::public::miner, Anyone, indexed::<MinerDetail>();

    /// List a miner's workers, ordered by name.
    ///
    /// Retired workers are omitted. A name is retired after seven days without shares, or by its owner.
    GET "/api/v1/miners/{address}/workers" => miners::public::workers, Anyone,
        page::<WorkerHealth>();

    /// Get a worker's state, share counters, hashrates and sessions.
    ///
    /// Only the sessions currently open on the responding node are listed.
    GET "/api/v1/miners/{address}/workers/{worker}" => miners::public::worker, Anyone,
        indexed::<WorkerDetail>();

    /// List a miner's block rewards, newest first.
    ///
    /// Rewards are calculated from the weights frozen when each block was found, so every amount can be
    /// verified. A request scans at most 1,000 blocks. The page may therefore be short or empty even if
    /// more results exist; continue with `next_before`. PPS and FPPS work is not paid per block and
    /// appears in the statement.
    GET "/api/v1/miners/{address}/rewards" => miners::public::rewards, Anyone,
        page_back::<Reward>();

    /// Download a miner's rewards as CSV.
    ///
    /// There is one row for each block, among the latest 10,000, that paid the miner. If older blocks
    /// exist, the `Link` header names the next file. Amounts are in atomic units, and times are in
    /// milliseconds since the Unix epoch.
    GET "/api/v1/miners/{address}/rewards.csv" => ledger::downloads::rewards_csv, Anyone, csv();

    /// Download a miner's latest 10,000 payouts as CSV.
    ///
    /// If older payouts exist, the `Link` header names the next file. Amounts are in atomic units, and
    /// times are in milliseconds since the Unix epoch.
    GET "/api/v1/miners/{address}/payouts.csv" => ledger::downloads::payouts_csv, Anyone, csv();

    /// Download the payments that a miner received in one year as CSV, for a tax return.
    ///
    /// There is one row for each confirmed payout and each paid sale. Amounts are in whole coins, and
    /// times are in UTC. If the history continues, the `Link` header names the next file.
    GET "/api/v1/miners/{address}/tax.csv" => ledger::tax::tax_csv, Anyone, csv();

    /// List the responding node's rejections of a miner's workers that are not in the ledger.
    ///
    /// The data comes from this node's memory, so the response has no log index. Use it to troubleshoot
    /// a miner that the ledger does not know yet.
    GET "/api/v1/miners/{address}/refusals" => miners::public::refusals, Anyone,
        json::<Rejections>("Live data");

    /// List a miner's payouts, newest first.
    GET "/api/v1/miners/{address}/payouts" => miners::public::miner_payouts, Anyone,
        page_back::<MinerPayout>();

    /// List a miner's sales to the pool, newest first.
    ///
    /// These are its payments through PayPal or Stripe. Only its account can read their receipts.
    GET "/api/v1/miners/{address}/sales" => miners::public::miner_sales, Anyone,
        page_back::<MinerSale>();

    /// Get a miner's earnings in the last 24 hours and on each of the last 14 days.
    GET "/api/v1/miners/{address}/earnings" => miners::public::miner_earnings, Anyone,
        indexed::<MinerEarnings>();

    /// Get a time series of the work of a miner or one of its workers.
    GET "/api/v1/miners/{address}/series" => series::public::miner_series, Anyone,
        indexed::<Series>();

    /// Get a miner's effective fee and its progress towards the next tiers and the bonus.
    GET "/api/v1/miners/{address}/incentives" => incentives::public::miner_incentives, Anyone,
        indexed::<MinerIncentives>();

    /// List a miner's daily rebates and commissions, newest first.
    GET "/api/v1/miners/{address}/credits" => incentives::public::miner_credits, Anyone,
        page_back::<DayCredit>();

    /// List a miner's bonuses, newest first.
    ///
    /// A request scans at most 1,000 bonuses; continue with `next_before`.
    GET "/api/v1/miners/{address}/bonuses" => incentives::public::miner_bonuses, Anyone,
        page_back::<MinerBonus>();
}

endpoints! {
    fn owners, state = ApiState, tag = "owners", body_bytes_max = OWNER_BODY_BYTES_MAX;

    /// Create a challenge for the owner of an address to sign.
    ///
    /// Sign the text with the address's wallet by calling its `sign_data` RPC method with the text as a
    /// JSON string. The signed challenge can create one session, on any node, within ten minutes. The
    /// text names the site that it is for: never sign a challenge that names a different site.
    POST "/api/v1/miners/{address}/challenge" => owners::public::challenge, Anyone,
        indexed::<OwnerChallenge>();

    /// Create a session from a signed challenge.
    ///
    /// The session is valid on every node for 30 minutes. Send it as a bearer token.
    POST "/api/v1/miners/{address}/session" => owners::public::open_session, Anyone,
        created::<SessionOpened>("Session created");

    /// Revoke the current session.
    DELETE "/api/v1/miners/{address}/session" => owners::public::close_session, Owner,
        no_content("Session revoked");

    /// Revoke all sessions of the address.
    DELETE "/api/v1/miners/{address}/sessions" => owners::public::close_sessions, Owner,
        no_content("All sessions revoked");

    /// Revoke an account's ownership of the address.
    ///
    /// This requires a session created with a wallet signature. The account continues to track the
    /// address.
    DELETE "/api/v1/miners/{address}/account" => owners::public::evict_account, Owner,
        no_content("No account owns the address now");

    /// Get the settings of an address.
    GET "/api/v1/miners/{address}/settings" => owners::public::settings, Owner,
        indexed::<OwnerSettings>();

    /// Update the settings of an address.
    ///
    /// The fields in the request body are applied atomically.
    PATCH "/api/v1/miners/{address}/settings" => owners::public::change_settings, Owner,
        indexed::<OwnerSettings>().described("The updated settings");

    /// Request a payout of the balance, regardless of the minimum payout.
    ///
    /// An address can request one a week, and bears the network fee. `payout_request` in the settings
    /// gives the terms. Repeating an open request changes nothing.
    POST "/api/v1/miners/{address}/payout-request" => owners::public::request_payout, Owner,
        indexed::<OwnerSettings>().described("The updated settings");

    /// Set or remove a worker's label.
    PUT "/api/v1/miners/{address}/workers/{worker}/label" => owners::public::set_label, Owner,
        indexed::<OwnerSettings>().described("The updated settings");

    /// Retire a worker name.
    ///
    /// The worker leaves lists, counts and alerts until it mines again, and keeps its history.
    PUT "/api/v1/miners/{address}/workers/{worker}/retired" => owners::public::retire_worker, Owner,
        no_content("The worker is retired");

    /// Create a mining token.
    ///
    /// The token is returned only in this response.
    POST "/api/v1/miners/{address}/tokens" => owners::public::make_token, Owner,
        created::<OwnTokenCreated>("Token created");

    /// Revoke a mining token.
    DELETE "/api/v1/miners/{address}/tokens/{id}" => owners::public::revoke_token, Owner,
        no_content("Token revoked");

    /// Get the referral status of an address, its end date and the referrer's commission.
    GET "/api/v1/miners/{address}/referral" => owners::public::referral, Owner,
        indexed::<OwnReferral>();

    /// Apply a referral code to the address.
    ///
    /// A code can be applied only once. It costs the miner nothing, because the commission is paid from
    /// the pool's fee.
    PUT "/api/v1/miners/{address}/referral" => owners::public::bind_referral, Owner,
        indexed::<OwnReferral>().described("Referral code applied");

    /// Get the transaction key of a confirmed payout to the address.
    ///
    /// Only coins whose chain does not show recipients have such keys.
    GET "/api/v1/miners/{address}/payouts/{id}/proof" => owners::public::payout_proof, Owner,
        indexed::<PaymentProof>();

    /// Create a challenge that confirms the address's payment destination.
    ///
    /// The text names the destination: sign it only if that PayPal or Stripe account is yours. It can be
    /// used once, on any node, within ten minutes.
    POST "/api/v1/miners/{address}/destination/challenge"
        => owners::destinations::destination_challenge, Owner, indexed::<OwnerChallenge>();

    /// Confirm the address's payment destination with the wallet's signature.
    ///
    /// The destination takes effect once its waiting period is also over. Securing, resetting or
    /// suspending the owning account makes another signature necessary.
    PUT "/api/v1/miners/{address}/destination/signature"
        => owners::destinations::sign_destination, Owner,
        no_content("The destination is confirmed");

    /// Remove the address's payment destination.
    ///
    /// The address is paid on chain again, with immediate effect.
    DELETE "/api/v1/miners/{address}/destination"
        => owners::destinations::remove_destination, Owner,
        no_content("The address is paid on chain");
}
