//! A naive reference model of the ledger. It stores the full history and derives every result from
//! it with wide integers.
//!
//! Work is laid out on a line in order of arrival. The window is a suffix of that line, starting at
//! the highest value that the total minus the window size has had so far.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, BanWorker, Command, ConfirmPayout, CreateToken, CreditShares, ExecutedSpend, LiftBan,
    MoveFunds, NetworkFeePayer, OrphanBlock, PaidTo, PausePayouts, Payee, PublishNetworkSample,
    ReconcilePayouts, RecordBlock, ReleasePayout, ReopenBlock, ReservePayout, Scheme, Settings,
    SettleBlock, Share, SignPayout,
};
use raftpool_ledger::reserve::ReserveLevel;
use raftpool_ledger::view::{Accounts, LedgerView, PayoutStatus};
use raftpool_ledger::{BLOCK_SCORE, Outcome};
use ruint::aliases::U256;

use super::incentives::IncentiveModel;
use super::rules::Rules;

const MAX_SUPPLY: u64 = 1_840_000_000_000_000;

/// The expected outcome of a command. `None` is a rejection.
pub type Expected = Option<String>;

/// Reduces an outcome to the detail that the model predicts.
pub fn summary(outcome: &Outcome) -> Expected {
    match outcome {
        Outcome::Rejected(_) => None,
        Outcome::SharesCredited { credited, rejected } => {
            Some(format!("credited {credited}, refused {}", rejected.len()))
        }
        other => Some(format!("{other:?}")),
    }
}

#[derive(Default)]
pub struct Model {
    settings: Option<Settings>,
    paused: bool,
    must_reconcile: bool,
    epochs: BTreeMap<u64, u64>,
    batches: BTreeSet<(u64, u64, u64)>,
    /// The miner and score of all PPLNS work, in order of arrival.
    pplns_work: Vec<(String, u128)>,
    window_start: u128,
    work: BTreeMap<String, u128>,
    blocks: BTreeMap<Vec<u8>, Block>,
    miners: BTreeMap<String, MinerFunds>,
    accounts: PoolAccounts,
    pps: PpsState,
    /// First topoheight and fees of each published network sample.
    samples: Vec<(u64, u64)>,
    payouts: Vec<Payout>,
    transactions: BTreeMap<Vec<u8>, usize>,
    /// Hash, worker and expiry, keyed by address and token ID.
    tokens: BTreeMap<(String, Vec<u8>), Token>,
    token_required: BTreeSet<String>,
    time_ms: u64,
    /// Ban expiry by worker, including expired bans.
    bans: BTreeMap<(String, String), u64>,
    rules: Rules,
    pub incentives: IncentiveModel,
    /// 0 until a version is finalized.
    finalized_version: u32,
}

type Token = (Vec<u8>, String, u64);

struct AcceptedShare {
    miner: String,
    scheme: Scheme,
    difficulty: u64,
    score: u128,
    /// `payment` and `fee` are in 2^-64 atomic units.
    payment: u128,
    fee: u128,
}

#[derive(Default, Debug, PartialEq)]
struct MinerFunds {
    balance: u64,
    in_flight: u64,
    paid: u64,
    network_fees: u64,
    /// Fractional PPS and FPPS earnings, in 2^-64 atomic units.
    fraction: u128,
}

#[derive(Default, Debug, PartialEq)]
struct PoolAccounts {
    income: u64,
    deposits: u64,
    reconciled: u64,
    reserve: u64,
    fees: BTreeMap<i32, u64>,
    donations: u64,
    rounding: u64,
    fee_budget: u64,
    network_fees_pool: u64,
}

/// The block reward and income from the latest PPS or FPPS share, and whether the reserve is
/// exhausted.
#[derive(Default)]
struct PpsState {
    is_exhausted: bool,
    reward: u64,
    income: u64,
}

struct Block {
    finder: String,
    scheme: Scheme,
    fee_bps: u32,
    donation_bps: u32,
    expected: u64,
    weights: BTreeMap<String, u128>,
    is_final: bool,
    is_orphaned: bool,
    has_lost_weights: bool,
    height: u64,
    heights_late: u32,
    /// The amount received, once the block is settled.
    paid: Option<u64>,
}

struct Payout {
    nonce: u64,
    payees: Vec<Payee>,
    variants: BTreeMap<Vec<u8>, SignPayout>,
    end: Option<PayoutEnd>,
    needs_approval: bool,
    is_approved: bool,
    /// The pool's fee budget by source scheme, in spending order.
    pool_budget: Vec<(i32, u64)>,
    reserved_at_ms: u64,
}

enum PayoutEnd {
    Confirmed(Vec<u8>),
    Released,
    Abandoned { keeps_nonce: bool },
}

