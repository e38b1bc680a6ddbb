//! Serves the operator's summary.

use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::PausePayouts;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::{StateError, compose};

use super::types::{OpenPayout, Status, WaitingMove};
use crate::audit::types::ChangeByHand;
use crate::blocks::stray_types::StrayCounts;
use crate::cluster::types::{ClusterNode, ClusterStatus};
use crate::foundation::admin::{Admin, AdminResult, Source, what_waits};
use crate::foundation::{At, QueryParams};
use crate::payouts::PayoutInspector;
use crate::payouts::admin_types::{Approval, NonceStatus, Stop};
use crate::payouts::types::PayoutDetail;
use crate::settings::types::AdminSettings;

/// Number of recent audit entries in a status.
const CHANGES_SHOWN: usize = 5;

pub(crate) async fn status(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    params: QueryParams,
) -> AdminResult<At<Status>> {
    let source = admin.source().await;
    let nonce = payouts.nonce();
    // Only the leader knows why a payout is stalled.
    let ClusterStatus { nodes, leader_id, .. } = admin.control.status().await;
    let leader = nodes.into_iter().find(|node| Some(node.id) == leader_id);
    admin.reader.read(params.min_index, move |view| Status::read(view, source, nonce, leader)).await
}

impl Status {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        nonce: Option<NonceStatus>,
        leader: Option<ClusterNode>,
    ) -> Result<Self, StateError> {
        let open = view.open_payouts()?;
        let changes = view.audits(None, CHANGES_SHOWN)?;
        let pauses = view.pauses()?;
        Ok(Self {
            source,
            payouts_paused_reason: view.payouts_paused()?,
            resume_blocker: resume_blocker(view, &pauses)?,
            pauses: pauses.into_iter().map(Stop::from).collect(),
            payout_step: leader.as_ref().and_then(|node| node.payout_status.clone()),
            leader_errors: leader.map(|node| node.errors).unwrap_or_default(),
            stray_blocks: StrayCounts::read(view)?,
            nonce,
            open_payouts: open
                .into_iter()
                .map(|payout| OpenPayout::read(view, payout))
                .collect::<Result<_, _>>()?,
            settings: view.settings()?.map(AdminSettings::from),
            changes: changes
                .iter()
                .map(|audit| ChangeByHand::read(view, audit, &audit.change))
                .collect::<Result<_, _>>()?,
            waiting_moves: waiting_moves(view)?,
        })
    }
}

fn waiting_moves(view: &LedgerView<'_>) -> Result<Vec<WaitingMove>, StateError> {
    let mut listed = Vec::new();
    for moved in view.waiting_moves()?.into_iter().filter(view::is_delaying) {
        if let Some(audit) = view.audits(Some(moved.index.saturating_add(1)), 1)?.pop() {
            listed.push(WaitingMove {
                entry: ChangeByHand::read(view, &audit, &audit.change)?,
                text: what_waits(&moved, view.currency()?),
                amount_atomic: view::waiting_atomic(&moved).into(),
                until_ms: moved.until_ms,
            });
        }
    }
    Ok(listed)
}

fn resume_blocker(
    view: &LedgerView<'_>,
    pauses: &[view::Stop],
) -> Result<Option<String>, StateError> {
    let time_ms = view.time_ms()?;
    let commands = Vec::from_iter(pauses.iter().map(|pause| {
        let reason = "preview".to_owned();
        let end = PausePayouts { reason, pause_id: pause.id, ..PausePayouts::default() };
        compose("preview", time_ms, Body::PausePayouts(end))
    }));
    Ok(view.preview_all(&commands, |_| Ok(()))?.err().map(|rejection| rejection.to_string()))
}

impl OpenPayout {
    fn read(view: &LedgerView<'_>, payout: view::Payout) -> Result<Self, StateError> {
        let payees = payout.payees.iter().filter(|_| payout.awaits_approval());
        let moves = view.moves_in(payees.map(|it| (it.address.as_str(), it.debit_atomic)))?;
        let credits =
            if payout.awaits_approval() { view.credits_in_payout(&payout)? } else { Vec::new() };
        Ok(Self {
            moved: moves.into_iter().map(Into::into).collect(),
            manual_credits: credits.into_iter().map(Into::into).collect(),
            ..Self::new(payout)
        })
    }

    fn new(payout: view::Payout) -> Self {
        let approvals = payout.first_approval.iter().chain(&payout.approval);
        let needs_approval = payout.awaits_approval() || payout.approval.is_some();
        Self {
            approvals: approvals.cloned().map(Approval::from).collect(),
            approvals_needed: if needs_approval {
                1 + u32::from(payout.needs_two_approvals)
            } else {
                0
            },
            payout: PayoutDetail::from(payout),
            moved: Vec::new(),
            manual_credits: Vec::new(),
        }
    }
}
