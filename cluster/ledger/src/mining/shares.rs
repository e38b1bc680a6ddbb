//! Credits accepted shares and records the nodes' worker reports.

mod batches;
pub mod schemes;
pub mod terms;
pub(crate) mod view;
mod workers;

pub use workers::WORKERS_PER_MINER_MAX;

use std::collections::BTreeMap;

use raftpool_base::time::MINUTE_MS;
use raftpool_proto::command::{Account, CreditShares, Scheme, Settings, Share};
use raftpool_proto::ledger::EntryKind;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::accounting::fees::{self, Fee, set_aside_bps};
use crate::accounting::journal::Subject;
use crate::accounting::miners::OpenMiner;
use crate::mining::series::{self, Rejects, Work};
use crate::mining::{luck, meter, referred, retirement, score, window};
use crate::storage::arithmetic::{add, add_wide};
use crate::storage::error::{ApplyError, CommandError};
use crate::storage::key;
use crate::storage::outcome::Outcome;
use crate::storage::record::{decode_u128, encode_u128};
use crate::storage::step::Owner;
use crate::storage::version::Rule;
use schemes::{AdmittedShare, SchemeSelector};
use workers::{WorkerTotals, clamp_for_meter, close_worker, credit_worker, open_worker, report};

/// Maximum number of shares, and of worker reports, in one batch.
pub const BATCH_ITEMS_MAX: usize = 65_536;

pub(crate) fn credit(
    draft: &mut Draft<'_>,
    settings: &Settings,
    command: &CreditShares,
) -> Result<Outcome, CommandError> {
    let Some(batch) = &command.batch else {
        return Err(invalid("batch", "is missing").into());
    };
    if command.shares.len() > BATCH_ITEMS_MAX || command.workers.len() > BATCH_ITEMS_MAX {
        return Err(invalid("shares", "must be at most 65536 per batch").into());
    }
    if !batches::admit(draft, batch)? {
        return Ok(Outcome::AlreadyCredited);
    }
    let mut accepted = Vec::with_capacity(command.shares.len());
    let mut rejected = Vec::new();
    let mut selector = SchemeSelector::new(settings);
    for (share, position) in command.shares.iter().zip(0_u32..) {
        let work = score::check(draft, share);
        match work.and_then(|work| selector.admit(draft, work)) {
            Ok(admitted) => accepted.push(admitted),
            Err(CommandError::Rejected(rejection)) => rejected.push((position, rejection)),
            Err(fatal) => return Err(fatal),
        }
    }
    selector.close(draft);
    credit_work(draft, settings, &accepted)?;
    report(draft, &command.workers)?;
    let credited = u32::try_from(accepted.len()).unwrap_or(u32::MAX);
    Ok(Outcome::SharesCredited { credited, rejected })
}

pub(crate) fn has_referral_code(share: &Share) -> bool {
    !share.referral_code.is_empty()
}

/// One miner's totals within a batch.
#[derive(Default)]
struct MinerTotals<'a> {
    sum: Work,
    window_score: u128,
    /// Expected blocks, as a score.
    expected_score: u128,
    paid: PaidWork,
    workers: BTreeMap<&'a str, WorkerTotals>,
    /// Referral code of the miner's first share in the batch.
    referral_code: &'a str,
}

/// Work that is paid immediately, under PPS or FPPS.
#[derive(Debug, Clone, Copy, Default)]
struct PaidWork {
    shares: u64,
    score: u128,
    /// `payment` and `fee` are in units of 2^-64 of an atomic unit.
    payment: u128,
    fee: u128,
}

