//! Typed endpoints of the admin socket, and those of the public API that the pool's own programs
//! use.
//!
//! Each path is declared once, with its request and response types. The node and the command line
//! share these declarations, so they cannot disagree.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use crate::accounts::invitation_types::{InvitationCreated, Invitations, InviteRequest};
use crate::admin::types::{
    Changed, MoveRequest, MoveWalletRequest, PauseRequest, ReleaseRequest, ReverseRequest,
    SettingsInForce, SettingsRequest, Status, Verified,
};
use crate::audit::types::ChangeByHand;
use crate::backups::CreatedBackup;
use crate::bans::types::{BanImposed, BanRequest, Bans, LiftRequest};
use crate::blocks::stray_types::{
    AcknowledgeRequest, ConfirmRequest, DistributeRequest, Distribution, StrayBlocks,
};
use crate::blocks::types::Block;
use crate::branding::types::{BrandingRequest, BrandingSettings};
use crate::cluster::drain_types::{DrainRequest, DrainStatus, UndrainRequest};
use crate::cluster::types::{ClusterStatus, MemberChangeResponse, MemberRequest, Nodes};
use crate::coins::types::CoinList;
use crate::dto::PageBack;
use crate::finance::import_types::{ImportLookup, ImportRequest, ImportWallet, OpeningBalances};
use crate::finance::types::{IncomePage, PoolFees, ReviewRequest, SettingsReview, WithdrawRequest};
use crate::gateways::types::{
    DestinationConfirmation, GatewayRequest, GatewayStatus, RefundSettlement, SaleDecision,
    SaleRecord, SaleResolution, SalesExport, SalesPage,
};
use crate::http::reading::At;
use crate::incentives::types::PayeeConfirmation;
use crate::ledger::account_types::AccountsAndReserve;
use crate::ledger::archive_types::{ArchiveStatus, VerifyProgress};
use crate::ledger::types::BlockProof;
use crate::miners::admin_types::{LargestMiners, MinerWorkers};
use crate::miners::types::MinerDetail;
use crate::panel::types::{
    CreateUserRequest, MinersFound, Operator, PasswordRequest, PoolHealth, PoolOverview,
    ResealRequest, ResealStep, RoleRequest, Runbook, SuspendRequest, UserDetail, UserRequest,
    Users,
};
use crate::payouts::admin_types::{
    AbandonRequest, DecisionRequest, History, HoldRequest, Holds, MinerTerms, PreferencesRequest,
    Simulation,
};
use crate::payouts::reconcile_types::{ReconcileRequest, Reconciliation};
use crate::payouts::types::{PaymentProof, PayoutSummary};
use crate::pool::types::PoolAndNode;
use crate::price::types::{PriceRequest, PriceStatus};
use crate::settings::types::incentives::{ForecastAnswer, ForecastRequest};
use crate::tokens::types::{
    MakeTokenRequest, RequireTokenRequest, RevokeTokenRequest, TokenMade, TokenRules, Tokens,
};

/// The roots after which a coin's prefix is inserted.
pub(crate) const API_ROOTS: [&str; 2] = ["/api/v1", "/admin/v1"];
/// The segment that precedes a coin's name in a path.
pub(crate) const COIN_PREFIX: &str = "/coins/";

/// Returns the path of an endpoint or page for the named coin. Single-coin releases do not serve
/// such paths, even for the default coin.
pub fn for_coin(path: &str, coin_name: &str) -> String {
    let root = API_ROOTS.into_iter().find(|root| path.starts_with(*root));
    let (root, rest) = path.split_at(root.map_or(0, str::len));
    format!("{root}{COIN_PREFIX}{coin_name}{rest}")
}

/// A GET endpoint with response type `T`.
pub struct Get<T> {
    path: Cow<'static, str>,
    parameters: Vec<(&'static str, String)>,
    response: PhantomData<fn() -> T>,
}

/// A POST endpoint with request body `B` and response type `T`.
pub struct Post<B, T> {
    path: Cow<'static, str>,
    types: PhantomData<fn(B) -> T>,
}

impl<T> Get<T> {
    const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), parameters: Vec::new(), response: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Returns the query parameters.
    pub fn parameters(&self) -> &[(&'static str, String)] {
        &self.parameters
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }

    /// Adds a query parameter.
    pub fn with(mut self, name: &'static str, value: impl fmt::Display) -> Self {
        self.parameters.push((name, value.to_string()));
        self
    }
}

impl<B, T> Post<B, T> {
    const fn new(path: &'static str) -> Self {
        Self { path: Cow::Borrowed(path), types: PhantomData }
    }

