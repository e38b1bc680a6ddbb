//! What this node has recently offered its miners, and whether a claim could have come from that.
//!
//! Each value is compared with the range of the recent jobs, because a region may have seen a template
//! or a combination of settings that this node has missed.

use std::collections::VecDeque;
use std::time::Duration;

use raftpool_coin_traits::TemplateInfo;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Scheme, Share};
use raftpool_ledger::schemes::is_paid_per_share;
use raftpool_ledger::settings::{SCHEMES, fee_bps, is_offered};
use raftpool_ledger::terms::{Offer, SchemeChoice};
use raftpool_stratum::{ShareLimit, limiting_window_milli};
use tokio::time::Instant;

/// How long a job is remembered after its shares have become stale. It covers late blocks, and the
/// time that a share waits for verification and a quorum.
const MEMORY: Duration = Duration::from_secs(300);
const JOBS_MAX: usize = 4_096;
/// Daemons with different tips disagree a little, and a node that has just started knows only one job.
const DIFFICULTY_TOLERANCE_PERCENT: u128 = 25;
const INCOME_TOLERANCE_PERCENT: u128 = 5;
/// How far a region's chain may be behind or ahead. It is rounded up to whole blocks.
const HEIGHT_TOLERANCE_MS: u64 = 160_000;
/// Far above what a worker can send between two reports, and too low to saturate the pool's counters.
const REJECTS_MAX: u64 = 1 << 24;
const NO_JOB: &str = "the voters' daemons provide no recent job to compare it with";

/// A template, with the terms on which it was offered.
#[derive(Debug, Clone)]
pub(super) struct Job {
    pub(super) height: u64,
    pub(super) network_difficulty: u128,
    /// 0 if the daemon has not reported it.
    pub(super) reward_atomic: u64,
    pub(super) offer: Offer,
    pub(super) limit: ShareLimit,
}

impl Job {
    /// Returns `None` if the difficulty is too high for the ledger.
    pub(super) fn new(template: &TemplateInfo, offer: Offer, limit: ShareLimit) -> Option<Self> {
        Some(Self {
            height: template.height,
            network_difficulty: template.network_difficulty.parse().ok()?,
            reward_atomic: template.miner_reward_atomic.unwrap_or(0),
            offer,
            limit,
        })
    }

    fn is_same(&self, other: &Self) -> bool {
        self.height == other.height
            && self.network_difficulty == other.network_difficulty
            && self.reward_atomic == other.reward_atomic
            && self.offer == other.offer
    }
}

pub(super) struct Offers {
    /// Oldest first, each with the last time at which its shares were not stale.
    jobs: VecDeque<(Job, Instant)>,
    is_newest_current: bool,
    tolerance_heights: u128,
}

impl Offers {
    pub(super) fn new(block_time_ms: u64) -> Self {
        let tolerance_heights = HEIGHT_TOLERANCE_MS.div_ceil(block_time_ms.max(1)).into();
        Self { jobs: VecDeque::new(), is_newest_current: false, tolerance_heights }
    }

    /// Records the current job, or that there is none.
    pub(super) fn record(&mut self, job: Option<Job>, grace_heights: u64, now: Instant) {
        self.expire(now);
        self.is_newest_current = job.is_some();
        let Some(job) = job else {
            return;
        };
        for (earlier, valid_at) in &mut self.jobs {
            if earlier.height.abs_diff(job.height) <= grace_heights {
                *valid_at = now;
            }
        }
        if self.jobs.back().is_none_or(|(newest, _)| !newest.is_same(&job)) {
            self.jobs.push_back((job, now));
        }
        if self.jobs.len() > JOBS_MAX {
            self.jobs.pop_front();
        }
    }

    pub(super) fn has_current_job(&self) -> bool {
        self.is_newest_current
    }