impl Model {
    pub fn apply(&mut self, term: u64, command: &Command) -> Expected {
        self.time_ms = self.time_ms.max(command.proposed_at_ms);
        match command.body.as_ref().unwrap() {
            Body::BanWorker(ban) => self.ban(ban),
            Body::LiftBan(lift) => self.lift(lift),
            Body::ChangeSettings(change) => {
                let settings = change.settings.clone()?;
                self.incentives.set_rules(&settings, self.time_ms)?;
                self.settings = Some(settings);
                Some("Done".into())
            }
            Body::CreditMiners(_) => self.credit_day(),
            body @ (Body::RegisterUser(_)
            | Body::LogIn(_)
            | Body::ManageUser(_)
            | Body::ByUser(_)) => self.apply_user_command(body),
            Body::CreditShares(batch) => self.credit(batch),
            Body::RecordBlock(block) => self.record(block),
            Body::SettleBlock(block) => self.settle(block),
            Body::DistributeBlock(block) => {
                let is_settled = self.blocks.get(&block.hash)?.paid.is_some();
                is_settled.then(|| "Done".into())
            }
            Body::MoveFunds(funds) => self.move_funds(funds),
            Body::PublishNetworkSample(sample) => self.publish(sample),
            Body::OrphanBlock(block) => self.orphan(block),
            Body::ReopenBlock(block) => self.reopen(block),
            Body::ReservePayout(payout) if payout.term != term => None,
            Body::ReservePayout(payout) => self.reserve(payout),
            Body::SignPayout(payout) if payout.term != term => None,
            Body::SignPayout(payout) => self.sign(payout),
            Body::ConfirmPayout(payout) => self.confirm(payout),
            Body::ReleasePayout(payout) if payout.term != term => None,
            Body::ReleasePayout(payout) => self.release(payout),
            Body::PausePayouts(pause) => self.pause(pause),
            Body::ReconcilePayouts(found) => self.reconcile(found),
            body @ (Body::ApprovePayout(_) | Body::RejectPayout(_) | Body::AbandonPayout(_)) => {
                self.apply_operator_decision(body)
            }
            body @ (Body::OpenOwnerSession(_)
            | Body::CloseOwnerSession(_)
            | Body::ChangeByOwner(_)) => self.apply_owner_command(body),
            Body::RecordRestore(begin) => {
                self.rules.owners.end_all();
                self.finalized_version = self.finalized_version.max(begin.version);
                Some("Done".into())
            }
            Body::FinalizeVersion(finalize) if finalize.term != term => None,
            Body::FinalizeVersion(finalize) => self.finalize(finalize.version),
            Body::CreateToken(creation) => self.create_token(creation),
            Body::RevokeToken(revoke) => {
                let key = (revoke.miner.clone(), revoke.token_id.clone());
                self.tokens.remove(&key).map(|_| "Done".into())
            }
            Body::RequireToken(rule) => {
                if rule.is_required {
                    self.token_required.insert(rule.miner.clone())
                } else {
                    self.token_required.remove(&rule.miner)
                };
                Some("Done".into())
            }
            body => {
                let is_known = |miner: &str| self.miners.contains_key(miner);
                let settings = self.settings.as_ref().unwrap();
                self.rules.apply(body, is_known, settings)
            }
        }
    }

    fn credit_day(&mut self) -> Expected {
        let run = self.incentives.run(self.time_ms / DAY_MS, &self.rules.held);
        for (miner, amount) in run.credited {
            self.miners.get_mut(&miner).unwrap().balance += amount;
        }
        let PoolAccounts { reserve, fees, .. } = &mut self.accounts;
        for (source, amount) in run.returned {
            match source {
                Account::Reserve => *reserve += amount,
                Account::FeesSolo => *fees.entry(Scheme::Solo.into()).or_default() += amount,
                _ => *fees.entry(Scheme::Pplns.into()).or_default() += amount,
            }
        }
        Some("Done".into())
    }

    fn apply_user_command(&mut self, body: &Body) -> Expected {
        let people = &mut self.incentives.people;
        people.apply(body, &mut self.rules.owners, self.time_ms)?;
        Some("Done".into())
    }

    fn pause(&mut self, pause: &PausePayouts) -> Expected {
        if !pause.paused && self.must_reconcile {
            return None;
        }
        self.paused = pause.paused;
        self.must_reconcile |= pause.paused && pause.until_reconciled;
        Some("Done".into())
    }

    fn finalize(&mut self, version: u32) -> Expected {
        if version < self.finalized_version.max(1) {
            return None;
        }
        self.finalized_version = version;
        Some("Done".into())
    }

    fn orphan(&mut self, command: &OrphanBlock) -> Expected {
        let block = self.blocks.get_mut(&command.hash);
        let block = block.filter(|block| !block.is_final)?;
        block.is_final = true;
        block.is_orphaned = true;
        let has_weights = matches!(block.scheme, Scheme::Pplns | Scheme::Unspecified);
        block.has_lost_weights = has_weights && !command.keeps_weights;
        Some("Done".into())
    }

    fn reopen(&mut self, command: &ReopenBlock) -> Expected {
        let block = self.blocks.get_mut(&command.hash);
        let block = block.filter(|block| block.is_orphaned && !block.has_lost_weights)?;
        block.is_final = false;
        block.is_orphaned = false;
        Some("Done".into())
    }

    /// Applies an operator's approval, rejection or abandonment of a payout.
    fn apply_operator_decision(&mut self, body: &Body) -> Expected {
        match body {
            Body::ApprovePayout(approve) => {
                let open = self.open_with_id(approve.payout_id)?;
                let payout = &mut self.payouts[open];
                payout.is_approved |= payout.needs_approval;
                payout.needs_approval.then(|| "Done".into())
            }
            Body::RejectPayout(reject) => {
                let open = self.open_with_id(reject.payout_id)?;
                if !self.payouts[open].variants.is_empty() {
                    return None;
                }
                self.refund_payout(open, PayoutEnd::Released);
                self.paused = true;
                Some("Done".into())
            }
            Body::AbandonPayout(abandon) => {
                let position = (abandon.payout_id as usize).checked_sub(1)?;
                if matches!(self.payouts.get(position)?.end, Some(PayoutEnd::Abandoned { .. })) {
                    return Some("Done".into());
                }
                let open = self.open_with_id(abandon.payout_id)?;
                if self.payouts[open].variants.is_empty() || !self.paused {
                    return None;
                }
                let keeps_nonce = abandon.keeps_nonce;
                self.refund_payout(open, PayoutEnd::Abandoned { keeps_nonce });
                Some("Done".into())
            }
            _ => None,
        }
    }

    fn apply_owner_command(&mut self, body: &Body) -> Expected {
        let is_known = |miner: &String| self.miners.contains_key(miner);
        match body {
            Body::OpenOwnerSession(open) => {
                let is_known = is_known(&open.miner);
                let version = self.finalized_version;
                let owners = &mut self.rules.owners;
                owners.open(open, self.time_ms, is_known, version)
            }
            Body::CloseOwnerSession(close) => self.rules.owners.close(close, self.time_ms),
            Body::ChangeByOwner(change) => {
                let is_known = is_known(&change.miner);
                let settings = self.settings.as_ref().unwrap();
                let done = self.rules.change(change, is_known, settings, self.time_ms)?;
                if !change.referral_code.is_empty() {
                    let people = &mut self.incentives.people;
                    let bound = people.bind(&change.miner, &change.referral_code, self.time_ms);
                    self.incentives.count_case(bound.unwrap_or_else(|reason| reason), true);
                    bound.ok()?;
                }
                Some(done)
            }
            _ => None,
        }
    }