    pub fn path(&self) -> &str {
        &self.path
    }

    /// Replaces the path's `{placeholder}`.
    pub fn with_segment(self, segment: &str) -> Self {
        Self { path: fill_placeholder(&self.path, segment).into(), ..self }
    }
}

fn fill_placeholder(path: &str, segment: &str) -> String {
    let parts = path.split_once('{');
    let parts = parts.and_then(|(before, rest)| Some((before, rest.split_once('}')?.1)));
    let (before, after) = parts.unwrap_or((path, ""));
    format!("{before}{segment}{after}")
}

/// Declares endpoints with their request and response types.
macro_rules! paths {
    ($($(#[doc = $doc:literal])+ $name:ident: $kind:ident<$($type:ty),+> = $path:literal;)+) => {
        $($(#[doc = $doc])+ pub const $name: $kind<$($type),+> = $kind::new($path);)+
    };
}

paths! {
    /// The coins of the pool.
    COINS: Get<At<CoinList>> = "/admin/v1/coins";
    /// Payouts, what stands in their way, and the newest changes by hand.
    STATUS: Get<At<Status>> = "/admin/v1/status";
    /// Everything that was changed by hand, newest first (`search`, `before`, `limit`).
    CHANGES: Get<At<PageBack<ChangeByHand>>> = "/admin/v1/changes";
    /// The settings in force.
    SETTINGS: Get<At<SettingsInForce>> = "/admin/v1/settings";
    /// Changes them.
    CHANGE_SETTINGS: Post<SettingsRequest, Changed> = "/admin/v1/settings";
    /// The pool's branding.
    BRANDING: Get<At<BrandingSettings>> = "/admin/v1/branding";
    /// Changes it.
    SET_BRANDING: Post<BrandingRequest, Changed> = "/admin/v1/branding";
    /// What the incentives of some settings would have cost; changes nothing, and is asked until it tells.
    FORECAST: Post<ForecastRequest, At<ForecastAnswer>> = "/admin/v1/settings/forecast";
    /// Warnings about proposed settings; changes nothing.
    REVIEW_SETTINGS: Post<ReviewRequest, At<SettingsReview>> = "/admin/v1/settings/review";
    /// Every account, and how safe the reserve is.
    ACCOUNTS: Get<At<AccountsAndReserve>> = "/admin/v1/accounts";
    /// Moves money between accounts.
    MOVE_FUNDS: Post<MoveRequest, Changed> = "/admin/v1/funds/move";
    /// Reverses such a move.
    REVERSE_MOVE: Post<ReverseRequest, Changed> = "/admin/v1/funds/reverse";
    /// Moves the coin to another wallet.
    MOVE_WALLET: Post<MoveWalletRequest, Changed> = "/admin/v1/wallet/move";
    /// The pool's available fees, and the fee recipients.
    POOL_FEES: Get<At<PoolFees>> = "/admin/v1/fees";
    /// Credits available fees to an address.
    WITHDRAW_FEES: Post<WithdrawRequest, Changed> = "/admin/v1/fees/withdraw";
    /// The pool's income per day (`since_ms`, `from_index`).
    INCOME: Get<At<IncomePage>> = "/admin/v1/income";
    /// Verifies the ledger from the last checkpoint, or all of it and its archive (`full`).
    VERIFY: Get<At<Verified>> = "/admin/v1/ledger/verify";
    /// The progress of the latest verification.
    VERIFY_PROGRESS: Get<At<VerifyProgress>> = "/admin/v1/ledger/verify/progress";
    /// The archive's segments, and the state of their files on this node.
    ARCHIVE: Get<At<ArchiveStatus>> = "/admin/v1/ledger/archive";
    /// The books as lines, each an [`ExportRow`](crate::ledger::export::ExportRow) (`account`, `miner`,
    /// `block`, `payout`, `since_ms`, `until_ms`).
    EXPORT: Get<()> = "/admin/v1/ledger/export";

    /// Credits a batch of opening balances, or takes them back.
    IMPORT: Post<ImportRequest, Changed> = "/admin/v1/imports";
    /// The opening balances that some addresses have.
    IMPORT_LOOKUP: Post<ImportLookup, OpeningBalances> = "/admin/v1/imports/lookup";
    /// What the wallet holds for an import, and whom it paid before.
    IMPORT_WALLET: Get<ImportWallet> = "/admin/v1/imports/wallet";

    /// Payouts, newest first (`before`, `limit`, `payees`).
    PAYOUTS: Get<At<History>> = "/admin/v1/payouts";
    /// The transaction key of a confirmed payout.
    PAYMENT_PROOF: Get<At<PaymentProof>> = "/admin/v1/payouts/{id}/proof";
    /// What a payout run would do now.
    SIMULATION: Get<At<Simulation>> = "/admin/v1/payouts/simulation";
    /// Pauses payouts.
    PAUSE: Post<PauseRequest, Changed> = "/admin/v1/payouts/pause";
    /// Ends the pause.
    RESUME: Post<PauseRequest, Changed> = "/admin/v1/payouts/resume";
    /// Undoes a payout that is not signed.
    RELEASE: Post<ReleaseRequest, Changed> = "/admin/v1/payouts/release";
    /// Lets a payout be signed.
    APPROVE: Post<DecisionRequest, Changed> = "/admin/v1/payouts/approve";
    /// Undoes a payout that waits for an approval.
    REJECT: Post<DecisionRequest, Changed> = "/admin/v1/payouts/reject";
    /// Gives a signed payout up.
    ABANDON: Post<AbandonRequest, Changed> = "/admin/v1/payouts/abandon";
    /// What stands between restored books and the chain.
    RECONCILIATION: Get<At<Reconciliation>> = "/admin/v1/payouts/reconciliation";
    /// Books it.
    RECONCILE: Post<ReconcileRequest, Changed> = "/admin/v1/payouts/reconciliation";

    /// Addresses that are not paid (`after`, `limit`).
    HOLDS: Get<At<Holds>> = "/admin/v1/holds";
    /// Holds an address, or lets it be paid again.
    HOLD: Post<HoldRequest, Changed> = "/admin/v1/holds";
    /// Miners by a part of their address (`search`, `after`, `limit`).
    MINERS: Get<At<MinersFound>> = "/admin/v1/miners";
    /// The miners with the highest hashrate (`limit`).
    TOP_MINERS: Get<At<LargestMiners>> = "/admin/v1/miners/top";
    /// A miner's workers, with their connections on all nodes (`after`, `limit`).
    MINER_WORKERS: Get<At<MinerWorkers>> = "/admin/v1/miners/{address}/workers";
    /// What one miner is paid by.
    MINER_TERMS: Get<At<MinerTerms>> = "/admin/v1/miners/{address}";
    /// Sets what a miner wants of its own.
    SET_PREFERENCES: Post<PreferencesRequest, Changed> = "/admin/v1/miners/preferences";

    /// The addresses that have tokens (`after`, `limit`).
    TOKEN_RULES: Get<At<TokenRules>> = "/admin/v1/tokens";
    /// The tokens of one address.
    TOKENS: Get<At<Tokens>> = "/admin/v1/tokens/{address}";
    /// Makes a token.
    MAKE_TOKEN: Post<MakeTokenRequest, TokenMade> = "/admin/v1/tokens/make";
    /// Ends a token.
    REVOKE_TOKEN: Post<RevokeTokenRequest, Changed> = "/admin/v1/tokens/revoke";
    /// Has an address require a token, or not any more.
    REQUIRE_TOKEN: Post<RequireTokenRequest, Changed> = "/admin/v1/tokens/require";

    /// Who is refused (`after_miner`, `after_worker`).
    BANS: Get<At<Bans>> = "/admin/v1/bans";
    /// Bans a worker, an address or a network on all nodes.
    BAN: Post<BanRequest, BanImposed> = "/admin/v1/bans";
    /// Lets somebody in again.
    LIFT_BAN: Post<LiftRequest, Changed> = "/admin/v1/bans/lift";

    /// People's accounts (`search`: the start of a name, or an address; `operators`, `pending`, `after`,
    /// `limit`).
    USERS: Get<At<Users>> = "/admin/v1/users";
    /// One of them.
    USER: Get<At<UserDetail>> = "/admin/v1/users/by-name/{name}";
    /// Makes one, such as the first owner's.
    CREATE_USER: Post<CreateUserRequest, Changed> = "/admin/v1/users/create";
    /// Moves some accounts to the key that seals on this node.
    RESEAL: Post<ResealRequest, ResealStep> = "/admin/v1/users/reseal";
    /// Gives it another password.
    SET_PASSWORD: Post<PasswordRequest, Changed> = "/admin/v1/users/password";
    /// Confirms its new commission address in place of a wallet's signature.
    CONFIRM_PAYEE: Post<PayeeConfirmation, Changed> = "/admin/v1/users/confirm-payee";
    /// Gives it a role, or takes it away.
    SET_ROLE: Post<RoleRequest, Changed> = "/admin/v1/users/role";
    /// Suspends it, or lets it log in.
    SUSPEND_USER: Post<SuspendRequest, Changed> = "/admin/v1/users/suspend";
    /// Takes its second factors away.
    RESET_FACTORS: Post<UserRequest, Changed> = "/admin/v1/users/reset-factors";
    /// Forgets its wrong passwords and codes.
    UNLOCK_USER: Post<UserRequest, Changed> = "/admin/v1/users/unlock";
    /// Ends its sessions, tokens and links.
    LOG_OUT_USER: Post<UserRequest, Changed> = "/admin/v1/users/log-out";
    /// Deletes it.
    DELETE_USER: Post<UserRequest, Changed> = "/admin/v1/users/delete";

    /// The current price, and the latest one of each origin.
    PRICE: Get<At<PriceStatus>> = "/admin/v1/price";
    /// Sets, accepts or clears a price.
    CHANGE_PRICE: Post<PriceRequest, Changed> = "/admin/v1/price";

    /// The state of the payment gateways, today's budget and the open sales.
    GATEWAYS: Get<At<GatewayStatus>> = "/admin/v1/gateways";
    /// Pauses a gateway.
    PAUSE_GATEWAY: Post<GatewayRequest, Changed> = "/admin/v1/gateways/pause";
    /// Resumes it.
    RESUME_GATEWAY: Post<GatewayRequest, Changed> = "/admin/v1/gateways/resume";
    /// Lets on-chain payouts resume before it is reconciled.
    WAIVE_RECONCILIATION: Post<GatewayRequest, Changed> = "/admin/v1/gateways/waive";
    /// Ends the waiting period of a miner's destination.
    CONFIRM_DESTINATION: Post<DestinationConfirmation, Changed> = "/admin/v1/gateways/confirm-destination";
    /// Sales, newest first (`address`, `before`, `limit`).
    SALES: Get<At<SalesPage>> = "/admin/v1/sales";
    /// One month's payments and reversals as CSV (`month`, `before`).
    EXPORT_SALES: Get<At<SalesExport>> = "/admin/v1/sales/export";
    /// Approves a sale.
    APPROVE_SALE: Post<SaleDecision, Changed> = "/admin/v1/sales/approve";
    /// Returns the coins of a sale that has not been sent.
    REJECT_SALE: Post<SaleDecision, Changed> = "/admin/v1/sales/reject";
    /// Records the outcome that an operator found at the provider.
    RESOLVE_SALE: Post<SaleResolution, Changed> = "/admin/v1/sales/resolve";
    /// Settles the money of a paid sale that has come back.
    SETTLE_REFUND: Post<RefundSettlement, Changed> = "/admin/v1/sales/settle";
    /// Records a payment that a restored ledger lacks.
    RECORD_SALE: Post<SaleRecord, Changed> = "/admin/v1/sales/record";

    /// Blocks that pay the pool and are not in its books.
    STRAY_BLOCKS: Get<At<StrayBlocks>> = "/admin/v1/blocks/stray";
    /// Says that somebody has looked at one.
    ACKNOWLEDGE_BLOCK: Post<AcknowledgeRequest, Changed> = "/admin/v1/blocks/acknowledge";
    /// How one would be distributed (`hash`, `scheme`, `miner`).
    DISTRIBUTION: Get<At<Distribution>> = "/admin/v1/blocks/distribution";
    /// Distributes it.
    DISTRIBUTE_BLOCK: Post<DistributeRequest, Changed> = "/admin/v1/blocks/distribution";
    /// Orphans a recorded block that cannot be settled.
    DISCARD_BLOCK: Post<AcknowledgeRequest, Changed> = "/admin/v1/blocks/discard";
    /// Settles a block whose fees nobody else confirms.
    CONFIRM_BLOCK: Post<ConfirmRequest, Changed> = "/admin/v1/blocks/confirm";
    /// What a PPLNS block would pay if it were found now (`amount_atomic`, `after`, `limit`).
    BLOCK_SIMULATION: Get<At<BlockProof>> = "/admin/v1/blocks/simulation";

    /// The members of the cluster.
    CLUSTER: Get<ClusterStatus> = "/admin/v1/cluster";
    /// Changes who they are; the part in braces is the [name](crate::cluster::types::MemberChange::name)
    /// of the change.
    CHANGE_MEMBERS: Post<MemberRequest, MemberChangeResponse> = "/admin/v1/cluster/{change}";
    /// How far the node is in letting go of its work.
    NODE: Get<DrainStatus> = "/admin/v1/node";
    /// Has it let go of its work.
    DRAIN: Post<DrainRequest, DrainStatus> = "/admin/v1/node/drain";
    /// Has it take up its work again.
    UNDRAIN: Post<UndrainRequest, DrainStatus> = "/admin/v1/node/undrain";
    /// Makes a backup; what is sent does not matter.
    BACK_UP: Post<(), CreatedBackup> = "/admin/v1/backups";
}

// Endpoints that only the panel serves.
paths! {
    /// Who is logged in, and what the role allows.
    OPERATOR: Get<Operator> = "/admin/v1/operator";
    /// The main figures of a coin.
    OVERVIEW: Get<At<PoolOverview>> = "/admin/v1/overview";
    /// What somebody should look at, and the nodes.
    HEALTH: Get<At<PoolHealth>> = "/admin/v1/health";
    /// What to do about a finding.
    RUNBOOK: Get<Runbook> = "/admin/v1/runbooks/{name}";
    /// The open invitations of operators.
    INVITATIONS: Get<At<Invitations>> = "/admin/v1/invitations";
    /// Creates one.
    INVITE: Post<InviteRequest, InvitationCreated> = "/admin/v1/invitations/create";
    /// Revokes one.
    REVOKE_INVITATION: Post<UserRequest, Changed> = "/admin/v1/invitations/revoke";
}

/// The public endpoints that the pool's own programs use. The OpenAPI document lists all of them.
pub mod public {
    use super::{
        At, Block, CoinList, Get, MinerDetail, Nodes, PageBack, PayoutSummary, PoolAndNode,
    };

    paths! {
        /// The coins of the pool.
        COINS: Get<At<CoinList>> = "/api/v1/coins";
        /// The pool, and the node that answers.
        POOL: Get<At<PoolAndNode>> = "/api/v1/pool";
        /// The nodes.
        NODES: Get<Nodes> = "/api/v1/nodes";
        /// Found blocks, newest first.
        BLOCKS: Get<At<PageBack<Block>>> = "/api/v1/blocks";
        /// Payouts, newest first.
        PAYOUTS: Get<At<PageBack<PayoutSummary>>> = "/api/v1/payouts";
        /// One miner.
        MINER: Get<At<MinerDetail>> = "/api/v1/miners/{address}";
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn filling_placeholder_keeps_query_parameters() {
        let tokens = TOKENS.with("min_index", 7).with_segment("xel:abc");
        assert_eq!(tokens.path(), "/admin/v1/tokens/xel:abc");
        assert_eq!(tokens.parameters(), [("min_index", "7".to_owned())]);
        assert_eq!(CHANGE_MEMBERS.with_segment("add").path(), "/admin/v1/cluster/add");
    }

    #[test]
    fn coin_prefix_follows_api_root_and_precedes_page() {
        assert_eq!(for_coin(STATUS.path(), "a"), "/admin/v1/coins/a/status");
        assert_eq!(for_coin("/api/v1/pool", "a"), "/api/v1/coins/a/pool");
        assert_eq!(for_coin("/miner/x", "a"), "/coins/a/miner/x");
    }
}