    /// Returns the largest share of the current job, without a miner.
    pub(super) fn largest_share(&self) -> Option<Share> {
        let (job, _) = self.jobs.back().filter(|_| self.is_newest_current)?;
        let terms_of = |login| job.offer.terms(SchemeChoice { login, ..Default::default() }).ok();
        let terms = SCHEMES.into_iter().find_map(terms_of)?;
        let window_milli = limiting_window_milli(&job.offer.settings);
        Some(Share {
            scheme: terms.scheme.into(),
            rates: terms.rates,
            difficulty: job.limit.at(saturated(job.network_difficulty), window_milli),
            network_difficulty: job.network_difficulty.to_be_bytes().to_vec(),
            height: job.height,
            expected_reward_atomic: job.reward_atomic,
            ..Share::default()
        })
    }

    /// Fails unless this node could recently have offered all of a command's work. The error contains
    /// no text of the command.
    pub(super) fn check(&mut self, command: &Command, now: Instant) -> Result<(), String> {
        self.expire(now);
        if let Some(Body::CreditShares(batch)) = &command.body
            && batch.workers.iter().flat_map(|it| &it.rejects).any(|it| it.count > REJECTS_MAX)
        {
            return Err("it reports implausibly many rejected shares".to_owned());
        }
        let shares = shares_of(command);
        if shares.is_empty() {
            return Ok(());
        }
        let mut bounds = self.bounds().ok_or(NO_JOB)?;
        if let Some(Body::RecordBlock(block)) = &command.body {
            Range::exactly(shares[0].height.into()).check("block height", block.height)?;
            // A block is proposed until it is stored, however long its node was cut off.
            bounds.height.low = 0;
        }
        let result = shares.iter().try_for_each(|share| bounds.check(share));
        // Without a current job, the bounds are outdated, and a healthy region soon leaves them.
        result.map_err(|problem| if self.is_newest_current { problem } else { NO_JOB.to_owned() })
    }

    fn expire(&mut self, now: Instant) {
        self.jobs.retain(|(_, valid_at)| now.duration_since(*valid_at) <= MEMORY);
    }

    fn bounds(&self) -> Option<Bounds> {
        let jobs = || self.jobs.iter().map(|(job, _)| job);
        let settings = || jobs().map(|job| &job.offer.settings);
        let fees_of = |scheme| {
            let offering = settings().filter(|it| is_offered(it, scheme));
            Some((scheme, Range::of(offering.map(|it| fee_bps(it, scheme)))?))
        };
        let heights = Range::of(jobs().map(|job| job.height))?;
        let rewards = Range::of(jobs().map(|job| job.reward_atomic).filter(|it| *it > 0));
        let network_fees = Range::of(jobs().map(|job| job.offer.network_fees_atomic))?;
        Some(Bounds {
            height: Range {
                low: heights.low.saturating_sub(self.tolerance_heights),
                high: heights.high + self.tolerance_heights,
            },
            network_difficulty: Range::of(jobs().map(|job| job.network_difficulty))?
                .widened(DIFFICULTY_TOLERANCE_PERCENT),
            reward_atomic: rewards.unwrap_or(Range::exactly(0)).widened(INCOME_TOLERANCE_PERCENT),
            network_fees_atomic: Range { low: 0, ..network_fees.widened(INCOME_TOLERANCE_PERCENT) },
            fee_bps: SCHEMES.into_iter().filter_map(fees_of).collect(),
            donation_bps: Range::of(settings().map(|it| it.donation_bps))?,
            window_milli: settings().map(limiting_window_milli).max()?,
            limit: jobs().next_back()?.limit,
        })
    }
}

/// Returns the shares that a command would credit.
pub(super) fn shares_of(command: &Command) -> &[Share] {
    match &command.body {
        Some(Body::CreditShares(batch)) => &batch.shares,
        Some(Body::RecordBlock(block)) => block.share.as_slice(),
        _ => &[],
    }
}

