//! The command table: each command's name, required command version and handler.

use crate::accounts::{funds, opening, pool_fees, reversal};
use crate::coin::CoinId;
use crate::command::Settings;
use crate::command::command::Body;
use crate::command::manage_user::Action;
use crate::draft::Draft;
use crate::error::CommandError;
use crate::version::supported::COMMAND_VERSION;
use crate::{
    Outcome, Rejection, UserRejection, archive, bans, blocks, incentives, key, miner_settings,
    network, notifications, operators, owners, payouts, price, restore, rewind, sales, settings,
    shares, strays, sweep, tokens, users, version,
};

/// Generates the lookup and dispatch functions from the command table.
///
/// A row consists of the command's message, its reason field in parentheses if it has one, its
/// name, its required version and its handler. A row may also require later versions conditionally,
/// because an older release would drop a field that it does not know.
macro_rules! commands {
    (($draft:ident, $settings:ident, $command:ident) $(
        $kind:ident $(($reason:ident))? $name:literal
        $version:literal $(, $later:literal if $is_set:expr)* => $apply:expr;
    )*) => {
        /// The names of all commands.
        pub const COMMAND_NAMES: &[&str] = &[$($name,)*];

        /// Returns the name of a command for logs and messages.
        pub fn command_name(body: &Body) -> &'static str {
            match body {
                $(Body::$kind(_) => $name,)*
            }
        }

        #[allow(unused_variables)]
        fn own_version(body: &Body) -> u32 {
            match body {
                $(Body::$kind($command) => {
                    newest(&[$version $(, if $is_set { $later } else { 0 })*])
                })*
            }
        }

        /// Returns the command's reason, if it has such a field.
        fn own_reason(body: &Body) -> Option<&String> {
            match body {
                $(Body::$kind(_command) => first!($(&_command.$reason)?),)*
            }
        }

        fn own_reason_mut(body: &mut Body) -> Option<&mut String> {
            match body {
                $(Body::$kind(_command) => first!($(&mut _command.$reason)?),)*
            }
        }

        fn apply(
            $draft: &mut Draft<'_>,
            $settings: &Settings,
            body: &Body,
        ) -> Result<Outcome, CommandError> {
            match body {
                $(Body::$kind($command) => $apply,)*
            }
        }

        const NEWEST: u32 = newest(&[$($version, $($later,)*)*]);
    };
}

macro_rules! first {
    () => {
        None
    };
    ($reason:expr) => {
        Some($reason)
    };
}