    fn create_token(&mut self, creation: &CreateToken) -> Expected {
        if creation.expires_at_ms == 1 {
            return None;
        }
        let key = (creation.miner.clone(), creation.token_hash[..8].to_vec());
        let hash = creation.token_hash.clone();
        let worker = creation.worker.clone();
        let token = (hash, worker, creation.expires_at_ms);
        let known = self.tokens.entry(key).or_insert(token);
        (known.0 == creation.token_hash).then(|| "Done".into())
    }

    fn lift(&mut self, lift: &LiftBan) -> Expected {
        let worker = (lift.miner.clone(), lift.worker.clone());
        let until_ms = self.bans.remove(&worker)?;
        (until_ms > self.time_ms).then(|| "Done".into())
    }

    fn ban(&mut self, ban: &BanWorker) -> Expected {
        if ban.until_ms <= self.time_ms {
            return None;
        }
        let worker = (ban.miner.clone(), ban.worker.clone());
        let until_ms = self.bans.entry(worker).or_default();
        *until_ms = (*until_ms).max(ban.until_ms);
        Some("Done".into())
    }

    fn credit(&mut self, command: &CreditShares) -> Expected {
        let batch = command.batch.as_ref().unwrap();
        let newest = self.epochs.get(&batch.node_id).copied().unwrap_or_default();
        let mut known = self
            .batches
            .iter()
            .filter(|(node, epoch, _)| *node == batch.node_id && *epoch == batch.epoch);
        let highest = known.next_back().map_or(0, |(_, _, sequence)| *sequence);
        if batch.sequence == 0 || batch.epoch < newest {
            return None;
        }
        if highest >= 4096 && batch.sequence <= highest - 4096 {
            return None;
        }
        if !self.batches.insert((batch.node_id, batch.epoch, batch.sequence)) {
            return Some("AlreadyCredited".into());
        }
        self.epochs.insert(batch.node_id, batch.epoch);
        let accepted = self.assign(&command.shares, false);
        let rejected = command.shares.len() - accepted.len();
        self.record_shares(&accepted);
        Some(format!("credited {}, refused {rejected}", accepted.len()))
    }

    /// Accepts consecutive samples of ten blocks each.
    fn publish(&mut self, sample: &PublishNetworkSample) -> Expected {
        let known = (sample.first_topoheight, sample.fees_atomic);
        let last = self.samples.last().copied();
        if last.is_none_or(|(first, _)| first + 10 == known.0) {
            self.samples.push(known);
        } else if !self.samples.contains(&known) {
            return None;
        }
        Some("Done".into())
    }

    fn average_fees(&self) -> u64 {
        let mut fees: Vec<u64> = self.samples.iter().map(|(_, fees)| *fees).collect();
        fees.sort_unstable();
        let left_out = fees.len() / 10;
        let counted = &fees[left_out..fees.len() - left_out];
        let blocks = 10 * counted.len() as u64;
        counted.iter().sum::<u64>().checked_div(blocks).unwrap_or(0)
    }

    /// Returns the accepted shares of one command, with their schemes and payments.
    fn assign(&mut self, shares: &[Share], is_finder: bool) -> Vec<AcceptedShare> {
        let settings = self.settings.clone().unwrap();
        let is_offered = |scheme| match scheme {
            Scheme::Pplns => settings.pplns_offered,
            Scheme::Solo => settings.solo_offered,
            Scheme::Pps => settings.pps_offered,
            Scheme::Fpps => settings.fpps_offered,
            Scheme::Unspecified => false,
        };
        let spendable = self.accounts.reserve.saturating_sub(settings.reserve_floor_atomic);
        let mut left = U256::from(spendable) << 64;
        let mut is_reserve_checked = false;
        let mut accepted = Vec::new();
        for share in shares {
            let Some(mut entry) = self.check(share) else {
                continue;
            };
            if !is_finder && !is_offered(entry.scheme) {
                continue;
            }
            if !matches!(entry.scheme, Scheme::Pps | Scheme::Fpps) {
                accepted.push(entry);
                continue;
            }
            if !std::mem::replace(&mut is_reserve_checked, true)
                && spendable >= 10 * self.pps.income
            {
                self.pps.is_exhausted = false;
            }
            if share.expected_reward_atomic > 0 {
                self.pps.reward = share.expected_reward_atomic;
            }
            if self.pps.reward == 0 {
                if is_finder || settings.pplns_offered {
                    entry.scheme = Scheme::Pplns;
                    accepted.push(entry);
                }
                continue;
            }
            let fee = match entry.scheme {
                Scheme::Pps => settings.pps_fee_bps,
                _ => settings.fpps_fee_bps,
            };
            let score = entry.score.min(BLOCK_SCORE);
            let income = match entry.scheme {
                Scheme::Fpps => self.pps.reward + self.average_fees(),
                _ => self.pps.reward,
            };
            self.pps.income = income;
            let full = score * u128::from(income);
            let payment = full * u128::from(10_000 - fee) / 10_000;
            let (fee, cost) = if self.incentives.is_setting_aside() {
                (full - payment, U256::from(full + (2 << 64)))
            } else {
                (0, U256::from(payment + (1 << 64)))
            };
            if !self.pps.is_exhausted && cost <= left {
                left -= cost;
                (entry.payment, entry.fee) = (payment, fee);
                accepted.push(entry);
                continue;
            }
            self.pps.is_exhausted = true;
            if is_finder || settings.pplns_offered {
                entry.scheme = Scheme::Pplns;
                accepted.push(entry);
            }
        }
        accepted
    }

