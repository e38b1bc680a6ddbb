//! The table of admin endpoints. The routers of the admin socket and the panel, the panel's role
//! check and OpenAPI document, and the clients' constants in [`crate::paths`] all come from it.
//!
//! A row has a name, the request and response types, the path, the handler, the panel's
//! [access](super::access), and optionally `panel_only()` or `body_bytes_max(..)`. A read names
//! its role. A change names the [commands](raftpool_ledger::access::Path::name) that it sends, and
//! takes its role from their rows in the ledger; an unknown name does not compile.
//!
//! Handlers do not check permissions. The ledger authorizes every command again, but reads and
//! node-local actions, such as lifting an IP ban, rely on this table alone.

use std::sync::LazyLock;

use raftpool_ledger::access::role_for_paths;
use raftpool_ledger::command::Role::{Owner, Viewer};

use super::access::{
    AdminEndpoint, Permission, change, pause, query, read, read_unindexed, socket_change,
    socket_only,
};
use super::operator;
use super::operator::Operator;
use crate::accounts::admin_types::{
    CreateUserRequest, PasswordRequest, ResealRequest, ResealStep, RoleRequest, StandingFound,
    SuspendRequest, UserDetail, UserRequest, Users,
};
use crate::accounts::invitation_types::{InvitationCreated, Invitations, InviteRequest};
use crate::audit::types::ChangeByHand;
use crate::backups::CreatedBackup;
use crate::bans::types::{BanImposed, BanRequest, Bans, Blockers, LiftRequest};
use crate::blocks::stray_types::{
    AcknowledgeRequest, ConfirmRequest, DistributeRequest, Distribution, StrayBlocks, StrayPlan,
};
use crate::blocks::types::Block;
use crate::branding::types::{BrandingRequest, BrandingSettings};
use crate::cluster::drain::{DrainRequest, DrainStatus, UndrainRequest};
use crate::cluster::types::{ClusterStatus, MemberChangeResponse, MemberRequest, NodeInvitations};
use crate::coins::types::{ClosureRequest, CoinList};
use crate::finance::admin::{IncomePage, PoolFees, WithdrawRequest};
use crate::finance::funds::{ConfirmMoveRequest, MoveRequest, ReverseRequest};
use crate::finance::import::{ImportLookup, ImportRequest, ImportWallet, OpeningBalances};
use crate::finance::income_export::IncomeExport;
use crate::finance::undo::UndoPreview;
use crate::finance::wallet::{LeftBehind, MoveWalletRequest};
use crate::foundation::At;
use crate::foundation::admin::Changed;
use crate::foundation::dto::PageBack;
use crate::foundation::endpoint::Endpoint;
use crate::foundation::export::ExportPart;
use crate::foundation::paths::{Get, Post};
use crate::gateways::types::{
    DestinationConfirmation, GatewayRequest, GatewayStatus, RefundSettlement, SaleDecision,
    SaleRecord, SaleResolution, SalesExport, SalesPage,
};
use crate::health::PoolHealth;
use crate::health::admin::Runbook;
use crate::incentives::types::PayeeConfirmation;
use crate::ledger::account_types::AccountsAndReserve;
use crate::ledger::archive_types::{ArchiveStatus, Verified, VerifyProgress};
use crate::ledger::types::BlockProof;
use crate::miners::admin_types::{LargestMiners, MinerTerms, PreferencesRequest};
use crate::payouts::admin_types::{
    AbandonRequest, DecisionRequest, History, HoldRequest, Holds, PauseRequest, PayMinerRequest,
    ReleaseRequest, ResumeRequest, Simulation,
};
use crate::payouts::reconcile::{ReconcileRequest, Reconciliation};
use crate::payouts::types::PaymentProof;
use crate::pool::types::{Pool, PoolOverview};
use crate::price::types::{PriceRequest, PriceStatus};
use crate::search::types::{MinersFound, SearchResults};
use crate::settings::admin_types::{
    ReviewRequest, SettingsInForce, SettingsRequest, SettingsReview,
};
use crate::settings::types::incentives::{ForecastRequest, ForecastResponse};
use crate::status::types::Status;
use crate::tokens::types::{
    CreateTokenRequest, RequireTokenRequest, RevokeTokenRequest, TokenCreated, TokenRules, Tokens,
};
use crate::workers::admin_types::{MinerWorkers, PoolWorkers};
use crate::{
    accounts, audit, backups, bans, blocks, branding, cluster, coins, finance, gateways, health,
    incentives, ledger, miners, payouts, pool, price, search, settings, status, tokens, workers,
};

