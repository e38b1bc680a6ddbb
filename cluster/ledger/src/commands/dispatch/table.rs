//! The command table. A row has a command's message, name and handler, and then its properties,
//! without which it does not compile. In a row, `it` is the command.
//!
//! | Property | Meaning |
//! |---|---|
//! | `rule` | The [`Rule`] that introduced it, then those of later fields, which an older release would drop |
//! | `scope` | The [`Scope`]: the coin under which it runs |
//! | `access` | Who may use it ([`Access`](access::Access)), and its [`Effect`] on funds. The first `case` that matches takes precedence, and `access_of` refers to a nested action |
//! | `mining_node` | Optional: the node that the command names, which may propose it even if it is mining-only. Without it, such a node is denied the command (guarantee P16) |
//! | `approvals` | How the safeguards against a single operator treat it ([`Approvals`]) |
//! | `credits` | The addresses that an operator chooses to credit, which the proposing node checks |
//!
//! `(reason)` names the field with the operator's reason, which the ledger sanitizes.

use raftpool_proto::command::Role::{Cashier, Owner, Support};
use raftpool_proto::command::by_user::Change;
use raftpool_proto::command::command::Body;
use raftpool_proto::command::manage_user::Action;
use raftpool_proto::command::{
    Account, ChangeSettings, PriceAction, RecordBlock, SaleState, Settings,
};

use super::Approvals::{self, Cancellation, Pause, Reversal, SelectsPayees, Usual};
use super::{Scope, panel, with_accounts};
use crate::accounting::draft::Draft;
use crate::accounting::history::retention;
use crate::accounting::settings;
use crate::commands::access::Access::*;
use crate::commands::access::{self, Effect, Path, path_row};
use crate::commands::{add_coin, archive, finalize, restore, rewind};
use crate::mining::{bans, blocks, network, shares, strays, tokens};
use crate::payments::funds::{self, opening, pool_fees, refund, reversal, waits};
use crate::payments::{
    closure, differences, holds, incentives, miner_settings, payouts, price, sales,
    settings_change, wallet_move,
};
use crate::people::operators::{self, revocation};
use crate::people::payees::consent;
use crate::people::{branding, node_invitations, notifications, owners, sweep, trust, users};
use crate::recipients::outbox::kinds;
use crate::recipients::{events, wallet_sessions};
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;
use crate::storage::version::Rule;