    /// Validates a share and returns it with its requested scheme, before any fallback to PPLNS.
    fn check(&self, share: &Share) -> Option<AcceptedShare> {
        let listener = Scheme::try_from(share.listener_scheme).ok()?;
        let scheme = match share.scheme {
            0 => {
                let settings = self.settings.as_ref().unwrap();
                self.rules.scheme(&share.miner, listener, settings)
            }
            1 => Scheme::Pplns,
            2 => Scheme::Solo,
            3 => Scheme::Pps,
            4 => Scheme::Fpps,
            _ => return None,
        };
        let network = U256::try_from_be_slice(&share.network_difficulty).unwrap();
        if share.difficulty == 0 || network.is_zero() || network.bit_len() > 128 {
            return None;
        }
        let score: U256 = (U256::from(share.difficulty) << 64) / network;
        Some(AcceptedShare {
            miner: share.miner.clone(),
            scheme,
            difficulty: share.difficulty,
            score: score.to::<u128>(),
            payment: 0,
            fee: 0,
        })
    }

    fn record_shares(&mut self, accepted: &[AcceptedShare]) {
        let mut order = Vec::new();
        let mut scores: BTreeMap<String, u128> = BTreeMap::new();
        for AcceptedShare { miner, scheme, difficulty, score, payment, fee } in accepted {
            self.incentives.record_work(miner, self.time_ms, *difficulty);
            self.incentives.count_fee_case(*scheme, fee >> 64 > 0);
            let money = self.miners.entry(miner.clone()).or_default();
            money.fraction += payment;
            let whole = (money.fraction >> 64) as u64;
            money.fraction %= BLOCK_SCORE;
            money.balance += whole;
            self.accounts.reserve -= whole;
            *self.work.entry(miner.clone()).or_default() += u128::from(*difficulty);
            if !order.contains(miner) {
                order.push(miner.clone());
            }
            if *scheme == Scheme::Pplns {
                *scores.entry(miner.clone()).or_default() += score;
            }
        }
        if accepted.is_empty() {
            return;
        }
        for miner in order {
            let own = accepted.iter().filter(|entry| entry.miner == miner);
            let incentives = &mut self.incentives;
            let fee = incentives.carry(&miner, own.map(|entry| entry.fee).sum());
            self.accounts.reserve -=
                incentives.record_fee(&miner, self.time_ms, fee, Account::Reserve, fee);
            let score = scores.get(&miner).copied().unwrap_or_default();
            self.pplns_work.push((miner, score));
        }
        let milli = self.settings.as_ref().unwrap().pplns_window_milli;
        let bound = u128::from(milli) * BLOCK_SCORE / 1_000;
        let total: u128 = self.pplns_work.iter().map(|(_, score)| score).sum();
        self.window_start = self.window_start.max(total.saturating_sub(bound));
    }

    fn window(&self) -> BTreeMap<String, u128> {
        let mut window = BTreeMap::new();
        let mut position = 0;
        for (miner, score) in &self.pplns_work {
            let end = position + score;
            let inside = end.saturating_sub(position.max(self.window_start));
            if inside > 0 {
                *window.entry(miner.clone()).or_default() += inside;
            }
            position = end;
        }
        window
    }

    fn record(&mut self, command: &RecordBlock) -> Expected {
        if self.blocks.contains_key(&command.hash) {
            return Some("Done".into());
        }
        let share = command.share.as_ref().unwrap();
        let entry = self.assign(std::slice::from_ref(share), true).pop()?;
        let finder = entry.miner.clone();
        let scheme = entry.scheme;
        self.record_shares(&[entry]);
        let settings = self.settings.as_ref().unwrap();
        let (fee_bps, mut weights) = match scheme {
            Scheme::Solo => (settings.solo_fee_bps, BTreeMap::new()),
            Scheme::Pps => (settings.pps_fee_bps, BTreeMap::new()),
            Scheme::Fpps => (settings.fpps_fee_bps, BTreeMap::new()),
            _ => (settings.pplns_fee_bps, self.window()),
        };
        if weights.is_empty() {
            weights.insert(finder.clone(), 1);
        }
        let block = Block {
            finder,
            scheme,
            fee_bps,
            donation_bps: settings.donation_bps,
            expected: share.expected_reward_atomic,
            weights,
            is_final: false,
            is_orphaned: false,
            has_lost_weights: false,
            height: command.height,
            heights_late: command.heights_late,
            paid: None,
        };
        self.blocks.insert(command.hash.clone(), block);
        Some("Done".into())
    }

    fn settle(&mut self, command: &SettleBlock) -> Expected {
        let block = self.blocks.get_mut(&command.hash).filter(|block| !block.is_final)?;
        let amount = command.amount_atomic;
        let total_inflow = u128::from(self.accounts.total_inflow());
        if amount == 0 || total_inflow + u128::from(amount) > u128::from(MAX_SUPPLY) {
            return None;
        }
        block.is_final = true;
        block.paid = Some(amount);
        let accounts = &mut self.accounts;
        accounts.income += amount;
        if matches!(block.scheme, Scheme::Pps | Scheme::Fpps) {
            accounts.reserve += amount;
            return Some("Done".into());
        }
        let (fee, parts) = block.split(amount);
        let mut left = amount - fee;
        for (miner, part) in parts {
            self.miners.get_mut(&miner).unwrap().balance += part;
            left -= part;
        }
        let donation = (u128::from(fee) * u128::from(block.donation_bps) / 10_000) as u64;
        let held = accounts.fees.entry(block.scheme.into()).or_default();
        *held += fee - donation;
        let source = match block.scheme {
            Scheme::Solo => Account::FeesSolo,
            _ => Account::FeesPplns,
        };
        let total: U256 = block.weights.values().copied().map(U256::from).sum();
        for (miner, weight) in &block.weights {
            let part = |of: u64| (U256::from(of) * U256::from(*weight) / total).to::<u64>();
            let own = part(fee);
            let kept = part(fee - donation);
            let set_aside = self.incentives.record_fee(miner, self.time_ms, own, source, kept);
            self.incentives.count_fee_case(block.scheme, set_aside > 0);
            *held -= set_aside;
        }
        accounts.donations += donation;
        accounts.rounding += left;
        Some("Done".into())
    }