/// The values that a share may claim.
struct Bounds {
    height: Range,
    network_difficulty: Range,
    reward_atomic: Range,
    network_fees_atomic: Range,
    /// For each scheme that was offered.
    fee_bps: Vec<(Scheme, Range)>,
    donation_bps: Range,
    window_milli: u32,
    limit: ShareLimit,
}

impl Bounds {
    fn check(&self, share: &Share) -> Result<(), String> {
        // A voter's daemon can be stuck before it counts as unhealthy. That also explains any
        // difference in difficulty or reward, so this check comes first.
        if u128::from(share.height) > self.height.high {
            return Err(format!("the voters' daemons are behind its height of {}", share.height));
        }
        let network_difficulty =
            network_difficulty_of(share).ok_or("its network difficulty has more than 128 bits")?;
        self.network_difficulty.check("network difficulty", network_difficulty)?;
        self.height.check("height", share.height)?;
        // Without a reward, the ledger uses that of an earlier share.
        if share.expected_reward_atomic != 0 {
            self.reward_atomic.check("reward", share.expected_reward_atomic)?;
        }
        let limit = u128::from(self.limit.at(saturated(network_difficulty), self.window_milli));
        // A coin's protocol may round a difficulty up by 0.1 %.
        let sizes = Range { low: 1, high: limit + limit.div_ceil(1_000) };
        sizes.check("share difficulty", share.difficulty)?;
        self.check_terms(share)
    }

    fn check_terms(&self, share: &Share) -> Result<(), String> {
        let fees_of = |scheme| self.fee_bps.iter().find(|it| it.0 == scheme).map(|it| it.1);
        let fees = fees_of(share.scheme()).ok_or("its scheme is not offered")?;
        let rates = share.rates.ok_or("it states no fee")?;
        fees.check("fee in basis points", rates.fee_bps)?;
        self.donation_bps.check("donation in basis points", rates.donation_bps)?;
        let network_fees = match share.scheme() {
            Scheme::Fpps => self.network_fees_atomic,
            _ => Range::exactly(0),
        };
        network_fees.check("income from transaction fees", rates.network_fees_atomic)?;
        let is_fallback =
            share.scheme() == Scheme::Pplns && is_paid_per_share(rates.fallback_from());
        if rates.fallback_from != 0 && !is_fallback {
            return Err("its scheme cannot replace the one that it names".to_owned());
        }
        Ok(())
    }
}

/// Includes both ends.
#[derive(Clone, Copy)]
struct Range {
    low: u128,
    high: u128,
}

impl Range {
    fn exactly(value: u128) -> Self {
        Self { low: value, high: value }
    }

    fn of(values: impl Iterator<Item = impl Into<u128>>) -> Option<Self> {
        values
            .map(|value| Self::exactly(value.into()))
            .reduce(|all, one| Self { low: all.low.min(one.low), high: all.high.max(one.high) })
    }

    /// Moves both ends outwards by the same factor.
    fn widened(self, percent: u128) -> Self {
        Self {
            low: self.low - self.low.saturating_mul(percent) / (100 + percent),
            high: self.high.saturating_add(self.high.saturating_mul(percent) / 100),
        }
    }

    fn check(self, subject: &str, claimed: impl Into<u128>) -> Result<(), String> {
        let Self { low, high } = self;
        let claimed = claimed.into();
        if (low..=high).contains(&claimed) {
            return Ok(());
        }
        let expected = if low == high { low.to_string() } else { format!("{low} to {high}") };
        Err(format!("its {subject} is {claimed} instead of {expected}"))
    }
}

fn network_difficulty_of(share: &Share) -> Option<u128> {
    let digits = share.network_difficulty.iter().copied().map(u128::from);
    (digits.len() <= size_of::<u128>()).then(|| digits.fold(0, |number, digit| number << 8 | digit))
}

fn saturated(difficulty: u128) -> u64 {
    u64::try_from(difficulty).unwrap_or(u64::MAX)
}