commands! { (draft, settings, command)
    ChangeSettings(reason) "change_settings" 1,
        3 if command.settings.as_ref().is_some_and(settings::needs_version_3),
        5 if command.replaces.is_some(),
        6 if command.settings.as_ref().is_some_and(|it| it.operator_second_factor != 0),
        8 if command.settings.as_ref().is_some_and(|it| !it.fee_recipients_bps.is_empty()),
        10 if command.settings.as_ref().is_some_and(archive::is_configured),
        11 if command.settings.as_ref().is_some_and(sales::settings::is_configured) =>
        settings::change::apply(draft, command);
    // This command raises the version, so its proposer checks with every member instead.
    FinalizeVersion(reason) "finalize_version" 2 => version::finalize::apply(draft, command);
    RecordRestore(reason) "begin_anew" 3 => restore::begin(draft, command);
    RewindTime(reason) "rewind_time" 5 => rewind::rewind(draft, command);
    AddCoin(reason) "add_coin" 9, 10 if command.settings.as_deref().is_some_and(archive::is_configured),
        11 if command.settings.as_deref().is_some_and(sales::settings::is_configured),
        12 if crate::coin::registry::sets_default(command) =>
        crate::coin::registry::add(draft, command);
    MoveWallet(reason) "move_wallet" 12 => crate::wallet_move::apply(draft, settings, command);
    InviteNode(reason) "invite_node" 12 => crate::node_invitations::invite(draft, command);
    RedeemNodeInvitation "redeem_node_invitation" 12 =>
        crate::node_invitations::redeem(draft, command);
    CancelNodeInvitation(reason) "cancel_node_invitation" 13 =>
        crate::node_invitations::cancel(draft, command);
    SetBranding(reason) "set_branding" 8, 12 if command.headline_coin != 0 =>
        crate::branding::set(draft, command);

    CreditShares "credit_shares" 1, 8 if command.shares.iter().any(shares::has_referral_code),
        13 if command.shares.iter().any(|it| it.rates.is_some()) =>
        shares::credit(draft, settings, command);
    RecordBlock "record_block" 1, 8 if command.share.iter().any(shares::has_referral_code),
        13 if command.share.iter().any(|it| it.rates.is_some()) =>
        blocks::record(draft, settings, command);
    // An older release would not record who confirmed a block, or why.
    SettleBlock(reason) "settle_block" 1, 3 if !command.reason.is_empty() =>
        blocks::settle(draft, settings, command);
    DistributeBlock "distribute_block" 1 => blocks::distribute(draft, settings, command);
    DistributeBlocks "distribute_blocks" 13 => blocks::distribute_several(draft, settings, command);
    OrphanBlock(reason) "orphan_block" 1, 4 if command.is_manual => blocks::orphan(draft, command);
    ReopenBlock(reason) "reopen_block" 1 => blocks::reopen(draft, command);
    ReportBlock "report_block" 1 => strays::report(draft, command);
    AcknowledgeBlock(reason) "acknowledge_block" 1 => strays::acknowledge(draft, command);
    AdoptBlock(reason) "adopt_block" 4 => strays::adoption::adopt(draft, settings, command);
    PublishNetworkSample "publish_network_sample" 1 => network::publish(draft, command);
    SetPrice(reason) "set_price" 8 => price::set(draft, command);

    ReservePayout "reserve_payout" 1, 9 if payouts::inputs::needs_version_9(command) =>
        payouts::reserve_payout(draft, settings, command);
    ApprovePayout(reason) "approve_payout" 1 => payouts::approve(draft, command);
    RejectPayout(reason) "reject_payout" 1 => payouts::reject(draft, command);
    SignPayout "sign_payout" 1, 9 if !command.coin_data.is_empty() => payouts::sign(draft, command);
    ConfirmPayout "confirm_payout" 1 => payouts::confirm(draft, command);
    ReleasePayout(reason) "release_payout" 1, 6 if command.is_manual =>
        payouts::release(draft, command);
    AbandonPayout(reason) "abandon_payout" 1 => payouts::abandon(draft, command);
    // An older release would let payouts resume without a reconciliation.
    PausePayouts(reason) "pause_payouts" 1, 2 if command.until_reconciled =>
        payouts::pause(draft, command);
    ReconcilePayouts(reason) "reconcile_payouts" 2,
        9 if command.spend.as_ref().is_some_and(payouts::inputs::spend_needs_version_9),
        13 if command.spend.as_ref().is_some_and(|it| it.is_written_off && it.inputs.is_empty()) =>
        payouts::reconcile(draft, settings, command);
    ReportDifferences "report_differences" 13 => crate::differences::report(draft, command);
    RepairDifference(reason) "repair_difference" 13 =>
        crate::differences::repair(draft, settings, command);
    RecordWalletHistory "record_wallet_history" 12, 13 if command.rescanned_topoheight > 0 =>
        payouts::wallet_history::record(draft, settings, command);
    MoveFunds(reason) "move_funds" 1, 3 if funds::involves_bonus_pool(command),
        4 if funds::is_correction(command), 11 if funds::moves_bought_coins(command) =>
        funds::move_funds(draft, settings, command);
    ReverseMove(reason) "reverse_move" 4 => reversal::reverse(draft, command);
    PayFeeRecipients "pay_fee_recipients" 8 => pool_fees::pay_recipients(draft, settings, command);
    WithdrawFees(reason) "withdraw_fees" 8 => pool_fees::withdraw(draft, settings, command);
    ImportBalances(reason) "import_balances" 7 => opening::import(draft, settings, command);
    CreditMiners "credit_miners" 3 => incentives::run::step(require_v3(draft)?, settings, command);
    SignPayee "sign_payee" 12 => incentives::consent::sign(draft, command);

    SealSegment "seal_segment" 10 => archive::segments::seal(draft, command);
    StoreSegment "store_segment" 10 => archive::segments::store(draft, command);
    PruneSegment "prune_segment" 10 => archive::prune::step(draft, command);
    DiscardSegment "discard_segment" 10 => archive::segments::discard(draft, command);

    ReserveSale "reserve_sale" 11 => sales::reservation::reserve(draft, settings, command);
    ApproveSale(reason) "approve_sale" 11 => sales::reservation::approve(draft, command);
    AttemptSale "attempt_sale" 11 => sales::progress::attempt(draft, command);
    RecordSaleResult(reason) "note_sale" 11, 12 if sales::progress::needs_version_12(command) =>
        sales::progress::record_result(draft, command);
    SettleRefund(reason) "settle_refund" 12 => sales::refund::settle(draft, settings, command);
    ResolveSale(reason) "resolve_sale" 11 => sales::progress::resolve(draft, command);
    RecordSale(reason) "record_sale" 11 => sales::restore::record(draft, command);
    PauseGateway(reason) "pause_gateway" 11 => sales::gateway::pause(draft, command);
    ReconcileGateway "reconcile_gateway" 11 => sales::gateway::reconcile(draft, command);
    WaiveReconciliation(reason) "waive_reconciliation" 11 => sales::gateway::waive(draft, command);
    ConfirmDestination(reason) "confirm_destination" 11 => sales::destination::confirm(draft, command);
    SignDestination "sign_destination" 12 => sales::destination::sign(draft, command);

    HoldAddress(reason) "hold_address" 1 => miner_settings::hold(draft, command);
    RequestPayout(reason) "request_payout" 13 => payouts::request::create(draft, command);
    SetMinerPreferences(reason) "set_miner_preferences" 1 =>
        miner_settings::prefer(draft, settings, command);
    OpenOwnerSession "open_owner_session" 1 => owners::open(draft, command);
    CloseOwnerSession "close_owner_session" 1 => owners::close(draft, command);
    ChangeByOwner "change_by_owner" 1, 3 if !command.referral_code.is_empty(),
        6 if command.evicts_account, 12 if command.removes_destination,
        13 if command.retired_worker.is_some() =>
        owners::change::apply(draft, settings, command);
    CreateToken(reason) "make_token" 1 => tokens::create(draft, command);
    RevokeToken(reason) "revoke_token" 1 => tokens::revoke(draft, command);
    RequireToken(reason) "require_token" 1 => tokens::require(draft, command);
    BanWorker(reason) "ban_worker" 1 => bans::ban(draft, command);
    LiftBan(reason) "lift_ban" 1 => bans::lift(draft, command);
    ImposeBan(reason) "impose_ban" 8 => bans::broad::create(draft, command);
    LiftBroadBan(reason) "lift_broad_ban" 8 => bans::broad::lift(draft, command);

    RegisterUser "register_user" 3 => users::register(require_v3(draft)?, settings, command);
    LogIn "log_in" 3, 6 if command.proof.as_ref().is_some_and(|it| it.source.is_some()) =>
        users::log_in(require_v3(draft)?, command);
    RecordFailedLogin "note_failed_log_in" 3, 6 if command.source.is_some() =>
        users::record_failure(require_v3(draft)?, command);
    ResetPassword "reset_password" 3 => users::reset_password(require_v3(draft)?, command);
    ByUser "by_user" 3, 6 if users::needs_version_6(command), 11 if users::needs_version_11(command),
        12 if matches!(command.change, Some(crate::command::by_user::Change::SecureAndRemove(_))) =>
        users::change(require_v3(draft)?, command);
    CreateUser(reason) "create_user" 3 => operators::create(require_v3(draft)?, command);
    ManageUser(reason) "manage_user" 3, 12 if matches!(command.action, Some(Action::ConfirmPayee(_))) =>
        operators::manage(require_v3(draft)?, command);
    ChangeInvitation(reason) "change_invitation" 8 =>
        operators::invitations::change(require_v3(draft)?, command);
    AcceptInvitation "accept_invitation" 8 =>
        operators::invitations::accept(require_v3(draft)?, command);
    ByOperator "by_operator" 3 => operators::run_as_operator(require_v3(draft)?, settings, command);
    Reseal "reseal" 6 => users::reseal::reseal(require_v3(draft)?, command);
    Sweep "sweep" 3 => sweep::sweep(require_v3(draft)?, command);

    ConfirmContact "confirm_contact" 3 => notifications::contacts::confirm(require_v3(draft)?, command);
    Unsubscribe "unsubscribe" 3 => notifications::contacts::unsubscribe(require_v3(draft)?, command);
    CountMessage "count_message" 3 => notifications::contacts::count_message(require_v3(draft)?, command);
    RaiseNotifications "raise_notices" 3 => notifications::reports::raise(require_v3(draft)?, command);
    ClaimNotifications "claim_notices" 3 => notifications::delivery::claim(require_v3(draft)?, command);
    RecordDeliveries "note_notices" 3 => notifications::delivery::record_results(require_v3(draft)?, command);
}