    fn move_funds(&mut self, funds: &MoveFunds) -> Expected {
        use Account as A;
        let from = funds.from();
        let to = funds.to();
        let amount = funds.amount_atomic;
        let fee = |account| match account {
            A::FeesPplns => Some(Scheme::Pplns),
            A::FeesSolo => Some(Scheme::Solo),
            A::FeesPps => Some(Scheme::Pps),
            A::FeesFpps => Some(Scheme::Fpps),
            _ => None,
        };
        let is_allowed = match (from, to) {
            (A::Deposits | A::Rounding, A::Reserve | A::Bonus) => true,
            (A::Bonus, A::FeesPplns | A::Reserve) => self.incentives.bonus().is_none(),
            (A::Reserve, A::FeesPps | A::FeesFpps) => true,
            (A::Rounding | A::Donations, A::Mature) => true,
            (_, A::Reserve | A::Mature | A::Donations | A::Bonus) => fee(from).is_some(),
            _ => false,
        };
        let is_named = (to == A::Mature) != funds.miner.is_empty() && funds.miner != "pool";
        if !is_allowed || amount == 0 || !is_named {
            return None;
        }
        if from == A::Deposits {
            let total_inflow = self.accounts.total_inflow();
            self.accounts.deposits += (amount <= MAX_SUPPLY - total_inflow).then_some(amount)?;
        } else {
            let held = match fee(from) {
                Some(scheme) => self.accounts.fees.entry(scheme.into()).or_default(),
                None if from == A::Reserve => &mut self.accounts.reserve,
                None if from == A::Rounding => &mut self.accounts.rounding,
                None if from == A::Bonus => &mut self.incentives.bonus_pool,
                None => &mut self.accounts.donations,
            };
            *held = held.checked_sub(amount)?;
        }
        match (to, fee(to)) {
            (_, Some(scheme)) => *self.accounts.fees.entry(scheme.into()).or_default() += amount,
            (A::Reserve, _) => self.accounts.reserve += amount,
            (A::Bonus, _) => self.incentives.bonus_pool += amount,
            (A::Donations, _) => self.accounts.donations += amount,
            _ => self.miners.get_mut(&funds.miner)?.balance += amount,
        }
        Some("Done".into())
    }

    fn open(&self) -> Option<usize> {
        self.payouts.iter().position(|payout| payout.end.is_none())
    }

    fn reserve(&mut self, command: &ReservePayout) -> Expected {
        if let Some(open) = self.open() {
            let payout = &self.payouts[open];
            let is_same = command.payout_id == open as u64 + 1
                && command.nonce == payout.nonce
                && command.pool_fee_budget_atomic == payout.pool_budget_sum()
                && command.payees == payout.payees;
            return is_same.then(|| "Done".into());
        }
        let is_used = |payout: &Payout| {
            matches!(
                payout.end,
                Some(PayoutEnd::Confirmed(_) | PayoutEnd::Abandoned { keeps_nonce: false })
            ) && payout.nonce >= command.nonce
        };
        if self.paused
            || command.payout_id != self.payouts.len() as u64 + 1
            || self.payouts.iter().any(is_used)
        {
            return None;
        }
        let settings = self.settings.as_ref().unwrap();
        let payees_max = settings.payout_payees_max as usize;
        let addresses: BTreeSet<_> = command.payees.iter().map(|payee| &payee.address).collect();
        let is_payable = |payee: &Payee| {
            payee.address != "pool"
                && payee.transfer_atomic > 0
                && payee.transfer_atomic <= payee.debit_atomic
                && self.miners.get(&payee.address).is_some_and(|m| m.balance >= payee.debit_atomic)
        };
        if command.payees.is_empty()
            || command.payees.len() > payees_max
            || addresses.len() != command.payees.len()
            || !command.payees.iter().all(is_payable)
            || !self.rules.allows_reservation(
                command,
                settings,
                self.time_ms,
                self.accounts.fees.values().sum(),
            )
        {
            return None;
        }
        let debits: u64 = command.payees.iter().map(|p| p.debit_atomic).sum();
        let needs_approval =
            settings.payout_approval_above_atomic.is_some_and(|above| debits > above);
        self.rules.record_debits(self.time_ms, debits);
        let pool_budget = self.accounts.draw(command.pool_fee_budget_atomic);
        for payee in &command.payees {
            let miner = self.miners.get_mut(&payee.address).unwrap();
            miner.balance -= payee.debit_atomic;
            miner.in_flight += payee.debit_atomic;
        }
        self.payouts.push(Payout {
            nonce: command.nonce,
            payees: command.payees.clone(),
            variants: BTreeMap::new(),
            end: None,
            needs_approval,
            is_approved: false,
            pool_budget,
            reserved_at_ms: self.time_ms,
        });
        Some("Done".into())
    }

    fn sign(&mut self, command: &SignPayout) -> Expected {
        let open = self.open().filter(|open| *open as u64 + 1 == command.payout_id)?;
        let payout = &mut self.payouts[open];
        if let Some(owner) = self.transactions.get(&command.tx_hash) {
            let known = payout.variants.get(&command.tx_hash)?;
            let is_same =
                *owner == open && known.tx == command.tx && known.fee_atomic == command.fee_atomic;
            return is_same.then(|| "Done".into());
        }
        let budget: u64 =
            payout.payees.iter().map(|payee| payee.debit_atomic - payee.transfer_atomic).sum();
        if self.paused
            || command.fee_atomic > budget + payout.pool_budget_sum()
            || (payout.needs_approval && !payout.is_approved)
            || (payout.variants.is_empty() && self.rules.is_any_held(&payout.payees))
        {
            return None;
        }
        payout.variants.insert(command.tx_hash.clone(), command.clone());
        self.transactions.insert(command.tx_hash.clone(), open);
        Some("Done".into())
    }

