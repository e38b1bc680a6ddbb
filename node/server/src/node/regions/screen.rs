//! The leader's decision about a region's command, and its alarm about those that it keeps rejecting.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use raftpool_alarms::{Alarm, AlarmKind};
use raftpool_ledger::StateError;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, CreditShares};
use raftpool_ledger::view::LedgerView;
use tokio::time::Instant;

use super::allowance::{Allowance, work_of};
use super::cap::Cap;
use super::offers::shares_of;

/// How long the same work must be rejected to raise the alarm. A region may be briefly ahead.
const ALARM_AFTER: Duration = Duration::from_secs(5);
/// How long the alarm outlasts its cause.
const ALARM_HOLD: Duration = Duration::from_secs(120);
/// Number of charged commands, and of rejected ones, that are remembered for each region. It is
/// several times what an honest node has in flight.
const COMMANDS_MAX: usize = 64;

/// What the ledger says about a command.
#[derive(Debug, Clone, Copy)]
pub(super) struct Standing {
    /// Whether its batch or block is in the ledger, so that it can have no effect.
    is_repeated: bool,
    pub(super) cap: Cap,
}

impl Standing {
    pub(super) fn read(
        view: &LedgerView<'_>,
        command: &Command,
        cap: Cap,
    ) -> Result<Self, StateError> {
        let is_repeated = match &command.body {
            Some(Body::CreditShares(CreditShares { batch: Some(batch), .. })) => {
                view.is_batch_applied(batch)?
            }
            Some(Body::RecordBlock(block)) => match block.hash.as_slice().try_into() {
                Ok(hash) => view.block(hash)?.is_some(),
                Err(_) => false,
            },
            _ => false,
        };
        Ok(Self { is_repeated, cap })
    }
}

#[derive(Default)]
pub(super) struct Screen {
    /// By node ID.
    regions: BTreeMap<u64, Region>,
    /// The highest amount by which the ledger's work has exceeded what this node has admitted from
    /// regions. It grows with the trusted nodes' work, and rests while admitted work is not applied.
    verified_work: u128,
}

impl Screen {
    /// Decides whether a command enters the log, given the check of its `price`.
    ///
    /// A repeated command always does, because its node must learn the first outcome (guarantee P1).
    pub(super) fn admit(
        &mut self,
        node_id: u64,
        command: &Command,
        price: Result<(), String>,
        standing: Standing,
        now: Instant,
    ) -> Result<(), String> {
        let region = self.region(node_id, standing.cap, now);
        let work = Work::of(command);
        let result = if standing.is_repeated {
            Ok(())
        } else {
            price.and_then(|()| region.charge(work, command, standing.cap, now))
        };
        region.record(work, &result, now);
        result
    }

    /// Decides whether a region should serve miners, given the check of its sample's `price`.
    pub(super) fn check_sample(
        &mut self,
        node_id: u64,
        price: Result<(), String>,
        cap: Cap,
        now: Instant,
    ) -> Result<(), String> {
        let region = self.region(node_id, cap, now);
        region.record(Work::Sample, &price, now);
        price?;
        if region.allowance.is_exceeded() {
            region.exceeded = Some((cap, now));
            return Err(cap.problem());
        }
        Ok(())
    }

    pub(super) fn alarms(&self, now: Instant) -> Vec<Alarm> {
        let alarm = |(node_id, region): (&u64, &Region)| {
            let detail = format!("rejects the work of node {node_id}: {}", region.problem(now)?);
            Some(Alarm::new(AlarmKind::RegionRejected, detail))
        };
        self.regions.iter().filter_map(alarm).collect()
    }

    fn region(&mut self, node_id: u64, cap: Cap, now: Instant) -> &mut Region {
        let admitted: u128 = self.regions.values().map(|region| region.admitted_work).sum();
        self.verified_work = self.verified_work.max(cap.pool_work.saturating_sub(admitted));
        let region = self.regions.entry(node_id).or_default();
        region.allowance.advance(cap, self.verified_work, now);
        region.rejections.retain(|_, rejection| is_recent(rejection.last_at, now));
        region
    }
}

/// Identifies work across attempts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Work {
    Sample,
    /// The hash of a command's body. Its ID would not do, because a second body could reuse it.
    Proposed([u8; 32]),
}

impl Work {
    fn of(command: &Command) -> Self {
        let mut bytes = Vec::new();
        if let Some(body) = &command.body {
            body.encode(&mut bytes);
        }
        Self::Proposed(blake3::hash(&bytes).into())
    }
}

#[derive(Default)]
struct Region {
    allowance: Allowance,
    /// The work of all charged commands.
    admitted_work: u128,
    /// The latest charged commands, which may be repeated before they are applied.
    charged: VecDeque<Work>,
    /// The work whose latest attempt was rejected.
    rejections: BTreeMap<Work, Rejection>,
    /// The cap that was last exceeded, and when.
    exceeded: Option<(Cap, Instant)>,
}

struct Rejection {
    first_at: Instant,
    last_at: Instant,
    problem: String,
}

impl Region {
    fn charge(
        &mut self,
        work: Work,
        command: &Command,
        cap: Cap,
        now: Instant,
    ) -> Result<(), String> {
        if self.charged.contains(&work) {
            return Ok(());
        }
        let fits = self.allowance.charge(shares_of(command));
        if self.allowance.is_exceeded() {
            self.exceeded = Some((cap, now));
        }
        if !fits {
            return Err(cap.problem());
        }
        self.admitted_work += work_of(shares_of(command));
        self.charged.push_front(work);
        self.charged.truncate(COMMANDS_MAX);
        Ok(())
    }

    fn record(&mut self, work: Work, result: &Result<(), String>, now: Instant) {
        let first_at = self.rejections.remove(&work).map_or(now, |earlier| earlier.first_at);
        if let Err(problem) = result
            && (work == Work::Sample || self.rejections.len() < COMMANDS_MAX)
        {
            let rejection = Rejection { first_at, last_at: now, problem: problem.clone() };
            self.rejections.insert(work, rejection);
        }
    }

    fn problem(&self, now: Instant) -> Option<String> {
        for (work, Rejection { first_at, last_at, problem }) in &self.rejections {
            // A block is proposed indefinitely, also after its node's daemon has been corrected.
            let found_at = if *work == Work::Sample { *last_at } else { *first_at };
            if *last_at - *first_at >= ALARM_AFTER && is_recent(found_at, now) {
                return Some(problem.clone());
            }
        }
        let (cap, at) = self.exceeded?;
        is_recent(at, now).then(|| cap.problem())
    }
}

fn is_recent(at: Instant, now: Instant) -> bool {
    now.duration_since(at) < ALARM_HOLD
}