/// Returns the minimum version that the cluster must have finalized before a command may be
/// proposed.
pub fn version_needed(body: &Body) -> u32 {
    own_version(body).max(inner_body(body).map_or(0, own_version))
}

/// Returns the coin under which a command runs. Pool-wide commands always run under the default
/// coin, which holds the pool-wide settings and their audit log.
pub(crate) fn coin_for(body: &Body, requested: CoinId) -> CoinId {
    match body {
        Body::FinalizeVersion(_)
        | Body::RecordRestore(_)
        | Body::RewindTime(_)
        | Body::AddCoin(_)
        | Body::SetBranding(_)
        | Body::InviteNode(_)
        | Body::CancelNodeInvitation(_)
        | Body::RedeemNodeInvitation(_)
        | Body::RegisterUser(_)
        | Body::CreateUser(_)
        | Body::ManageUser(_)
        | Body::ChangeInvitation(_)
        | Body::AcceptInvitation(_) => CoinId::DEFAULT,
        _ => requested,
    }
}

/// Returns the command wrapped in a `ByOperator`.
fn inner_body(body: &Body) -> Option<&Body> {
    match body {
        Body::ByOperator(outer) => outer.command.as_ref()?.body.as_ref(),
        _ => None,
    }
}

/// Rejects the command unless version 3, which introduced users, is finalized. Older commands have
/// extra effects when users exist, so there must be none while an older release can be a member.
fn require_v3<'b, 'a>(draft: &'b mut Draft<'a>) -> Result<&'b mut Draft<'a>, CommandError> {
    if version::is_finalized(draft, 3)? {
        Ok(draft)
    } else {
        Err(UserRejection::NotFinalized.into())
    }
}