    fn confirm(&mut self, command: &ConfirmPayout) -> Expected {
        let payout = self.payouts.get_mut((command.payout_id as usize).checked_sub(1)?)?;
        match &payout.end {
            Some(PayoutEnd::Confirmed(hash)) if *hash == command.tx_hash => {
                return Some("Done".into());
            }
            Some(_) => return None,
            None => {}
        }
        let fee = payout.variants.get(&command.tx_hash)?.fee_atomic;
        let budget: u64 =
            payout.payees.iter().map(|payee| payee.debit_atomic - payee.transfer_atomic).sum();
        let of_pool = fee.min(payout.pool_budget_sum());
        self.accounts.spend(&payout.pool_budget, of_pool);
        let fee = fee - of_pool;
        let part = |payee: &Payee| payee.debit_atomic - payee.transfer_atomic;
        let floor = |payee: &Payee| match budget {
            0 => 0,
            _ => {
                let product = u128::from(budget - fee) * u128::from(part(payee));
                (product / u128::from(budget)) as u64
            }
        };
        // The rounding remainder goes to the first payees that bore part of the fee.
        let mut left = budget - fee - payout.payees.iter().map(floor).sum::<u64>();
        for payee in &payout.payees {
            let extra = u64::from(left > 0 && floor(payee) < part(payee));
            left -= extra;
            let back = floor(payee) + extra;
            let miner = self.miners.get_mut(&payee.address).unwrap();
            miner.in_flight -= payee.debit_atomic;
            miner.paid += payee.transfer_atomic;
            miner.balance += back;
            miner.network_fees += part(payee) - back;
        }
        assert_eq!(left, 0);
        payout.end = Some(PayoutEnd::Confirmed(command.tx_hash.clone()));
        Some("Done".into())
    }

    fn reconcile(&mut self, command: &ReconcilePayouts) -> Expected {
        let waits = |block: &Block| !block.is_final && block.height <= command.stable_height;
        if !self.paused || self.blocks.values().any(waits) {
            return None;
        }
        if let Some(spend) = &command.spend {
            self.reconcile_spend(spend)?;
        }
        self.must_reconcile &= !command.is_complete;
        Some("Done".into())
    }

    /// Records an executed transaction at most once. Returns `None`, without changing anything, if
    /// it is rejected.
    fn reconcile_spend(&mut self, spend: &ExecutedSpend) -> Option<()> {
        let owner = self.transactions.get(&spend.tx_hash).copied();
        let is_confirmed =
            |end: &PayoutEnd| matches!(end, PayoutEnd::Confirmed(hash) if *hash == spend.tx_hash);
        if owner.is_some_and(|owner| self.payouts[owner].end.as_ref().is_some_and(is_confirmed)) {
            return Some(());
        }
        let addresses: BTreeSet<_> = spend.payees.iter().map(|paid| &paid.address).collect();
        let is_valid = |paid: &PaidTo| paid.amount_atomic > 0 && paid.address != "pool";
        let is_well_formed = addresses.len() == spend.payees.len() && !addresses.is_empty();
        if !is_well_formed || !spend.payees.iter().all(is_valid) {
            return None;
        }
        let open = self.open();
        if let Some(open) = open {
            let payout = &self.payouts[open];
            if payout.nonce != spend.nonce {
                return None;
            }
            if payout.variants.contains_key(&spend.tx_hash) {
                return self
                    .confirm(&ConfirmPayout {
                        payout_id: open as u64 + 1,
                        tx_hash: spend.tx_hash.clone(),
                        ..ConfirmPayout::default()
                    })
                    .map(|_| ());
            }
        }
        let is_used = |payout: &Payout| {
            let uses = matches!(
                payout.end,
                Some(PayoutEnd::Confirmed(_) | PayoutEnd::Abandoned { keeps_nonce: false })
            );
            uses && payout.nonce >= spend.nonce
        };
        if owner.is_some() || self.payouts.iter().any(is_used) {
            return None;
        }
        if let Some(open) = open {
            let end = if self.payouts[open].variants.is_empty() {
                PayoutEnd::Released
            } else {
                PayoutEnd::Abandoned { keeps_nonce: true }
            };
            self.refund_payout(open, end);
        }
        self.record_spend(spend);
        Some(())
    }

    fn record_spend(&mut self, spend: &ExecutedSpend) {
        let settings = self.settings.as_ref().unwrap();
        let is_borne_by_pool = settings.network_fee_payer() == NetworkFeePayer::Pool;
        let pool_fees: u64 = self.accounts.fees.values().sum();
        let of_pool = spend.fee_atomic.min(pool_fees) * u64::from(is_borne_by_pool);
        let pool_budget = self.accounts.draw(of_pool);
        self.accounts.spend(&pool_budget, of_pool);
        let fee = spend.fee_atomic - of_pool;
        let count = spend.payees.len() as u64;
        let mut payees = Vec::new();
        for (paid, position) in spend.payees.iter().zip(0..) {
            let part = fee / count + u64::from(position < fee % count);
            let address = paid.address.clone();
            let transfer_atomic = paid.amount_atomic;
            let debit_atomic = transfer_atomic + part;
            let miner = self.miners.entry(address.clone()).or_default();
            let lost = debit_atomic.saturating_sub(miner.balance);
            self.accounts.reconciled += lost;
            miner.balance = miner.balance + lost - debit_atomic;
            miner.paid += transfer_atomic;
            miner.network_fees += part;
            payees.push(Payee { address, debit_atomic, transfer_atomic });
        }
        let debits = payees.iter().map(|payee| payee.debit_atomic).sum();
        self.rules.record_debits(self.time_ms, debits);
        let tx_hash = spend.tx_hash.clone();
        let variant = SignPayout { fee_atomic: spend.fee_atomic, ..SignPayout::default() };
        self.transactions.insert(tx_hash.clone(), self.payouts.len());
        self.payouts.push(Payout {
            nonce: spend.nonce,
            payees,
            variants: BTreeMap::from([(tx_hash.clone(), variant)]),
            end: Some(PayoutEnd::Confirmed(tx_hash)),
            needs_approval: false,
            is_approved: false,
            pool_budget,
            reserved_at_ms: self.time_ms,
        });
    }

    fn release(&mut self, command: &ReleasePayout) -> Expected {
        let position = (command.payout_id as usize).checked_sub(1)?;
        let payout = self.payouts.get(position)?;
        match payout.end {
            Some(PayoutEnd::Released) => return Some("Done".into()),
            None if payout.variants.is_empty() => {}
            _ => return None,
        }
        self.refund_payout(position, PayoutEnd::Released);
        Some("Done".into())
    }

    fn open_with_id(&self, id: u64) -> Option<usize> {
        self.open().filter(|open| *open as u64 + 1 == id)
    }

