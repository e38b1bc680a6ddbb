//! Previews the distribution of all unacknowledged stray blocks.
//!
//! After a restore, what a block credits depends on what the blocks before it have repaid, so the
//! previews of single blocks do not add up. The ledger's own commands are therefore applied in order,
//! to a copy of the state.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::State;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{DistributeBlock, Scheme, SettleBlock};
use raftpool_ledger::state::Overlay;
use raftpool_ledger::view::{AdoptedPart, LedgerView};
use raftpool_ledger::{
    ApplyError, EntryContext, Outcome, Rejection, StateError, StateRead, apply, compose,
};

use super::distribution::{PARTS_MAX, Plan, plan_stray, read_scheme, rejected};
use super::stray_types::{DistributionPart, PlannedBlock, StrayPlan};
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::dto::Hash;
use crate::foundation::{At, Problem, QueryParams, problem, query_params};
use crate::payouts::PayoutInspector;

/// Number of credits to miners after which a preview takes no further block. It limits the memory
/// and the time of the request.
const CREDITS_MAX: usize = 1_000_000;
/// Maximum number of blocks in a preview, each of which takes a request to a daemon.
const BLOCKS_MAX: usize = 1_000;

query_params! {
    /// Selects the scheme for the distribution of all stray blocks.
    CommonScheme {
        /// The scheme under which the blocks were found;
        /// defaults to that of the backup after a restore, and otherwise to PPLNS.
        scheme: Option<String>,
    }
}

pub(crate) async fn preview(
    admin: Admin,
    State(payouts): State<Arc<dyn PayoutInspector>>,
    params: QueryParams<CommonScheme>,
) -> AdminResult<At<StrayPlan>> {
    let chosen = params.params.scheme.as_deref().map(read_scheme).transpose()?;
    if chosen == Some(Scheme::Solo) {
        return Err(Problem::field("scheme", "each solo block needs its own finder"));
    }
    admin.catch_up().await?;
    let read = |view: &LedgerView<'_>| Ok((view.must_reconcile_payouts()?, view.stray_blocks()?));
    let (must_reconcile, mut strays) = admin.reader.read(params.min_index, read).await?.value;
    if must_reconcile {
        let detail = "lost payouts may already have paid for these blocks: reconcile the ledger \
                      first (`raftpool payout recover`)";
        return Err(Problem::new(problem::REFUSED, detail));
    }
    strays.retain(|stray| stray.acknowledgement.is_none());
    let mut scheme = chosen;
    let mut plans = Vec::new();
    for stray in strays.into_iter().rev().take(BLOCKS_MAX) {
        let plan = plan_stray(&admin, &*payouts, stray, chosen, None).await?;
        if *scheme.get_or_insert(plan.command.scheme()) != plan.command.scheme() {
            break;
        }
        plans.push(plan);
    }
    let scheme = scheme.unwrap_or(Scheme::Pplns);
    let now_ms = admin.now_ms();
    let simulated = move |state: &dyn StateRead| match simulate(state, scheme, &plans, now_ms) {
        Ok(plan) => Ok(Ok(plan)),
        Err(Failure::Rejected(rejection)) => Ok(Err(rejection)),
        Err(Failure::State(error)) => Err(error),
    };
    let At { index, ledger_time_ms, value } = admin.reader.read_state(None, simulated).await?;
    Ok(At { index, ledger_time_ms, value: value.map_err(|rejection| rejected(&rejection))? })
}

enum Failure {
    Rejected(Rejection),
    State(StateError),
}

impl From<StateError> for Failure {
    fn from(error: StateError) -> Self {
        Self::State(error)
    }
}

/// What one miner gets from all blocks, in atomic units.
#[derive(Default)]
struct Sum {
    credited: u128,
    already_paid: u128,
    repaid: u128,
}

fn simulate(
    state: &dyn StateRead,
    scheme: Scheme,
    plans: &[Plan],
    now_ms: u64,
) -> Result<StrayPlan, Failure> {
    let mut state = Overlay::new(state);
    let (mut sums, mut blocks, mut credits) = (BTreeMap::<String, Sum>::new(), Vec::new(), 0);
    for plan in plans {
        if credits >= CREDITS_MAX {
            break;
        }
        let parts = settle(&mut state, plan, now_ms)?;
        credits += parts.len();
        for part in parts {
            let sum = sums.entry(part.miner).or_default();
            sum.credited += u128::from(part.amount_atomic - part.repaid_atomic);
            sum.already_paid += u128::from(part.prepaid_atomic);
            sum.repaid += u128::from(part.repaid_atomic);
        }
        blocks.push(PlannedBlock {
            hash: Hash(plan.stray.hash),
            amount_atomic: plan.stray.amount_atomic.into(),
            mined_at_ms: plan.command.mined_at_ms,
            weights_at_ms: plan.weights.map(|weights| weights.time_ms),
            weights_block_number: plan.command.weights_block_number,
        });
    }
    let mut sums = Vec::from_iter(sums);
    sums.sort_by_key(|(_, sum)| std::cmp::Reverse(sum.credited));
    let listed = sums.iter().take(PARTS_MAX).map(|(miner, sum)| DistributionPart {
        miner: miner.clone(),
        amount_atomic: sum.credited.into(),
        already_paid_atomic: sum.already_paid.into(),
    });
    Ok(StrayPlan {
        scheme: scheme.into(),
        remaining: LedgerView::new(&state).stray_counts()?.unacknowledged,
        amount_atomic: blocks.iter().map(|block| block.amount_atomic.0).sum::<u128>().into(),
        blocks,
        miners: sums.len() as u64,
        credited_atomic: sums.iter().map(|(_, sum)| sum.credited).sum::<u128>().into(),
        repaid_atomic: sums.iter().map(|(_, sum)| sum.repaid).sum::<u128>().into(),
        parts: listed.collect(),
    })
}

/// Adopts a block, settles it as the leader would, and returns its miners' parts.
fn settle(state: &mut Overlay<'_>, plan: &Plan, now_ms: u64) -> Result<Vec<AdoptedPart>, Failure> {
    run(state, Body::AdoptBlock(plan.command.clone()), now_ms)?;
    let parts = LedgerView::new(&*state).adopted_parts(&plan.stray)?;
    let settlement = SettleBlock {
        hash: plan.command.hash.clone(),
        amount_atomic: plan.stray.amount_atomic,
        topoheight: plan.stray.topoheight,
        reason: String::new(),
    };
    run(state, Body::SettleBlock(settlement), now_ms)?;
    loop {
        let waiting = LedgerView::new(&*state).blocks_undistributed()?;
        let Some(block) = waiting.first() else {
            return Ok(parts);
        };
        run(state, Body::DistributeBlock(DistributeBlock { hash: block.hash.to_vec() }), now_ms)?;
    }
}

fn run(state: &mut Overlay<'_>, body: Body, now_ms: u64) -> Result<(), Failure> {
    let entry = EntryContext { index: LedgerView::new(&*state).index()? + 1, term: 0 };
    match apply(state, entry, &compose("preview", now_ms, body)) {
        Ok(Outcome::Rejected(rejection)) => Err(Failure::Rejected(rejection)),
        Ok(_) => Ok(()),
        Err(ApplyError::State(error)) => Err(error.into()),
        Err(error) => Err(StateError::Read(error.into()).into()),
    }
}