/// Declares a typed constant for each row, and a list of all rows.
macro_rules! endpoints {
    ($(
        $(#[$doc:meta])+
        $name:ident: $type:ty = $path:literal
            => $handler:path, $access:ident($($role:ident)? $($command:literal $(, $more:literal)*)?)
            $(, $option:ident($($value:path)?))?;
    )+) => {
        $($(#[$doc])+ pub const $name: $type = <$type>::new($path);)+

        pub(crate) static ENDPOINTS: LazyLock<Vec<AdminEndpoint>> = LazyLock::new(|| vec![$(
            Endpoint::new(<$type>::METHOD, $path, $handler, $access(
                &$name $(, $role)? $(, const { role_for_paths(&[$command $(, $more)*]) })?
            ))$(.$option($($value)?))?,
        )+]);
    };
}

endpoints! {
    /// Lists the pool's coins.
    COINS: Get<At<CoinList>> = "/admin/v1/coins"
        => coins::admin::coins, read(Viewer);
    /// The state of payouts, and the latest audit log entries.
    STATUS: Get<At<Status>> = "/admin/v1/status"
        => status::admin::status, read(Viewer);
    /// The audit log, newest first (`search`, `before`, `limit`).
    CHANGES: Get<At<PageBack<ChangeByHand>>> = "/admin/v1/changes"
        => audit::admin::changes, read(Viewer);
    /// One month of the audit log as CSV (`month`, `before`).
    EXPORT_CHANGES: Get<At<ExportPart>> = "/admin/v1/changes/export"
        => audit::admin::export, read(Viewer);
    /// Finds miners and accounts (`search`, `after`). An email address needs the Support role.
    SEARCH: Get<At<SearchResults>> = "/admin/v1/search"
        => search::search, read(Viewer), panel_only();
    /// The logged-in operator, and the changes that their role permits.
    OPERATOR: Get<Operator> = "/admin/v1/operator"
        => operator::operator, read_unindexed(Viewer), panel_only();
    /// The main figures of a coin.
    OVERVIEW: Get<At<PoolOverview>> = "/admin/v1/overview"
        => pool::admin::show, read(Viewer), panel_only();
    /// The same summary of a coin as in the public API.
    POOL: Get<At<Pool>> = "/admin/v1/pool"
        => pool::admin::summary, socket_only();
    /// The health findings and the status of the nodes.
    HEALTH: Get<At<PoolHealth>> = "/admin/v1/health"
        => health::admin::health, read(Viewer), panel_only();
    /// The runbook for a finding.
    RUNBOOK: Get<Runbook> = "/admin/v1/runbooks/{name}"
        => health::admin::runbook, read_unindexed(Viewer), panel_only();

    /// The current settings.
    SETTINGS: Get<At<SettingsInForce>> = "/admin/v1/settings"
        => settings::admin::show, read(Viewer);
    /// Replaces the settings.
    CHANGE_SETTINGS: Post<SettingsRequest, Changed> = "/admin/v1/settings"
        => settings::admin::change, change("ChangeSettings");
    /// Estimates the cost of proposed incentives. Repeat the request until it has a result.
    FORECAST: Post<ForecastRequest, At<ForecastResponse>> = "/admin/v1/settings/forecast"
        => incentives::forecast::forecast, query(Owner);
    /// Returns warnings about proposed settings.
    REVIEW_SETTINGS: Post<ReviewRequest, At<SettingsReview>> = "/admin/v1/settings/review"
        => settings::review::review, query(Owner);
    /// The pool's branding.
    BRANDING: Get<At<BrandingSettings>> = "/admin/v1/branding"
        => branding::admin::show, read(Viewer);
    /// Changes the branding.
    SET_BRANDING: Post<BrandingRequest, Changed> = "/admin/v1/branding"
        => branding::admin::change, change("SetBranding"),
            body_bytes_max(branding::admin::BODY_BYTES_MAX);
    /// The current price, and the latest one of each origin.
    PRICE: Get<At<PriceStatus>> = "/admin/v1/price"
        => price::admin::show, read(Viewer);
    /// Sets, accepts or clears a price.
    CHANGE_PRICE: Post<PriceRequest, Changed> = "/admin/v1/price"
        => price::admin::change, change("SetPrice manual");

    /// The ledger accounts, and the reserve's risk of depletion.
    ACCOUNTS: Get<At<AccountsAndReserve>> = "/admin/v1/accounts"
        => ledger::admin::accounts, read(Viewer);
    /// Moves funds between accounts.
    MOVE_FUNDS: Post<MoveRequest, Changed> = "/admin/v1/funds/move"
        => finance::funds::move_funds, change("MoveFunds");
    /// Reverses a move of funds.
    REVERSE_MOVE: Post<ReverseRequest, Changed> = "/admin/v1/funds/reverse"
        => finance::funds::reverse, change("ReverseMove");
    /// Ends the 48-hour wait of a change that another operator made in the panel.
    CONFIRM_MOVE: Post<ConfirmMoveRequest, Changed> = "/admin/v1/funds/confirm"
        => finance::funds::confirm, change("ConfirmMove");
    /// Previews what a reversal (`index`), a rejection (`sale_id`), a hold (`address`) or a debit
    /// (`address`, `amount_atomic`) would stop, and what has already left.
    UNDO_PREVIEW: Get<At<UndoPreview>> = "/admin/v1/undo/preview"
        => finance::undo::preview, read(Viewer);
    /// Closes or reopens the coin.
    CLOSE_COIN: Post<ClosureRequest, Changed> = "/admin/v1/closure"
        => coins::admin::change_closure, socket_change("CloseCoin");
    /// What a move would leave in the current wallet.
    LEFT_BEHIND: Get<At<LeftBehind>> = "/admin/v1/wallet/left-behind"
        => finance::wallet::left_behind, socket_only();
    /// Moves the coin to another wallet.
    MOVE_WALLET: Post<MoveWalletRequest, Changed> = "/admin/v1/wallet/move"
        => finance::wallet::move_wallet, socket_change("MoveWallet");
    /// The pool's available fees, and the fee recipients.
    POOL_FEES: Get<At<PoolFees>> = "/admin/v1/fees"
        => finance::admin::fees, read(Viewer);
    /// Credits available fees to an address.
    WITHDRAW_FEES: Post<WithdrawRequest, Changed> = "/admin/v1/fees/withdraw"
        => finance::admin::withdraw, change("WithdrawFees");
    /// The pool's income per day (`since_ms`, `from_index`).
    INCOME: Get<At<IncomePage>> = "/admin/v1/income"
        => finance::admin::income, read(Viewer);
    /// The pool's income per day as CSV (`first_day`, `last_day`, `from_day`).
    EXPORT_INCOME: Get<At<IncomeExport>> = "/admin/v1/income/export"
        => finance::income_export::export, read(Viewer);

    /// Verifies the ledger from the last checkpoint, or all of it and its archive (`full`).
    VERIFY: Get<At<Verified>> = "/admin/v1/ledger/verify"
        => ledger::verify::verify, socket_only();
    /// The progress of the latest verification.
    VERIFY_PROGRESS: Get<At<VerifyProgress>> = "/admin/v1/ledger/verify/progress"
        => ledger::verify::progress, socket_only();
    /// The archive's segments, and the state of their files on this node.
    ARCHIVE: Get<At<ArchiveStatus>> = "/admin/v1/ledger/archive"
        => ledger::verify::archive, socket_only();
    /// Streams the ledger, one [`ExportRow`](crate::ledger::export::ExportRow) per line (`account`,
    /// `miner`, `block`, `payout`, `since_ms`, `until_ms`).
    EXPORT: Get<()> = "/admin/v1/ledger/export"
        => ledger::admin::export_all, socket_only();

    /// Credits or reverses a batch of opening balances.
    IMPORT: Post<ImportRequest, Changed> = "/admin/v1/imports"
        => finance::import::import, socket_change("ImportBalances"),
            body_bytes_max(finance::import::BODY_BYTES_MAX);
    /// Returns the opening balances of some addresses.
    IMPORT_LOOKUP: Post<ImportLookup, OpeningBalances> = "/admin/v1/imports/lookup"
        => finance::import::lookup, socket_only(), body_bytes_max(finance::import::BODY_BYTES_MAX);
    /// The wallet's surplus and its past recipients.
    IMPORT_WALLET: Get<ImportWallet> = "/admin/v1/imports/wallet"
        => finance::import::wallet, socket_only();

    /// Lists payouts, newest first (`before`, `limit`, `payees`).
    PAYOUTS: Get<At<History>> = "/admin/v1/payouts"
        => payouts::admin::history, read(Viewer);
    /// One month's confirmed transfers as CSV (`month`, `before`).
    EXPORT_PAYOUTS: Get<At<ExportPart>> = "/admin/v1/payouts/export"
        => payouts::export::payouts, read(Viewer);
    /// The transaction key of a confirmed payout.
    PAYMENT_PROOF: Get<At<PaymentProof>> = "/admin/v1/payouts/{id}/proof"
        => payouts::admin::proof, socket_only();
    /// Simulates a payout run.
    SIMULATION: Get<At<Simulation>> = "/admin/v1/payouts/simulation"
        => payouts::admin::simulation, read(Viewer);
    /// Approves a payout for signing.
    APPROVE: Post<DecisionRequest, Changed> = "/admin/v1/payouts/approve"
        => payouts::admin::approve, change("ApprovePayout");
    /// Cancels a payout that awaits approval.
    REJECT: Post<DecisionRequest, Changed> = "/admin/v1/payouts/reject"
        => payouts::admin::reject, change("RejectPayout");
    /// Cancels an unsigned payout.
    RELEASE: Post<ReleaseRequest, Changed> = "/admin/v1/payouts/release"
        => payouts::admin::release, change("ReleasePayout");
    /// Abandons a signed payout.
    ABANDON: Post<AbandonRequest, Changed> = "/admin/v1/payouts/abandon"
        => payouts::admin::abandon, socket_change("AbandonPayout");
    /// Adds a pause of payouts.
    PAUSE: Post<PauseRequest, Changed> = "/admin/v1/payouts/pause"
        => payouts::admin::pause, pause("PausePayouts");
    /// Ends the named pause, or the author's own. Payouts resume when none remains.
    RESUME: Post<ResumeRequest, Changed> = "/admin/v1/payouts/resume"
        => payouts::admin::resume, change("PausePayouts resume");
    /// The differences between a restored ledger and the chain.
    RECONCILIATION: Get<At<Reconciliation>> = "/admin/v1/payouts/reconciliation"
        => payouts::reconcile::preview, socket_only();
    /// Records those differences.
    RECONCILE: Post<ReconcileRequest, Changed> = "/admin/v1/payouts/reconciliation"
        => payouts::reconcile::reconcile, socket_change("ReconcilePayouts", "RepairDifference");
    /// Lists the addresses whose payouts are on hold (`after`, `limit`).
    HOLDS: Get<At<Holds>> = "/admin/v1/holds"
        => payouts::admin::holds, read(Viewer);
    /// Adds a hold, or lifts the named one or the author's own.
    HOLD: Post<HoldRequest, Changed> = "/admin/v1/holds"
        => payouts::admin::hold, change("HoldAddress");
    /// Includes a miner's balance in the next payout, even if it is below the payout threshold.
    PAY_MINER: Post<PayMinerRequest, Changed> = "/admin/v1/miners/pay"
        => payouts::admin::pay_miner, change("RequestPayout");

    /// Lists sales, newest first (`address`, `before`, `limit`).
    SALES: Get<At<SalesPage>> = "/admin/v1/sales"
        => gateways::sales::list, read(Viewer);
    /// One month's payments and reversals as CSV (`month`, `before`).
    EXPORT_SALES: Get<At<SalesExport>> = "/admin/v1/sales/export"
        => gateways::sales_export::export, read(Viewer);
    /// Approves a sale.
    APPROVE_SALE: Post<SaleDecision, Changed> = "/admin/v1/sales/approve"
        => gateways::sales::approve, change("ApproveSale");
    /// Stops a sale that has not been sent, or its replacement, and ends its approval.
    REJECT_SALE: Post<SaleDecision, Changed> = "/admin/v1/sales/reject"
        => gateways::sales::reject, change("ResolveSale reject");
    /// Records the outcome that an operator found at the provider.
    RESOLVE_SALE: Post<SaleResolution, Changed> = "/admin/v1/sales/resolve"
        => gateways::sales::resolve, change("ResolveSale");
    /// Settles the refund of a paid sale.
    SETTLE_REFUND: Post<RefundSettlement, Changed> = "/admin/v1/sales/settle"
        => gateways::sales::settle, socket_change("SettleRefund");
    /// Records a payment that a restored ledger lacks.
    RECORD_SALE: Post<SaleRecord, Changed> = "/admin/v1/sales/record"
        => gateways::sales::record, socket_change("RecordSale");
    /// The state of the payment gateways, today's budget and the open sales.
    GATEWAYS: Get<At<GatewayStatus>> = "/admin/v1/gateways"
        => gateways::admin::status, read(Viewer);
    /// Pauses a gateway.
    PAUSE_GATEWAY: Post<GatewayRequest, Changed> = "/admin/v1/gateways/pause"
        => gateways::admin::pause, pause("PauseGateway");
    /// Resumes a gateway.
    RESUME_GATEWAY: Post<GatewayRequest, Changed> = "/admin/v1/gateways/resume"
        => gateways::admin::resume, change("PauseGateway resume");
    /// Lets on-chain payouts resume before a gateway is reconciled.
    WAIVE_RECONCILIATION: Post<GatewayRequest, Changed> = "/admin/v1/gateways/waive"
        => gateways::admin::waive, socket_change("WaiveReconciliation");
    /// Ends the waiting period of a miner's destination.
    CONFIRM_DESTINATION: Post<DestinationConfirmation, Changed> =
        "/admin/v1/gateways/confirm-destination"
        => gateways::admin::confirm, socket_change("ConfirmDestination");

    /// Finds miners by a part of their address (`search`, `after`, `limit`).
    MINERS: Get<At<MinersFound>> = "/admin/v1/miners"
        => search::listing::search, read(Viewer);
    /// The miners with the highest hashrate (`limit`).
    TOP_MINERS: Get<At<LargestMiners>> = "/admin/v1/miners/top"
        => miners::admin::largest, read(Viewer);
    /// Streams all miners, the largest first, one
    /// [`LargestMiner`](crate::miners::admin_types::LargestMiner) per line.
    RANKING: Get<()> = "/admin/v1/ranking"
        => miners::ranking::all, socket_only();
    /// Lists the pool's workers, with their connections on all nodes (`address`, `after`).
    WORKERS: Get<At<PoolWorkers>> = "/admin/v1/workers"
        => workers::admin::list_pool, socket_only();
    /// A miner's workers, with their connections on all nodes (`search`, `after`, `limit`).
    MINER_WORKERS: Get<At<MinerWorkers>> = "/admin/v1/miners/{address}/workers"
        => workers::admin::list, read(Viewer);
    /// A miner's payout terms.
    MINER_TERMS: Get<At<MinerTerms>> = "/admin/v1/miners/{address}"
        => miners::admin::miner, read(Viewer);
    /// Sets a miner's payout threshold and scheme.
    SET_PREFERENCES: Post<PreferencesRequest, Changed> = "/admin/v1/miners/preferences"
        => miners::admin::set_preferences, change("SetMinerPreferences");

    /// Lists bans (`after_miner`, `after_worker`).
    BANS: Get<At<Bans>> = "/admin/v1/bans"
        => bans::admin::list, read(Viewer);
    /// A miner's bans and rejections on all nodes (`address`), or all nodes' local bans.
    BLOCKERS: Get<At<Blockers>> = "/admin/v1/rejections"
        => bans::blockers::show, read(Viewer);
    /// Bans a worker, an address or a network on all nodes.
    BAN: Post<BanRequest, BanImposed> = "/admin/v1/bans"
        => bans::impose::ban, change("BanWorker", "ImposeBan");
    /// Lifts a ban.
    LIFT_BAN: Post<LiftRequest, Changed> = "/admin/v1/bans/lift"
        => bans::admin::lift, change("LiftBan", "LiftBroadBan");

    /// Lists the addresses that have tokens (`after`, `limit`).
    TOKEN_RULES: Get<At<TokenRules>> = "/admin/v1/tokens"
        => tokens::admin::rules, read(Viewer);
    /// Lists the tokens of an address.
    TOKENS: Get<At<Tokens>> = "/admin/v1/tokens/{address}"
        => tokens::admin::tokens, read(Viewer);
    /// Creates a token.
    MAKE_TOKEN: Post<CreateTokenRequest, TokenCreated> = "/admin/v1/tokens/make"
        => tokens::admin::create, change("CreateToken");
    /// Revokes a token.
    REVOKE_TOKEN: Post<RevokeTokenRequest, Changed> = "/admin/v1/tokens/revoke"
        => tokens::admin::revoke, change("RevokeToken");
    /// Sets whether an address requires a token.
    REQUIRE_TOKEN: Post<RequireTokenRequest, Changed> = "/admin/v1/tokens/require"
        => tokens::admin::require, change("RequireToken");

    /// Lists the found blocks with their finders, newest first (`before`, `limit`).
    BLOCKS: Get<At<PageBack<Block>>> = "/admin/v1/blocks"
        => blocks::admin::found, socket_only();
    /// Lists blocks that pay the pool but are not in the ledger.
    STRAY_BLOCKS: Get<At<StrayBlocks>> = "/admin/v1/blocks/stray"
        => blocks::admin::list, read(Viewer);
    /// Previews the distribution of all unacknowledged stray blocks (`scheme`).
    STRAY_PLAN: Get<At<StrayPlan>> = "/admin/v1/blocks/stray/plan"
        => blocks::stray_plan::preview, read(Viewer);
    /// Acknowledges a stray block.
    ACKNOWLEDGE_BLOCK: Post<AcknowledgeRequest, Changed> = "/admin/v1/blocks/acknowledge"
        => blocks::admin::acknowledge, change("AcknowledgeBlock");
    /// Previews the distribution of a stray block (`hash`, `scheme`, `miner`).
    DISTRIBUTION: Get<At<Distribution>> = "/admin/v1/blocks/distribution"
        => blocks::distribution::preview, read(Viewer);
    /// Distributes a stray block.
    DISTRIBUTE_BLOCK: Post<DistributeRequest, Changed> = "/admin/v1/blocks/distribution"
        => blocks::distribution::distribute, change("AdoptBlock");
    /// One recorded block.
    RECORDED_BLOCK: Get<At<Block>> = "/admin/v1/blocks/by-hash/{hash}"
        => blocks::admin::show, socket_only();
    /// Orphans a recorded block that cannot be settled.
    DISCARD_BLOCK: Post<AcknowledgeRequest, Changed> = "/admin/v1/blocks/discard"
        => blocks::admin::discard, socket_change("OrphanBlock");
    /// Settles a block whose fees no second daemon confirms.
    CONFIRM_BLOCK: Post<ConfirmRequest, Changed> = "/admin/v1/blocks/confirm"
        => blocks::admin::confirm, change("SettleBlock confirm");
    /// Simulates the credits for a PPLNS block found now (`amount_atomic`, `after`, `limit`).
    BLOCK_SIMULATION: Get<At<BlockProof>> = "/admin/v1/blocks/simulation"
        => ledger::admin::simulate_block, socket_only();

    /// Lists users (`search`: name prefix or address; `operators`, `pending`, `after`, `limit`).
    USERS: Get<At<Users>> = "/admin/v1/users"
        => accounts::admin::list, read(Viewer);
    /// One user.
    USER: Get<At<UserDetail>> = "/admin/v1/users/by-name/{name}"
        => accounts::admin::show, read(Viewer);
    /// What a command needs to tell whether it would change a user (`name`).
    STANDING: Get<At<StandingFound>> = "/admin/v1/users/standing"
        => accounts::admin::standing, socket_only();
    /// Creates a user, such as the first owner.
    CREATE_USER: Post<CreateUserRequest, Changed> = "/admin/v1/users/create"
        => accounts::admin::create, socket_change("CreateUser");
    /// Re-encrypts a batch of users' secrets with this node's current key.
    RESEAL: Post<ResealRequest, ResealStep> = "/admin/v1/users/reseal"
        => accounts::reseal::step, socket_change("Reseal");
    /// Sets a user's password.
    SET_PASSWORD: Post<PasswordRequest, Changed> = "/admin/v1/users/password"
        => accounts::admin::set_password, socket_change("ManageUser.SetPassword");
    /// Confirms a user's new commission address in place of a wallet signature.
    CONFIRM_PAYEE: Post<PayeeConfirmation, Changed> = "/admin/v1/users/confirm-payee"
        => accounts::admin::confirm_payee, socket_change("ManageUser.ConfirmPayee");
    /// Assigns or removes a user's role.
    SET_ROLE: Post<RoleRequest, Changed> = "/admin/v1/users/role"
        => accounts::admin::set_role, change("ManageUser.SetRole");
    /// Lists the open invitations of operators.
    INVITATIONS: Get<At<Invitations>> = "/admin/v1/invitations"
        => accounts::invitations::list, read(Viewer), panel_only();
    /// Creates an invitation.
    INVITE: Post<InviteRequest, InvitationCreated> = "/admin/v1/invitations/create"
        => accounts::invitations::create, change("ChangeInvitation"), panel_only();
    /// Revokes an invitation.
    REVOKE_INVITATION: Post<UserRequest, Changed> = "/admin/v1/invitations/revoke"
        => accounts::invitations::revoke, change("ChangeInvitation"), panel_only();
    /// Suspends or activates a user.
    SUSPEND_USER: Post<SuspendRequest, Changed> = "/admin/v1/users/suspend"
        => accounts::admin::suspend, change("ManageUser.Suspend", "ManageUser.Activate");
    /// Clears a user's failed login attempts.
    UNLOCK_USER: Post<UserRequest, Changed> = "/admin/v1/users/unlock"
        => accounts::admin::unlock, change("ManageUser.Unlock");
    /// Revokes a user's sessions, tokens and links.
    LOG_OUT_USER: Post<UserRequest, Changed> = "/admin/v1/users/log-out"
        => accounts::admin::log_out, change("ManageUser.EndCredentials");
    /// Removes a user's second factors.
    RESET_FACTORS: Post<UserRequest, Changed> = "/admin/v1/users/reset-factors"
        => accounts::admin::reset_factors, change("ManageUser.RemoveFactors");
    /// Deletes a user.
    DELETE_USER: Post<UserRequest, Changed> = "/admin/v1/users/delete"
        => accounts::admin::delete, change("ManageUser.Delete");

    /// The status of the cluster's members.
    CLUSTER: Get<ClusterStatus> = "/admin/v1/cluster"
        => cluster::admin::status, socket_only();
    /// The unused invitations for nodes.
    NODE_INVITATIONS: Get<At<NodeInvitations>> = "/admin/v1/node-invitations"
        => cluster::admin::invitations, socket_only();
    /// Changes the membership. `{change}` is the change's
    /// [name](crate::foundation::node::types::MemberChange::name).
    CHANGE_MEMBERS: Post<MemberRequest, MemberChangeResponse> = "/admin/v1/cluster/{change}"
        => cluster::admin::change, socket_only();
    /// This node's drain status.
    NODE: Get<DrainStatus> = "/admin/v1/node"
        => cluster::drain::status, socket_only();
    /// Takes this node out of service.
    DRAIN: Post<DrainRequest, DrainStatus> = "/admin/v1/node/drain"
        => cluster::drain::drain, socket_only();
    /// Returns this node to service.
    UNDRAIN: Post<UndrainRequest, DrainStatus> = "/admin/v1/node/undrain"
        => cluster::drain::undrain, socket_only();
    /// Creates a backup. The request body is ignored.
    BACK_UP: Post<(), CreatedBackup> = "/admin/v1/backups"
        => backups::admin::create, socket_only();
}

/// Returns the path and permission of each endpoint that some role may call.
pub(crate) fn permissions() -> impl Iterator<Item = (&'static str, &'static Permission)> {
    ENDPOINTS.iter().filter_map(|endpoint| Some((endpoint.path, endpoint.description.as_ref()?)))
}