commands! { (draft, settings, it)
    ChangeSettings(reason) "change_settings" => settings_change::apply(draft, it);
        rule: Initial,
            Accounts if sets(it, settings::uses_accounts),
            Incentives if sets(it, |new| new.incentives.is_some()),
            SettingsConflicts if it.replaces.is_some(),
            OperatorSecondFactor if sets(it, |new| new.operator_second_factor != 0),
            FeeRecipients if sets(it, |new| !new.fee_recipients_bps.is_empty()),
            Archive if sets(it, retention::is_configured),
            Sales if sets(it, sales::settings::is_configured),
            RegionCap if sets(it, settings::caps_regions),
            RegionCap if it.replaces.as_deref().is_some_and(settings::caps_regions),
            HiddenMiners if sets(it, settings::hides_miners),
            HiddenMiners if it.replaces.as_deref().is_some_and(settings::hides_miners);
        scope: Coin; access: Operator(Owner), Routing;
        approvals: SelectsPayees.only_if(payouts::approval::changes_payees(settings, it));
        credits: it.settings.iter().flat_map(|new| new.fee_recipients_bps.keys());
    // This command raises the version, so its proposer checks with every member instead.
    FinalizeVersion(reason) "finalize_version" => finalize::apply(draft, it);
        rule: Finalization; scope: Pool; access: Node, Control; approvals: Usual; credits: [];
    RecordRestore(reason) "begin_anew" => restore::begin(draft, it);
        rule: RestoreRecord, RestorePredecessor if !it.predecessor.is_empty(); scope: Pool;
        access: Node, Control; approvals: Usual; credits: [];
    RewindTime(reason) "rewind_time" => rewind::rewind(draft, it);
        rule: TimeRewind; scope: Pool; access: Node, Terms; approvals: Usual; credits: [];
    AddCoin(reason) "add_coin" => add_coin::add(draft, it);
        rule: Coins,
            Archive if it.settings.as_deref().is_some_and(retention::is_configured),
            Sales if it.settings.as_deref().is_some_and(sales::settings::is_configured),
            DefaultCoin if add_coin::sets_default(it),
            RegionCap if it.settings.as_deref().is_some_and(settings::caps_regions),
            HiddenMiners if it.settings.as_deref().is_some_and(settings::hides_miners);
        scope: Pool; access: Node, Routing;
        approvals: Usual; credits: [];
    MoveWallet(reason) "move_wallet" => wallet_move::apply(draft, it);
        rule: WalletMove; scope: Coin; access: Node, Routing; approvals: Usual; credits: [];
    CloseCoin(reason) "close_coin" => closure::apply(draft, settings, it);
        rule: ClosedCoins; scope: Coin; access: Node, Routing; approvals: Usual; credits: [];
    InviteNode(reason) "invite_node" => node_invitations::invite(draft, it);
        rule: NodeInvitations, MiningOnlyNodes if it.is_mining_only; scope: Pool;
        access: Node, Control;
        approvals: Usual; credits: [];
    CancelNodeInvitation(reason) "cancel_node_invitation" => node_invitations::cancel(draft, it);
        rule: InvitationCancellation; scope: Pool; access: Node, Control;
        approvals: Usual; credits: [];
    RedeemNodeInvitation "redeem_node_invitation" => node_invitations::redeem(draft, it);
        rule: NodeInvitations; scope: Pool; access: Node, Control; approvals: Usual; credits: [];
    RecordTrustChange(reason) "record_trust_change" => trust::record(draft, it);
        rule: TrustAudit; scope: Pool; access: Node, Neutral; approvals: Usual; credits: [];
    SetBranding(reason) "set_branding" => branding::set(draft, it);
        rule: Branding, HeadlineCoin if it.headline_coin != 0; scope: Pool;
        access: Operator(Owner), Neutral;
        approvals: Usual; credits: [];

    CreditShares "credit_shares" => shares::credit(draft, settings, it);
        rule: Initial,
            LoginReferrals if it.shares.iter().any(shares::has_referral_code),
            JobTerms if it.shares.iter().any(|share| share.rates.is_some()),
            PasswordNames if it.shares.iter().any(|share| share.name_source != 0);
        scope: Coin; access: Node, Transfer;
        mining_node: it.batch.map_or(0, |batch| batch.node_id);
        approvals: Usual; credits: [];
    RecordBlock "record_block" => record_block(draft, settings, it);
        rule: Initial,
            LoginReferrals if it.share.iter().any(shares::has_referral_code),
            JobTerms if it.share.iter().any(|share| share.rates.is_some()),
            PasswordNames if it.share.iter().any(|share| share.name_source != 0);
        scope: Coin; access: Node, Transfer;
        mining_node: it.node_id;
        approvals: Usual; credits: [];
    // An older release would not record who confirmed a block, or why.
    SettleBlock(reason) "settle_block" => blocks::settle(draft, settings, it);
        rule: Initial, BlockConfirmation if !it.reason.is_empty(); scope: Coin;
        // The node takes the amount from its daemons.
        case "confirm" if !it.reason.is_empty() => Operator(Owner), Transfer;
        access: Node, Transfer;
        approvals: Usual; credits: [];
    DistributeBlock "distribute_block" => blocks::distribute(draft, settings, it);
        rule: Initial; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    DistributeBlocks "distribute_blocks" => blocks::distribute_several(draft, settings, it);
        rule: JointDistribution; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    OrphanBlock(reason) "orphan_block" => blocks::orphan(draft, it);
        rule: Initial, Corrections if it.is_manual; scope: Coin; access: Node, Transfer;
        approvals: Usual; credits: [];
    ReopenBlock(reason) "reopen_block" => blocks::reopen(draft, it);
        rule: Initial; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    ReportBlock "report_block" => strays::report(draft, it);
        rule: Initial; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    AcknowledgeBlock(reason) "acknowledge_block" => strays::acknowledge(draft, it);
        rule: Initial; scope: Coin; access: Operator(Cashier), Neutral;
        approvals: Usual; credits: [];
    AdoptBlock(reason) "adopt_block" => strays::adoption::adopt(draft, settings, it);
        rule: Corrections; scope: Coin; access: Operator(Owner), Transfer;
        approvals: Usual; credits: [&it.miner];
    PublishNetworkSample "publish_network_sample" => network::publish(draft, it);
        rule: Initial; scope: Coin; access: Node, Terms; approvals: Usual; credits: [];
    SetPrice(reason) "set_price" => price::set(draft, it);
        rule: Prices; scope: Coin;
        // Gateways buy balances at this price.
        case "manual" if !matches!(it.action(), PriceAction::Report | PriceAction::Unspecified)
            => RestrictedOwner, Terms;
        access: Node, Terms;
        approvals: Usual; credits: [];

    ReservePayout "reserve_payout" => payouts::reserve_payout(draft, settings, it);
        rule: Initial, OutputPayouts if payouts::inputs::reservation_uses_outputs(it); scope: Coin;
        access: Node, Transfer;
        approvals: Usual; credits: [];
    ApprovePayout(reason) "approve_payout" => payouts::approve(draft, it);
        rule: Initial; scope: Coin; access: Operator(Cashier), Approval;
        approvals: Usual; credits: [];
    RejectPayout(reason) "reject_payout" => payouts::reject(draft, it);
        rule: Initial; scope: Coin; access: Operator(Cashier), Transfer;
        approvals: Cancellation; credits: [];
    SignPayout "sign_payout" => payouts::sign(draft, it);
        rule: Initial, OutputPayouts if !it.coin_data.is_empty(); scope: Coin;
        access: Node, Approval;
        approvals: Usual; credits: [];
    ConfirmPayout "confirm_payout" => payouts::confirm(draft, it);
        rule: Initial; scope: Coin; access: Node, Payment; approvals: Usual; credits: [];
    ReleasePayout(reason) "release_payout" => payouts::release(draft, it);
        rule: Initial, CompleteAuditLog if it.is_manual; scope: Coin;
        access: Operator(Cashier), Transfer;
        approvals: Cancellation; credits: [];
    ReplanPayout "replan_payout" => payouts::replan(draft, it);
        rule: ReplannedPayouts; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    AbandonPayout(reason) "abandon_payout" => payouts::abandon(draft, it);
        rule: Initial; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    // An older release would let payouts resume without a reconciliation.
    PausePayouts(reason) "pause_payouts" => payouts::pause(draft, it);
        rule: Initial,
            Reconciliation if it.until_reconciled,
            NamedStops if it.is_by_audit || it.pause_id > 0;
        scope: Coin;
        case "incident" if payouts::is_incident(it) => Node, Terms;
        case "resume" if !it.paused => Operator(Cashier), Terms;
        access: Operator(Support), Terms;
        approvals: Pause(Rule::UrgentPayoutPause).only_if(it.paused); credits: [];
    ReconcilePayouts(reason) "reconcile_payouts" => payouts::reconcile(draft, settings, it);
        rule: Reconciliation,
            OutputPayouts if it.spend.as_ref().is_some_and(payouts::inputs::spend_uses_outputs),
            Repairs
                if it.spend.as_ref().is_some_and(|it| it.is_written_off && it.inputs.is_empty());
        scope: Coin; access: Node, Payment;
        approvals: Usual; credits: [];
    ReportDifferences "report_differences" => differences::report(draft, it);
        rule: Repairs; scope: Coin; access: Node, Terms; approvals: Usual; credits: [];
    RepairDifference(reason) "repair_difference" => differences::repair(draft, settings, it);
        rule: Repairs; scope: Coin; access: Node, Payment; approvals: Usual; credits: [];
    RecordWalletHistory "record_wallet_history" =>
            payouts::wallet_history::record(draft, settings, it);
        rule: WalletHistory, WalletRescan if it.rescanned_topoheight > 0; scope: Coin;
        access: Node, Neutral;
        approvals: Usual; credits: [];
    MoveFunds(reason) "move_funds" => funds::move_funds(draft, settings, it);
        rule: Initial,
            Incentives if funds::involves_bonus_pool(it),
            Corrections if funds::is_correction(it),
            Sales if funds::moves_bought_coins(it),
            NumberedMoves if it.number > 0;
        scope: Coin; access: Operator(Owner), Transfer;
        approvals: SelectsPayees.only_if(!it.miner.is_empty());
        credits: (it.to() == Account::Mature).then_some(&it.miner);
    ReverseMove(reason) "reverse_move" => reversal::reverse(draft, it);
        rule: Corrections; scope: Coin; access: Operator(Owner), Transfer;
        approvals: Reversal(it.index); credits: [];
    // The handler checks that the operator is not the move's author.
    ConfirmMove(reason) "confirm_move" => waits::confirm(draft, it);
        rule: WaitingMoves; scope: Coin; access: Operator(Cashier), Terms;
        approvals: SelectsPayees; credits: [];
    PayFeeRecipients "pay_fee_recipients" => pool_fees::pay_recipients(draft, settings, it);
        rule: FeeRecipients; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    WithdrawFees(reason) "withdraw_fees" => pool_fees::withdraw(draft, settings, it);
        rule: FeeRecipients; scope: Coin; access: Operator(Owner), Transfer;
        approvals: SelectsPayees; credits: [&it.miner];
    ImportBalances(reason) "import_balances" => opening::import(draft, settings, it);
        rule: Imports; scope: Coin; access: Node, Transfer;
        approvals: Usual;
        credits: it.balances.iter().filter(|_| !it.is_undo).map(|balance| &balance.miner);
    CreditMiners "credit_miners" => incentives::run::step(with_accounts(draft)?, settings, it);
        rule: Incentives; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    SignPayee "sign_payee" => consent::sign(draft, it);
        rule: PayeeSignatures; scope: Coin; access: Signature, Routing;
        approvals: Usual; credits: [];

    SealSegment "seal_segment" => archive::segments::seal(draft, it);
        rule: Archive; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    StoreSegment "store_segment" => archive::segments::store(draft, it);
        rule: Archive; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    PruneSegment "prune_segment" => archive::prune::step(draft, it);
        rule: Archive; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    DiscardSegment "discard_segment" => archive::segments::discard(draft, it);
        rule: Archive; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];

    ReserveSale "reserve_sale" => sales::reservation::reserve(draft, settings, it);
        rule: Sales; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    ApproveSale(reason) "approve_sale" => sales::approval::approve(draft, it);
        rule: Sales; scope: Coin; access: Operator(Cashier), Approval;
        approvals: Usual; credits: [];
    AttemptSale "attempt_sale" => sales::progress::attempt(draft, it);
        rule: Sales; scope: Coin; access: Node, Approval; approvals: Usual; credits: [];
    RecordSaleResult(reason) "note_sale" => sales::progress::record_result(draft, it);
        rule: Sales, Refunds if sales::progress::uses_refunds_or_retries(it),
            SaleSchedule if it.lacks_funds;
        scope: Coin;
        access: Node, Payment;
        approvals: Usual; credits: [];
    ResolveSale(reason) "resolve_sale" => sales::progress::resolve(draft, it);
        rule: Sales; scope: Coin;
        case "reject" if it.from() == SaleState::Reserved => Operator(Cashier), Transfer;
        access: Operator(Owner), Payment;
        approvals: Cancellation.only_if(it.from() == SaleState::Reserved); credits: [];
    SettleRefund(reason) "settle_refund" => refund::settle(draft, settings, it);
        rule: Refunds; scope: Coin; access: Node, Transfer; approvals: Usual; credits: [];
    RecordSale(reason) "record_sale" => sales::restore::record(draft, settings, it);
        rule: Sales; scope: Coin; access: Node, Payment; approvals: Usual; credits: [];
    PauseGateway(reason) "pause_gateway" => sales::gateway::pause(draft, it);
        rule: Sales; scope: Coin;
        case "restore" if it.until_reconciled => Node, Terms;
        case "resume" if !it.paused => Operator(Cashier), Terms;
        access: Operator(Support), Terms;
        approvals: Pause(Rule::UrgentGatewayPause).only_if(it.paused); credits: [];
    ReconcileGateway "reconcile_gateway" => sales::gateway::reconcile(draft, it);
        rule: Sales; scope: Coin; access: Node, Terms; approvals: Usual; credits: [];
    WaiveReconciliation(reason) "waive_reconciliation" => sales::gateway::waive(draft, it);
        rule: Sales; scope: Coin; access: Node, Terms; approvals: Usual; credits: [];
    SignDestination "sign_destination" => sales::destination::sign(draft, it);
        rule: DestinationSignatures; scope: Coin; access: Signature, Routing;
        approvals: Usual; credits: [];
    ConfirmDestination(reason) "confirm_destination" => sales::destination::confirm(draft, it);
        rule: Sales; scope: Coin; access: Node, Routing; approvals: Usual; credits: [];

    // Lifting a hold that Support did not place needs a cashier, which the handler checks.
    HoldAddress(reason) "hold_address" => holds::hold(draft, it);
        rule: Initial, NamedStops if it.kind != 0 || it.hold_id > 0; scope: Coin;
        case "automatic" if it.kind != 0 => Node, Terms;
        access: Operator(Support), Terms;
        approvals: SelectsPayees; credits: [];
    RequestPayout(reason) "request_payout" => payouts::request::create(draft, it);
        rule: PayoutRequests; scope: Coin; access: Operator(Cashier), Terms;
        approvals: SelectsPayees; credits: [];
    SetMinerPreferences(reason) "set_miner_preferences" =>
            miner_settings::prefer_as_operator(draft, settings, it);
        rule: Initial, StaffChanges if it.keeps_threshold || it.keeps_scheme;
        scope: Coin; access: Operator(Cashier), Terms;
        approvals: SelectsPayees; credits: [];
    OpenOwnerSession "open_owner_session" => wallet_sessions::open(draft, it);
        rule: Initial; scope: Coin; access: Signature, Control; approvals: Usual; credits: [];
    CloseOwnerSession "close_owner_session" => wallet_sessions::close(draft, it);
        rule: Initial; scope: Coin; access: WalletSession, Control; approvals: Usual; credits: [];
    ChangeByOwner "change_by_owner" => owners::apply(draft, settings, it);
        rule: Initial,
            Incentives if !it.referral_code.is_empty(),
            SensitiveChanges if it.evicts_account,
            DestinationSignatures if it.removes_destination,
            RetiredWorkers if it.retired_worker.is_some(),
            OwnerPayoutRequests if it.requests_payout;
        scope: Coin; access: OwnerSession, Routing;
        approvals: Usual; credits: [];
    CreateToken(reason) "make_token" => tokens::create(draft, it);
        rule: Initial; scope: Coin; access: Operator(Cashier), Terms; approvals: Usual; credits: [];
    RevokeToken(reason) "revoke_token" => revocation::revoke_as_operator(draft, it);
        rule: Initial; scope: Coin; access: Operator(Support), Terms; approvals: Usual; credits: [];
    RequireToken(reason) "require_token" => tokens::require(draft, it);
        rule: Initial; scope: Coin; access: Operator(Cashier), Terms; approvals: Usual; credits: [];
    BanWorker(reason) "ban_worker" => bans::ban(draft, it);
        rule: Initial, PasswordNames if it.is_password_name; scope: Coin;
        access: Operator(Support), Terms;
        approvals: Usual; credits: [];
    LiftBan(reason) "lift_ban" => bans::lift(draft, it);
        rule: Initial; scope: Coin; access: Operator(Support), Terms; approvals: Usual; credits: [];
    ImposeBan(reason) "impose_ban" => bans::broad::create(draft, it);
        rule: BroadBans; scope: Coin; access: Operator(Support), Terms;
        approvals: Usual; credits: [];
    LiftBroadBan(reason) "lift_broad_ban" => bans::broad::lift(draft, it);
        rule: BroadBans; scope: Coin; access: Operator(Support), Terms;
        approvals: Usual; credits: [];

    RegisterUser "register_user" => users::register(with_accounts(draft)?, settings, it);
        rule: Accounts, LimitedLinks if users::is_limited(it.session.as_ref());
        scope: Pool; access: Public, Neutral; approvals: Usual; credits: [];
    LogIn "log_in" => users::log_in(with_accounts(draft)?, it);
        rule: Accounts,
            LimitedLinks if users::is_limited(it.session.as_ref()),
            LoginSources if it.proof.as_ref().is_some_and(|proof| proof.source.is_some());
        scope: Coin; access: Password, Control;
        approvals: Usual; credits: [];
    RecordFailedLogin "note_failed_log_in" => users::record_failure(with_accounts(draft)?, it);
        rule: Accounts, LoginSources if it.source.is_some(), EndedFormerFactors if it.is_former_app;
        scope: Coin; access: Public, Neutral; approvals: Usual; credits: [];
    ResetPassword "reset_password" => users::reset_password(with_accounts(draft)?, it);
        rule: Accounts, CurrentFactorReset if it.reverts_factors;
        scope: Coin; access: RecoveryMethod, Control; approvals: Usual; credits: [];
    ByUser "by_user" => users::change(with_accounts(draft)?, it);
        rule: Accounts,
            SensitiveChanges if matches!(it.change, Some(Change::SecureAccount(_))),
            LimitedLinks if users::limits_link(it),
            LoginSources
                if matches!(&it.change, Some(Change::StepUp(proof)) if proof.source.is_some()),
            Sales if users::concerns_destination(it),
            SecuredAccounts if matches!(it.change, Some(Change::SecureAndRemove(_))),
            EndedFormerFactors if matches!(it.change, Some(Change::EndFormerFactors(_)));
        scope: Coin; access_of: access::path_of_user_change(it);
        approvals: Usual; credits: [];
    CreateUser(reason) "create_user" => operators::create(with_accounts(draft)?, it);
        rule: Accounts; scope: Pool; access: Node, Control; approvals: Usual; credits: [];
    ManageUser(reason) "manage_user" => operators::manage(with_accounts(draft)?, it);
        rule: Accounts, PayeeSignatures if matches!(it.action, Some(Action::ConfirmPayee(_)));
        scope: Pool; access_of: access::path_of_account_action(it);
        approvals: Usual; credits: [];
    ChangeInvitation(reason) "change_invitation" =>
            operators::invitations::change(with_accounts(draft)?, it);
        rule: OperatorInvitations; scope: Pool; access: Operator(Owner), Control;
        approvals: Usual; credits: [];
    AcceptInvitation "accept_invitation" =>
            operators::invitations::accept(with_accounts(draft)?, it);
        rule: OperatorInvitations; scope: Pool; access: Recipient, Control;
        approvals: Usual; credits: [];
    ByOperator "by_operator" => panel::run_as_operator(with_accounts(draft)?, it);
        // It only authenticates another command, whose own row applies.
        rule: Accounts,
            BoundPreviews if !it.basis.is_empty(),
            RegionCap if it.seen_settings.as_deref().is_some_and(settings::caps_regions),
            HiddenMiners if it.seen_settings.as_deref().is_some_and(settings::hides_miners);
        scope: Coin; access_of: None; approvals: Usual; credits: [];
    Reseal "reseal" => users::reseal::reseal(with_accounts(draft)?, it);
        rule: Reencryption; scope: Coin; access: Node, Routing; approvals: Usual; credits: [];
    Sweep "sweep" => sweep::sweep(with_accounts(draft)?, it);
        // Deletes idle accounts together with their destinations.
        rule: Accounts; scope: Coin; access: Node, Control; approvals: Usual; credits: [];

    ConfirmContact "confirm_contact" => notifications::contacts::confirm(with_accounts(draft)?, it);
        rule: Accounts, ChannelRecovery if it.existing_contact_id != 0;
        scope: Coin; access: Recipient, Control; approvals: Usual; credits: [];
    Unsubscribe "unsubscribe" => notifications::contacts::unsubscribe(with_accounts(draft)?, it);
        rule: Accounts; scope: Coin; access: Recipient, Neutral; approvals: Usual; credits: [];
    CountMessage "count_message" =>
            notifications::contacts::count_message(with_accounts(draft)?, it);
        rule: Accounts; scope: Coin; access: Public, Neutral; approvals: Usual; credits: [];
    RaiseNotifications "raise_notices" => notifications::reports::raise(with_accounts(draft)?, it);
        rule: Accounts, StaffChanges if kinds::has_staff_event(it),
            TypedAlarms if kinds::has_typed_alarm(it),
            ChannelRecovery if kinds::has_bounce(it),
            WaitingMoves if kinds::has_move_event(it);
        scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    ClaimNotifications "claim_notices" => notifications::delivery::claim(with_accounts(draft)?, it);
        rule: Accounts, AlarmBudgets if !it.ntfy_sh_ids.is_empty();
        scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
    RecordDeliveries "note_notices" =>
            notifications::delivery::record_results(with_accounts(draft)?, it);
        rule: Accounts; scope: Coin; access: Node, Neutral; approvals: Usual; credits: [];
}

fn sets(change: &ChangeSettings, is_set: fn(&Settings) -> bool) -> bool {
    change.settings.as_ref().is_some_and(is_set)
}

fn record_block(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &RecordBlock,
) -> Result<Outcome, CommandError> {
    if let Some(block) = blocks::record(draft, settings, command)? {
        events::block_found(draft, &block)?;
    }
    Ok(Outcome::Done)
}
