//! Words what an operator's command would do, from the ledger before and after its dry run. The
//! admin panel shows these sentences, and has none of its own.

mod access;
mod funds;
mod payouts;
mod sales;

use raftpool_ledger::command::command::Body;
use raftpool_ledger::text::duration;
use raftpool_ledger::view::{Audit, Change, LedgerView, Result};
use raftpool_ledger::{Rejection, StateError, UserRejection};

use crate::foundation::admin::{Description, Proposal, Trial};
use crate::foundation::proposing::operator_problem;
use crate::foundation::{Problem, problem};
use crate::settings::review;

/// Maximum number of audit entries that are searched for what another operator did.
const AUDITS_SEARCHED_MAX: usize = 100;

/// The ledger around a command, and the description so far.
struct Writer<'v, 'b, 'a> {
    before: &'v LedgerView<'b>,
    after: &'v LedgerView<'a>,
    now_ms: u64,
    description: Description,
}

/// Describes a change, or returns why it would be rejected.
pub(crate) fn describe(
    before: &LedgerView<'_>,
    trial: &Trial,
) -> std::result::Result<std::result::Result<Description, Problem>, StateError> {
    let now_ms = trial.now_ms;
    let body: &Body = match &trial.proposal {
        Proposal::Command(body) => body,
        Proposal::LocalLift { target } => {
            let mut writer = Writer::new(before, before, now_ms);
            writer.say(format!("This node admits {target} again."));
            return Ok(Ok(writer.description));
        }
    };
    let tried = before.preview_by_operator(&trial.session_hash, now_ms, body.clone(), |after| {
        let mut writer = Writer::new(before, after, now_ms);
        writer.command(body)?;
        writer.payments()?;
        writer.wait()?;
        if before.starts_cumulative_period(body)? {
            writer.mention(
                "For the next 24 hours, payouts count together towards the approval limit, so \
                 ordinary ones may need approval.",
            );
        }
        Ok(writer.description)
    })?;
    Ok(match tried {
        Ok(description) => Ok(description),
        Err(rejection) => Err(rejected(before, body, &rejection, now_ms)?),
    })
}

/// A decision usually fails because another operator was faster, so the error names that operator.
fn rejected(
    view: &LedgerView<'_>,
    body: &Body,
    rejection: &Rejection,
    now_ms: u64,
) -> Result<Problem> {
    if let Rejection::User(UserRejection::NewApprover { until_ms }) = rejection {
        let wait = duration(until_ms.saturating_sub(now_ms));
        let detail = format!("{rejection}. Your wait ends in {wait}.");
        return Ok(Problem::new(problem::REFUSED, detail));
    }
    let precedent = match body {
        _ if matches!(rejection, Rejection::User(_)) => None,
        Body::ApprovePayout(it) => payouts::last_decision(view, it.payout_id)?,
        Body::RejectPayout(it) => payouts::last_decision(view, it.payout_id)?,
        Body::ReleasePayout(it) => payouts::last_decision(view, it.payout_id)?,
        Body::ApproveSale(it) => sales::last_decision(view, it.sale_id)?,
        Body::ResolveSale(it) => sales::last_decision(view, it.sale_id)?,
        _ => None,
    };
    let Some(precedent) = precedent else {
        return Ok(operator_problem(rejection));
    };
    let cause = match rejection {
        Rejection::Invalid { problem, .. } => problem.clone(),
        other => other.to_string(),
    };
    Ok(Problem::new(problem::REFUSED, format!("{cause}. {precedent}")))
}

fn latest_audit(
    view: &LedgerView<'_>,
    is_wanted: impl Fn(&Audit) -> bool,
) -> Result<Option<Audit>> {
    Ok(view.audits(None, AUDITS_SEARCHED_MAX)?.into_iter().find(is_wanted))
}

/// Returns " by NAME", or nothing if the author is unknown.
fn by(audit: Option<Audit>) -> String {
    audit.map(|it| format!(" by {}", it.author)).unwrap_or_default()
}

impl<'v, 'b, 'a> Writer<'v, 'b, 'a> {
    fn new(before: &'v LedgerView<'b>, after: &'v LedgerView<'a>, now_ms: u64) -> Self {
        Self { before, after, now_ms, description: Description::default() }
    }