/// Returns the reason of a command, or of the command wrapped in a `ByOperator`.
pub(crate) fn reason(body: &Body) -> Option<&String> {
    own_reason(inner_body(body).unwrap_or(body))
}

pub(crate) fn reason_mut(body: &mut Body) -> Option<&mut String> {
    match body {
        Body::ByOperator(outer) => own_reason_mut(outer.command.as_mut()?.body.as_mut()?),
        body => own_reason_mut(body),
    }
}

const _: () =
    assert!(NEWEST == COMMAND_VERSION, "COMMAND_VERSION must be the newest version in the table");

const fn newest(versions: &[u32]) -> u32 {
    let mut newest = 0;
    let mut index = 0;
    while index < versions.len() {
        if versions[index] > newest {
            newest = versions[index];
        }
        index += 1;
    }
    newest
}

/// Dispatches a command to its handler. Until the pool has settings, only the bootstrap commands,
/// which set the version, the default coin and the settings, are accepted.
pub(crate) fn run(draft: &mut Draft<'_>, body: &Body) -> Result<Outcome, CommandError> {
    let is_bootstrap = match body {
        Body::AddCoin(command) => crate::coin::registry::sets_default(command),
        _ => matches!(body, Body::ChangeSettings(_) | Body::FinalizeVersion(_)),
    };
    let settings = match draft.get(&key::settings())? {
        None if !is_bootstrap => return Err(Rejection::NoSettings.into()),
        settings => settings.unwrap_or_default(),
    };
    payouts::approval::watch(draft, &settings, body)?;
    apply(draft, &settings, body)
}

#[cfg(test)]
mod tests;