    fn refund_payout(&mut self, position: usize, end: PayoutEnd) {
        let payout = &mut self.payouts[position];
        let debits = payout.payees.iter().map(|payee| payee.debit_atomic).sum();
        for payee in &payout.payees {
            let miner = self.miners.get_mut(&payee.address).unwrap();
            miner.in_flight -= payee.debit_atomic;
            miner.balance += payee.debit_atomic;
        }
        self.accounts.spend(&payout.pool_budget, 0);
        if matches!(end, PayoutEnd::Released) {
            self.rules.release(payout.reserved_at_ms, debits);
        }
        payout.end = Some(end);
    }

    /// Asserts that the ledger view matches the entire model.
    pub fn compare(&self, view: &LedgerView<'_>) {
        let window = self.window();
        let miners = view.miners(None, 1_000).unwrap();
        assert_eq!(miners.len(), self.miners.len());
        for miner in &miners {
            let money = MinerFunds {
                balance: miner.balance_atomic,
                in_flight: miner.in_flight_atomic,
                paid: miner.paid_atomic,
                network_fees: miner.network_fees_atomic,
                fraction: self.miners[&miner.address].fraction,
            };
            let address = &miner.address;
            assert_eq!(money, self.miners[address], "{address}");
            assert_eq!(miner.window_score, window.get(address).copied().unwrap_or(0), "{address}");
            let work = self.work.get(address).copied().unwrap_or_default();
            assert_eq!(miner.work, work, "{address}");
        }
        let finalized = view.finalized_version().unwrap().version;
        assert_eq!(finalized, self.finalized_version.max(1));
        assert_eq!(view.totals().unwrap().window_score, window.values().sum::<u128>());
        let bans = view.bans(None, 1_000, 0).unwrap().into_iter();
        let bans: BTreeMap<_, _> =
            bans.map(|ban| ((ban.miner, ban.worker), ban.until_ms)).collect();
        let mut in_force = self.bans.clone();
        in_force.retain(|_, until_ms| *until_ms > self.time_ms);
        assert_eq!(bans, in_force);
        self.compare_accounts(view);
        self.rules.compare(view, self.time_ms);
        let is_shared = |block: &Block| !matches!(block.scheme, Scheme::Pps | Scheme::Fpps);
        let maturing = self.blocks.iter().filter(|(_, block)| !block.is_final);
        for (hash, block) in maturing.filter(|(_, block)| is_shared(block)) {
            let hash = hash.as_slice().try_into().unwrap();
            assert_eq!(view.block_shares(&hash, 77_777).unwrap(), block.split(77_777).1);
        }
        self.compare_payouts(view);
        self.compare_block_delays(view);
        self.compare_tokens(view);
        let mut payable = view.payable(1, 1_000).unwrap();
        assert!(payable.is_sorted_by(|a, b| a.1 >= b.1));
        payable.sort();
        let is_payable =
            |(name, money): &(&String, &MinerFunds)| self.rules.is_payable(name, money.balance);
        let expected = self.miners.iter().filter(is_payable);
        let expected: Vec<_> = expected.map(|(name, m)| (name.clone(), m.balance)).collect();
        assert_eq!(payable, expected);
    }

    /// Compares only balances and accounts, so the cost does not grow with the length of the
    /// scenario.
    pub fn compare_money(&self, view: &LedgerView<'_>) {
        for miner in view.miners(None, 1_000).unwrap() {
            let address = &miner.address;
            assert_eq!(miner.balance_atomic, self.miners[address].balance, "{address}");
        }
        self.compare_accounts(view);
    }

    fn compare_accounts(&self, view: &LedgerView<'_>) {
        let accounts = view.accounts().unwrap();
        let fees = |scheme: Scheme| self.accounts.fees.get(&scheme.into()).copied();
        let sum = |of: fn(&MinerFunds) -> u64| self.miners.values().map(of).map(u128::from).sum();
        let expected = self.blocks.values().filter(|block| !block.is_final);
        let expected = expected.map(|block| u128::from(block.expected)).sum();
        let model = Accounts {
            income_atomic: self.accounts.income.into(),
            deposits_atomic: self.accounts.deposits.into(),
            debt_atomic: 0,
            reconciled_atomic: self.accounts.reconciled.into(),
            expected_atomic: expected,
            immature_atomic: expected,
            balances_atomic: sum(|money| money.balance),
            in_flight_atomic: sum(|money| money.in_flight),
            paid_atomic: sum(|money| money.paid),
            network_fees_atomic: sum(|money| money.network_fees),
            undistributed_atomic: 0,
            fees_pplns_atomic: fees(Scheme::Pplns).unwrap_or_default().into(),
            fees_solo_atomic: fees(Scheme::Solo).unwrap_or_default().into(),
            fees_pps_atomic: fees(Scheme::Pps).unwrap_or_default().into(),
            fees_fpps_atomic: fees(Scheme::Fpps).unwrap_or_default().into(),
            reserve_atomic: self.accounts.reserve.into(),
            rounding_atomic: self.accounts.rounding.into(),
            donations_atomic: self.accounts.donations.into(),
            fee_budget_atomic: self.accounts.fee_budget.into(),
            network_fees_pool_atomic: self.accounts.network_fees_pool.into(),
            incentives_atomic: self.incentives.set_aside().into(),
            bonus_atomic: self.incentives.bonus_pool.into(),
            ..Accounts::default()
        };
        assert_eq!(accounts, model);
        let is_exhausted =
            view.reserve().unwrap().is_some_and(|reserve| reserve.level >= ReserveLevel::Exhausted);
        let settings = self.settings.clone().unwrap_or_default();
        let spendable = self.accounts.reserve.saturating_sub(settings.reserve_floor_atomic);
        let is_used = (settings.pps_offered || settings.fpps_offered) && !view.is_closed().unwrap();
        let is_refilling = self.pps.is_exhausted && spendable < 10 * self.pps.income;
        assert_eq!(is_exhausted, is_used && (spendable == 0 || is_refilling));
    }