    fn command(&mut self, body: &Body) -> Result<()> {
        match body {
            Body::ChangeSettings(_) => self.settings()?,
            Body::SetBranding(_) => self.branding()?,
            Body::PausePayouts(it) => self.pause(it.paused)?,
            Body::ApprovePayout(it) => self.approve_payout(it.payout_id)?,
            Body::RejectPayout(it) => self.reject_payout(it.payout_id)?,
            Body::ReleasePayout(it) => self.release_payout(it.payout_id)?,
            Body::HoldAddress(it) => self.hold(it)?,
            Body::RequestPayout(_) => self.request_payout()?,
            Body::SetMinerPreferences(it) => self.preferences(&it.miner)?,
            Body::ApproveSale(it) => self.approve_sale(it.sale_id)?,
            Body::ResolveSale(it) => self.resolve_sale(it)?,
            Body::PauseGateway(it) => self.pause_gateway(it)?,
            Body::SetPrice(it) => self.price(it)?,
            Body::MoveFunds(it) => self.move_funds(it)?,
            Body::ReverseMove(it) => self.reverse_move(it.index)?,
            Body::ConfirmMove(it) => self.confirm_move(it.index)?,
            Body::WithdrawFees(it) => self.withdraw_fees(it)?,
            Body::AcknowledgeBlock(it) => self.acknowledge_block(&it.hash)?,
            Body::AdoptBlock(it) => self.distribute_block(it)?,
            Body::SettleBlock(it) => self.settle_block(it.amount_atomic)?,
            Body::BanWorker(_) | Body::ImposeBan(_) => self.ban(),
            Body::LiftBan(it) => self.lift_worker_ban(it)?,
            Body::LiftBroadBan(it) => self.lift_broad_ban(it),
            Body::CreateToken(it) => self.create_token(&it.miner)?,
            Body::RevokeToken(it) => self.revoke_token(&it.miner)?,
            Body::RequireToken(it) => self.require_token(it)?,
            Body::ManageUser(it) => self.manage_user(it)?,
            Body::ChangeInvitation(it) => self.invitation(it)?,
            _ => {}
        }
        Ok(())
    }

    fn settings(&mut self) -> Result<()> {
        let review = review::consequences(self.before, self.after, self.now_ms)?;
        // They quote the reserve and the fees, which follow the shares.
        self.description.preview.warnings.extend(review.warnings);
        if review.is_ruin_certain {
            let statement = "I accept a risk of ruin of 100%";
            self.bind(statement);
            self.description.preview.acknowledgement = Some(statement.to_owned());
        }
        self.say("The new settings apply at once, on every node.");
        Ok(())
    }

    fn branding(&mut self) -> Result<()> {
        let is_branding = |it: &Audit| matches!(it.change, Change::BrandingChanged(_));
        if let Some(last) = latest_audit(self.before, is_branding)? {
            self.mention(format!(
                "{} published the current branding: “{}”.",
                last.author, last.reason
            ));
        }
        self.say("Visitors see the changes within a minute.");
        Ok(())
    }

    /// Says what a reversal, debit or hold stops, and what it comes too late for. A debit takes the
    /// free balance first, so the amounts follow the miner's earnings.
    fn payments(&mut self) -> Result<()> {
        let Some(undone) = self.after.undone_at(self.after.index()?)? else {
            return Ok(());
        };
        if undone.too_late_atomic > 0 {
            let amount = self.amount(undone.too_late_atomic)?;
            let text = format!("Too late for {amount}, which has already been signed or sent.");
            self.description.preview.warnings.push(text);
            self.bind("too late");
        }
        if undone.stopped_atomic > 0 {
            let amount = self.amount(undone.stopped_atomic)?;
            self.mention(format!(
                "This stops {amount} that is waiting to be paid. Its payment is planned again \
                 without it."
            ));
        }
        Ok(())
    }

    /// Adds a consequence to which the confirmation is bound.
    fn say(&mut self, text: impl Into<String>) {
        let text = text.into();
        self.bind(&text);
        self.mention(text);
    }

    /// Adds a warning to which the confirmation is bound.
    fn warn(&mut self, text: impl Into<String>) {
        let text = text.into();
        self.bind(&text);
        self.description.preview.warnings.push(text);
    }

    /// Adds a sentence that may change with shares, blocks or time, without outdating the preview.
    fn mention(&mut self, text: impl Into<String>) {
        self.description.preview.effects.push(text.into());
    }

    fn bind(&mut self, part: impl ToString) {
        self.description.bound.push(part.to_string());
    }

    fn amount(&self, amount_atomic: u64) -> Result<String> {
        Ok(self.before.currency()?.amount(amount_atomic).to_string())
    }
}
