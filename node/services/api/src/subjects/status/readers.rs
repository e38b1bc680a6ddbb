//! Reads the operator's view of payouts, bans and stray blocks.

use raftpool_ledger::command::PausePayouts;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::view::{self, LedgerView};
use raftpool_ledger::{StateError, compose};

use super::types::{Approval, OpenPayout, Status, Verified};
use crate::audit::types::ChangeByHand;
use crate::bans::types::{Ban, Bans, BroadBan, NodeBan};
use crate::blocks::stray_types::{StrayBlock, StrayBlocks, StrayCounts};
use crate::cluster::types::ClusterNode;
use crate::foundation::admin::Source;
use crate::payouts::admin_types::NonceStatus;
use crate::payouts::types::PayoutDetail;
use crate::settings::types::AdminSettings;

/// Number of recent audit entries in a status.
const CHANGES_SHOWN: usize = 5;
/// Maximum number of stray blocks in a response.
const STRAYS_SHOWN: usize = 1_000;

/// Maximum number of ledger bans in a response.
const BANS_SHOWN: usize = 500;

impl Verified {
    /// Verifies the entire ledger.
    pub fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let violations = view.verify()?.into_iter();
        Ok(Self {
            digest: hex::encode(view.digest()?),
            violations: violations
                .map(|violation| format!("{}: {}", violation.id, violation.detail))
                .collect(),
        })
    }
}

impl Status {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        nonce: Option<NonceStatus>,
        leader: Option<ClusterNode>,
    ) -> Result<Self, StateError> {
        let open = view.open_payouts()?;
        let (open_payout, approvals, approvals_needed) = match open.first() {
            Some(payout) => {
                let oldest = OpenPayout::new(payout.clone());
                (Some(oldest.payout), oldest.approvals, oldest.approvals_needed)
            }
            None => (None, Vec::new(), 0),
        };
        let changes = view.audits(None, CHANGES_SHOWN)?;
        Ok(Self {
            source,
            payouts_paused_reason: view.payouts_paused()?,
            resume_blocker: resume_blocker(view)?,
            payout_step: leader.as_ref().and_then(|node| node.payout_status.clone()),
            leader_errors: leader.map(|node| node.errors).unwrap_or_default(),
            stray_blocks: StrayCounts::read(view)?,
            approvals,
            approvals_needed,
            nonce,
            open_payout,
            open_payouts: open
                .into_iter()
                .map(|payout| OpenPayout::read(view, payout))
                .collect::<Result<_, _>>()?,
            settings: view.settings()?.map(AdminSettings::from),
            changes: changes
                .iter()
                .map(|audit| ChangeByHand::read(view, audit, &audit.change))
                .collect::<Result<_, _>>()?,
        })
    }
}

fn resume_blocker(view: &LedgerView<'_>) -> Result<Option<String>, StateError> {
    if view.payouts_paused()?.is_none() {
        return Ok(None);
    }
    let resume = PausePayouts { reason: "preview".to_owned(), ..PausePayouts::default() };
    let command = compose("preview", view.time_ms()?, Body::PausePayouts(resume));
    Ok(view.preview_rejection(&command)?.map(|rejection| rejection.to_string()))
}

impl OpenPayout {
    fn read(view: &LedgerView<'_>, payout: view::Payout) -> Result<Self, StateError> {
        let payees = payout.payees.iter().filter(|_| payout.awaits_approval());
        let moves = view.moves_in(payees.map(|it| (it.address.as_str(), it.debit_atomic)))?;
        Ok(Self { moved: moves.into_iter().map(Into::into).collect(), ..Self::new(payout) })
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
        }
    }
}

impl Bans {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        after: Option<(String, String)>,
        of_this_node: Vec<NodeBan>,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let after = after.as_ref().map(|(miner, worker)| (&**miner, &**worker));
        let mut bans = view.bans(after, BANS_SHOWN + 1, now_ms)?;
        let has_more = bans.len() > BANS_SHOWN;
        bans.truncate(BANS_SHOWN);
        let last = bans.last().filter(|_| has_more).cloned();
        let (next_after_miner, next_after_worker) =
            last.map_or((None, None), |ban| (Some(ban.miner), Some(ban.worker)));
        let broad = view.broad_bans(now_ms)?;
        Ok(Self {
            source,
            in_force: view.active_ban_count(now_ms)? + broad.len() as u64,
            broad: broad.into_iter().map(BroadBan::from).collect(),
            bans: bans.into_iter().map(Ban::from).collect(),
            next_after_miner,
            next_after_worker,
            of_this_node,
        })
    }
}

impl StrayCounts {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let view::StrayCounts { total: kept, unacknowledged } = view.stray_counts()?;
        Ok(Self { kept, unacknowledged })
    }
}

impl StrayBlocks {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        source: Source,
        scanned_topoheight: Option<u64>,
        stable_topoheight: Option<u64>,
    ) -> Result<Self, StateError> {
        let mut blocks = view.stray_blocks()?;
        if blocks.len() > STRAYS_SHOWN {
            blocks.sort_by_key(|block| block.acknowledgement.is_some());
            blocks.truncate(STRAYS_SHOWN);
        }
        let rescanned =
            view.wallet_history()?.rescan.map(|it| it.first_topoheight.saturating_sub(1));
        let sampled = view.network_fees()?.map(|fees| fees.last_topoheight);
        Ok(Self {
            source,
            counts: StrayCounts::read(view)?,
            kept_max: view.stray_blocks_max()?,
            looked_up_to: rescanned.or(scanned_topoheight.max(sampled)),
            stable_topoheight,
            blocks: blocks.into_iter().map(StrayBlock::from).collect(),
        })
    }
}