    fn compare_block_delays(&self, view: &LedgerView<'_>) {
        let delays = view.block_delays().unwrap();
        for (class, outcomes) in delays.outcomes.iter().enumerate() {
            let of_class = |block: &&Block| block.heights_late.min(9) as usize == class;
            let blocks: Vec<&Block> = self.blocks.values().filter(of_class).collect();
            let count = |is: fn(&Block) -> bool| blocks.iter().filter(|block| is(block)).count();
            assert_eq!(outcomes.maturing, count(|block| !block.is_final) as u64);
            assert_eq!(outcomes.settled, count(|block| block.paid.is_some()) as u64);
            let orphaned = count(|block| block.is_final && block.paid.is_none());
            assert_eq!(outcomes.orphaned, orphaned as u64);
            let paid = blocks.iter().filter_map(|block| block.paid);
            assert_eq!(outcomes.amount_atomic, paid.map(u128::from).sum());
        }
    }

    fn compare_tokens(&self, view: &LedgerView<'_>) {
        for address in ["a", "ab", "b", "c", "pool"] {
            let gate = view.token_policy(address).unwrap();
            assert_eq!(gate.is_required, self.token_required.contains(address));
            let actual = gate.tokens.into_iter().map(|token| {
                let id = token.id().to_vec();
                let worker = token.worker.unwrap_or_default();
                let end = token.expires_at_ms.unwrap_or_default();
                ((address.to_owned(), id), (token.hash.to_vec(), worker, end))
            });
            let of_address = |(key, _): &(&(String, Vec<u8>), _)| key.0 == address;
            let expected = self.tokens.iter().filter(of_address);
            let expected: Vec<_> = expected.map(|(k, v)| (k.clone(), v.clone())).collect();
            assert_eq!(actual.collect::<Vec<_>>(), expected, "{address}");
        }
        let owners = self.tokens.keys().map(|(owner, _)| owner);
        let expected: BTreeSet<_> = owners.chain(&self.token_required).cloned().collect();
        let actual = view.token_rules(None, 1_000).unwrap();
        let actual: BTreeSet<_> = actual.into_iter().map(|rule| rule.address).collect();
        assert_eq!(actual, expected);
    }

    fn compare_payouts(&self, view: &LedgerView<'_>) {
        assert_eq!(view.must_reconcile_payouts().unwrap(), self.must_reconcile);
        assert_eq!(view.payouts_paused().unwrap().is_some(), self.paused);
        assert_eq!(view.next_payout_id().unwrap(), self.payouts.len() as u64 + 1);
        let open = view.open_payout().unwrap();
        assert_eq!(open.map(|payout| payout.id), self.open().map(|open| open as u64 + 1));
        for (payout, id) in self.payouts.iter().zip(1..) {
            let actual = view.payout(id).unwrap().unwrap();
            assert_eq!(actual.variants.len(), payout.variants.len());
            match &payout.end {
                None if payout.variants.is_empty() => {
                    assert_eq!(actual.status, PayoutStatus::Reserved);
                }
                None => assert_eq!(actual.status, PayoutStatus::Signed),
                Some(PayoutEnd::Released) => {
                    assert!(matches!(actual.status, PayoutStatus::Released { .. }));
                }
                Some(PayoutEnd::Abandoned { .. }) => {
                    assert!(matches!(actual.status, PayoutStatus::Abandoned { .. }));
                }
                Some(PayoutEnd::Confirmed(hash)) => {
                    assert!(matches!(
                        actual.status,
                        PayoutStatus::Confirmed { tx_hash, .. } if tx_hash.as_slice() == hash
                    ));
                }
            }
        }
        for address in self.miners.keys() {
            let ids = view.miner_payouts(address, None, 1_000).unwrap();
            let ids: Vec<u64> = ids.iter().map(|payout| payout.id).rev().collect();
            let is_payee =
                |payout: &&(&Payout, u64)| payout.0.payees.iter().any(|p| p.address == *address);
            let expected: Vec<(&Payout, u64)> = self.payouts.iter().zip(1..).collect();
            let expected: Vec<u64> = expected.iter().filter(is_payee).map(|each| each.1).collect();
            assert_eq!(ids, expected, "{address}");
        }
    }
}

impl Payout {
    fn pool_budget_sum(&self) -> u64 {
        self.pool_budget.iter().map(|(_, part)| part).sum()
    }
}

impl PoolAccounts {
    fn total_inflow(&self) -> u64 {
        self.income + self.deposits + self.reconciled
    }

    /// Draws `amount` from the schemes' fee accounts in a fixed order.
    fn draw(&mut self, amount: u64) -> Vec<(i32, u64)> {
        let mut left = amount;
        let mut parts = Vec::new();
        for scheme in [Scheme::Pplns, Scheme::Solo, Scheme::Pps, Scheme::Fpps] {
            let held = self.fees.entry(scheme.into()).or_default();
            let part = left.min(*held);
            *held -= part;
            left -= part;
            parts.push((scheme.into(), part));
        }
        assert_eq!(left, 0);
        self.fee_budget += amount;
        parts
    }

    /// Spends `spent` from the drawn `parts` in order, and refunds the remainder.
    fn spend(&mut self, parts: &[(i32, u64)], spent: u64) {
        let mut left = spent;
        for (scheme, part) in parts {
            let gone = left.min(*part);
            left -= gone;
            self.fee_budget -= part;
            self.network_fees_pool += gone;
            *self.fees.entry(*scheme).or_default() += part - gone;
        }
    }
}

impl Block {
    /// Returns the pool fee and each miner's part of the remainder.
    fn split(&self, amount: u64) -> (u64, Vec<(String, u64)>) {
        let fee = u128::from(amount) * u128::from(self.fee_bps) / 10_000;
        let shared = amount - fee as u64;
        if self.scheme == Scheme::Solo {
            let part = (self.finder.clone(), shared);
            return (fee as u64, (shared > 0).then_some(part).into_iter().collect());
        }
        let total: U256 = self.weights.values().copied().map(U256::from).sum();
        let part = |weight: u128| (U256::from(shared) * U256::from(weight) / total).to::<u64>();
        let parts = self.weights.iter().map(|(miner, weight)| (miner.clone(), part(*weight)));
        (fee as u64, parts.filter(|(_, part)| *part > 0).collect())
    }
}