/// Credits work to miners, workers, the pool and the PPLNS window, writing each record once.
pub(crate) fn credit_work(
    draft: &mut Draft<'_>,
    settings: &Settings,
    accepted: &[AdmittedShare<'_>],
) -> Result<(), CommandError> {
    if accepted.is_empty() {
        return Ok(());
    }
    let mut order: Vec<&str> = Vec::new();
    let mut parts: BTreeMap<&str, MinerTotals<'_>> = BTreeMap::new();
    let mut pool = Work::default();
    let mut round_score = 0;
    let records_schemes = draft.has_rule(Rule::WorkerSchemes)?;
    for AdmittedShare { work, scheme, rates, payment, fee } in accepted {
        let part = parts.entry(work.miner).or_insert_with(|| {
            order.push(work.miner);
            MinerTotals { referral_code: work.referral_code, ..MinerTotals::default() }
        });
        part.sum.add(work.difficulty);
        part.expected_score += luck::expected_score(work.score);
        let worker = part.workers.entry(work.worker).or_default();
        worker.work.add(work.difficulty);
        worker.name_source = worker.name_source.max(work.name_source);
        if records_schemes {
            worker.scheme = *scheme;
            worker.fallback_from = rates.fallback_from();
        }
        match scheme {
            Scheme::Pplns => part.window_score += work.score,
            Scheme::Pps | Scheme::Fpps => {
                part.paid.shares += 1;
                part.paid.score = part.paid.score.saturating_add(work.score);
                part.paid.payment += payment;
                part.paid.fee += fee;
            }
            Scheme::Unspecified | Scheme::Solo => {}
        }
        pool.add(work.difficulty);
        round_score += work.score;
    }
    let expected_score = parts.values().map(|part| part.expected_score).sum();
    credit_pool(draft, pool, round_score, expected_score)?;
    let mut scores = Vec::with_capacity(order.len());
    let set_aside_bps = set_aside_bps(settings);
    for address in order {
        let part = &parts[address];
        let number = credit_miner(draft, address, part, set_aside_bps)?;
        scores.push((number, part.window_score));
    }
    window::append(draft, settings, &scores)
}

fn credit_pool(
    draft: &mut Draft<'_>,
    work: Work,
    round_score: u128,
    expected_score: u128,
) -> Result<(), CommandError> {
    let mut totals = draft.get_or_default(&key::totals())?;
    totals.shares = add(totals.shares, work.shares, "number of shares")?;
    totals.work = encode_u128(add_wide(decode_u128(&totals.work)?, work.work, "pool work")?);
    // Saturating is safe: the round effort is only displayed and does not affect payments.
    let round_score = decode_u128(&totals.round_score)?.saturating_add(round_score);
    totals.round_score = encode_u128(round_score);
    luck::count_work(draft, None, &mut totals.luck, expected_score)?;
    let meter = totals.meter.get_or_insert_default();
    let is_new_minute = meter.newest_minute != draft.time_ms / MINUTE_MS;
    if is_new_minute && draft.has_rule(Rule::RetiredWorkers)? {
        retirement::step(draft)?;
    }
    meter::add(meter, draft.time_ms, clamp_for_meter(work.work));
    let no_rejects = Rejects::new();
    series::record_work(draft, Owner::Pool, &mut totals.running, work, &no_rejects)?;
    draft.put(key::totals(), &totals);
    Ok(())
}

/// Credits a miner's work and returns the miner's number.
fn credit_miner(
    draft: &mut Draft<'_>,
    address: &str,
    part: &MinerTotals<'_>,
    set_aside_bps: u32,
) -> Result<u64, CommandError> {
    let is_referred = !part.referral_code.is_empty() && draft.get(&key::miner(address))?.is_none();
    let mut open = draft.open_miner(address)?;
    if is_referred {
        referred::bind_from_login(draft, open.miner.number, part.referral_code)?;
    }
    if part.paid.shares > 0 {
        pay(draft, &mut open, part.paid, set_aside_bps)?;
    }
    let miner = &mut open.miner;
    for (name, totals) in &part.workers {
        let mut open = open_worker(draft, address, name, miner)?;
        credit_worker(draft, address, miner.number, &mut open, *totals)?;
        close_worker(draft, address, miner, open);
    }
    if miner.shares == 0 {
        miner.first_share_ms = draft.time_ms;
    }
    miner.shares = add(miner.shares, part.sum.shares, "miner shares")?;
    miner.work = encode_u128(add_wide(decode_u128(&miner.work)?, part.sum.work, "miner work")?);
    miner.last_share_ms = draft.time_ms;
    luck::count_work(draft, Some(address), &mut miner.luck, part.expected_score)?;
    let number = miner.number;
    let no_rejects = Rejects::new();
    let owner = Owner::Miner(number);
    series::record_work(draft, owner, &mut miner.running, part.sum, &no_rejects)?;
    draft.close_miner(open)?;
    Ok(number)
}

/// Pays for work from the reserve. Fractions of an atomic unit stay in the reserve until they add
/// up to a whole unit.
fn pay(
    draft: &mut Draft<'_>,
    open: &mut OpenMiner,
    paid: PaidWork,
    set_aside_bps: u32,
) -> Result<(), CommandError> {
    let amount_atomic = whole_units(paid.payment, &mut open.miner.paid_work_fraction)?;
    draft.begin_entry(EntryKind::WorkPaid, Subject::Pool, "");
    draft.transfer_for(open, Account::Reserve, Account::Mature, amount_atomic)?;
    if paid.fee > 0 {
        let fraction = &mut open.miner.open_fees.get_or_insert_default().fraction;
        let amount_atomic = whole_units(paid.fee, fraction)?;
        let fee = Fee { amount_atomic, kept_atomic: amount_atomic, account: Account::Reserve };
        let set_aside_atomic = fees::record(draft, open, &fee, set_aside_bps)?;
        draft.transfer(Account::Reserve, Account::Incentives, set_aside_atomic)?;
    }
    draft.record_paid_work(open.miner.number, paid.shares, paid.score)
}

/// Adds `fraction` to `amount`, both in units of 2^-64 of an atomic unit. Returns the whole atomic
/// units and stores the remainder in `fraction`.
fn whole_units(amount: u128, fraction: &mut u64) -> Result<u64, ApplyError> {
    let sum = amount + u128::from(*fraction);
    // The low 64 bits.
    *fraction = (sum & u128::from(u64::MAX)) as u64;
    u64::try_from(sum >> 64).map_err(|_| ApplyError::Overflow { what: "batch payment" })
}
