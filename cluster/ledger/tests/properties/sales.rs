//! Property test of sales against a naive model, for coins with 8 and 12 decimals and currencies
//! with and without cents. Each sale command is proposed twice.

use proptest::prelude::*;
use raftpool_base::time::{DAY_MS, HOUR_MS};
use raftpool_ledger::command::{SaleResult as Told, SaleState as State};
use raftpool_ledger::verify;

use crate::users::fixture::*;
use crate::users::sales::credit;

const MINERS: [&str; 2] = ["x", "y"];

#[derive(Debug, Clone)]
enum Step {
    Credit(usize, u64),
    Price(u64),
    Pass(u64),
    Pause(bool),
    Withdraw,
    Reserve(usize),
    /// In this and the following variants, the first number counts back from the newest sale.
    Approve(usize),
    Attempt(usize),
    Note(usize, Told),
    Resolve(usize, State),
    Reject(usize),
    Settle(usize),
}

fn step() -> impl Strategy<Value = Step> {
    let back = || prop_oneof![4 => Just(0_usize), 1 => 0_usize..4];
    let result = (1..8_i32).prop_map(|it| Told::try_from(it).unwrap());
    let state = (4..7_i32).prop_map(|it| State::try_from(it).unwrap());
    prop_oneof![
        4 => (0_usize..2, 1_u64..30_000).prop_map(|(miner, worth)| Step::Credit(miner, worth)),
        1 => (1_000_000_000_u64..400_000_000_000).prop_map(Step::Price),
        2 => prop_oneof![4 => 1_u64..30, 1 => 400_u64..600].prop_map(Step::Pass),
        1 => proptest::bool::weighted(0.3).prop_map(Step::Pause),
        1 => Just(Step::Withdraw),
        5 => (0_usize..2).prop_map(Step::Reserve),
        2 => back().prop_map(Step::Approve),
        6 => back().prop_map(Step::Attempt),
        6 => (back(), result).prop_map(|(back, result)| Step::Note(back, result)),
        2 => (back(), state).prop_map(|(back, state)| Step::Resolve(back, state)),
        2 => back().prop_map(Step::Reject),
        2 => back().prop_map(Step::Settle),
    ]
}

#[derive(Default)]
struct Seller {
    /// Total credited. Subtracting the sales that were not returned gives the balance minus the
    /// debt.
    credited: u64,
    has_been_paid: bool,
    returns: u32,
    next_ms: u64,
    /// An approval that no payment has used.
    approval: Option<Approval>,
}

#[derive(Clone, Copy)]
struct Approval {
    gross: u64,
    amount: u64,
    reserved_ms: u64,
    approved_ms: u64,
    is_part: bool,
}

struct Sale {
    miner: usize,
    state: State,
    amount: u64,
    gross: u64,
    reserved_ms: u64,
    price: u64,
    is_part: bool,
    is_large: bool,
    /// Whether it counts against the limit of the day of its first attempt.
    is_counted: bool,
    needs_approval: bool,
    is_approved: bool,
    attempts: u32,
    first_ms: u64,
    is_refunded: bool,
    is_settled: bool,
    /// Whether it was returned only for another sale to replace it.
    is_replaced: bool,
    is_rejected: bool,
}

impl Sale {
    fn net(&self) -> u64 {
        self.gross - 25 - self.gross / 100
    }
}

fn is_returned(state: State) -> bool {
    state == State::Returned
}

/// Uses the terms of `sample_gateway`, with a daily limit of 50,000.
#[derive(Default)]
struct Model {
    /// Atomic units per coin, multiplied by the billionths of a currency unit per minor unit.
    scale: u128,
    now_ms: u64,
    /// The time of the latest command, and of the latest one that followed six hours without any.
    applied_ms: u64,
    resumed_ms: u64,
    price: (u64, u64),
    is_paused: bool,
    sellers: [Seller; 2],
    sales: Vec<Sale>,
    bought: u64,
}

impl Model {
    fn net(&self, miner: usize) -> i128 {
        let own = self.sales.iter().filter(|it| it.miner == miner && !is_returned(it.state));
        i128::from(self.sellers[miner].credited) - own.map(|it| i128::from(it.amount)).sum::<i128>()
    }

    fn worth(&self, amount: i128) -> u64 {
        (amount.max(0).unsigned_abs() * (u128::from(self.price.0) * 98 / 100) / self.scale) as u64
    }

    fn left_today(&self) -> u64 {
        let is_today = |it: &&Sale| it.is_counted && it.first_ms / DAY_MS == self.now_ms / DAY_MS;
        50_000 - self.sales.iter().filter(is_today).map(|it| it.gross).sum::<u64>()
    }

    /// Returns what a miner has taken of the large balances' half, if its balance is large.
    fn large_parts(&self, miner: usize) -> Option<u64> {
        let is_recent =
            |it: &&Sale| it.state == State::Reserved || self.now_ms < it.first_ms + DAY_MS;
        let parts = self
            .sales
            .iter()
            .filter(|it| it.miner == miner && it.is_large && !is_returned(it.state));
        let taken: u64 = parts.filter(is_recent).map(|it| it.gross).sum();
        (taken + self.worth(self.net(miner)) > 25_000).then_some(taken)
    }

    fn reserve(&mut self, miner: usize) -> bool {
        let seller = &self.sellers[miner];
        let now_ms = self.now_ms;
        let is_open =
            |it: &Sale| it.miner == miner && it.state != State::Paid && !is_returned(it.state);
        let rate = u128::from(self.price.0) * 98 / 100;
        let worth = self.worth(self.net(miner));
        let is_large = self.large_parts(miner).is_some();
        let taken = (0..2).filter_map(|each| self.large_parts(each)).sum();
        let allowed = worth
            .min(self.left_today())
            .min(if is_large { 25_000_u64.saturating_sub(taken) } else { worth })
            .min(if seller.has_been_paid { 50_000 } else { 2_000 });
        let covered = |it: Approval| it.gross.min(self.worth(it.amount.into()));
        let approval = seller
            .approval
            .filter(|it| now_ms < it.approved_ms + 7 * DAY_MS && covered(*it) >= 500);
        let gross = approval.map_or(allowed, |it| allowed.min(covered(it)));
        let is_possible = gross >= 500
            && !self.is_paused
            && seller.returns < 2
            && (seller.next_ms..self.price.1).contains(&now_ms)
            && !self.sales.iter().any(is_open);
        if is_possible {
            // The smallest amount of coins that is worth `gross`.
            let value = u128::from(gross) * self.scale;
            let amount = (value / rate..).find(|it| it * rate >= value).unwrap() as u64;
            let is_cut = gross == allowed
                || approval.is_some_and(|it| it.is_part || it.reserved_ms + DAY_MS <= now_ms);
            let is_part = is_cut && self.worth(self.net(miner) - i128::from(amount)) >= 500;
            self.sellers[miner].approval = approval;
            for earlier in self.sales.iter_mut().filter(|it| is_large && is_returned(it.state)) {
                earlier.is_large = false;
            }
            self.sales.push(Sale {
                miner,
                state: State::Reserved,
                amount,
                gross,
                reserved_ms: now_ms,
                price: self.price.0,
                is_part,
                is_large,
                is_counted: false,
                needs_approval: gross > 10_000 || approval.is_some(),
                is_approved: gross <= 10_000 || approval.is_some(),
                attempts: 0,
                first_ms: 0,
                is_refunded: false,
                is_settled: false,
                is_replaced: false,
                is_rejected: false,
            });
        }
        is_possible
    }

    fn approve(&mut self, position: usize) -> bool {
        let sale = &mut self.sales[position];
        let Sale { gross, amount, reserved_ms, is_part, .. } = *sale;
        if !sale.is_approved && sale.state == State::Reserved && self.now_ms < reserved_ms + DAY_MS
        {
            sale.is_approved = true;
            let approval =
                Approval { gross, amount, reserved_ms, approved_ms: self.now_ms, is_part };
            self.sellers[sale.miner].approval = Some(approval);
        }
        sale.is_approved && sale.needs_approval
    }

    fn attempt(&mut self, position: usize) -> bool {
        let left = self.left_today();
        let is_in_debt = self.net(self.sales[position].miner) < 0;
        let sale = &mut self.sales[position];
        let now_ms = self.now_ms;
        let has_destination = self.sellers[sale.miner].returns < 2;
        let is_allowed = !self.is_paused
            && match sale.state {
                State::Reserved => {
                    sale.is_approved
                        && has_destination
                        && !is_in_debt
                        && now_ms < (sale.reserved_ms + DAY_MS).min(self.price.1)
                        && sale.gross <= left
                        && sale.price.abs_diff(self.price.0) <= sale.price.min(self.price.0) / 50
                }
                State::Sending => now_ms < sale.first_ms + 20 * DAY_MS,
                _ => false,
            };
        if is_allowed {
            sale.first_ms = if sale.attempts == 0 { now_ms } else { sale.first_ms };
            (sale.state, sale.attempts) = (State::Sending, sale.attempts + 1);
            sale.is_counted = true;
        }
        is_allowed
    }

    fn note(&mut self, position: usize, result: Told) -> bool {
        let Sale { state, attempts, .. } = self.sales[position];
        let is_underway = matches!(state, State::Sending | State::Sent);
        let to = match result {
            Told::Cancelled if matches!(state, State::Reserved | State::Returned) => {
                State::Returned
            }
            Told::Declined if state == State::Sending && attempts == 1 => State::Returned,
            Told::Declined if state == State::Sending => State::Unknown,
            Told::Declined if matches!(state, State::Returned | State::Unknown) => state,
            Told::Sent if is_underway => State::Sent,
            Told::Paid if is_underway || state == State::Paid => State::Paid,
            Told::Failed | Told::Reversed if is_returned(state) => state,
            Told::Failed if is_underway => State::Returned,
            Told::Failed | Told::Reversed if is_underway || state == State::Paid => {
                self.sales[position].is_refunded = true;
                State::Paid
            }
            Told::Unknown if is_underway || state == State::Unknown => State::Unknown,
            _ => return false,
        };
        let sale = &mut self.sales[position];
        sale.is_counted &= !(is_underway && is_returned(to));
        if state == State::Reserved {
            (sale.state, sale.is_replaced) = (to, true);
            self.sellers[sale.miner].next_ms = self.now_ms;
        }
        self.transition(position, to, result == Told::Failed);
        true
    }

    fn resolve(&mut self, position: usize, to: State) -> bool {
        let Sale { state, attempts, .. } = self.sales[position];
        let is_allowed = match to {
            State::Returned if state == State::Reserved => return self.reject(position),
            State::Unknown => matches!(state, State::Sending | State::Sent),
            State::Paid => state == State::Unknown || is_returned(state) && attempts > 0,
            _ if state == State::Paid => {
                !self.sales[position].is_settled && self.sales[position].amount <= self.bought
            }
            _ => state == State::Unknown,
        };
        if is_allowed {
            self.transition(position, to, false);
        }
        is_allowed
    }

    fn reject(&mut self, position: usize) -> bool {
        let Sale { miner, state, is_replaced, is_rejected, .. } = self.sales[position];
        let next = (position + 1..self.sales.len()).find(|it| self.sales[*it].miner == miner);
        if let Some(next) = next.filter(|_| is_replaced) {
            return self.reject(next);
        }
        if state != State::Reserved && !is_replaced {
            return is_returned(state) && is_rejected;
        }
        let (sale, seller) = (&mut self.sales[position], &mut self.sellers[miner]);
        (sale.state, sale.is_replaced, sale.is_rejected) = (State::Returned, false, true);
        (seller.next_ms, seller.approval) = (self.now_ms + DAY_MS, None);
        true
    }

    fn settle(&mut self, position: usize) -> bool {
        let sale = &mut self.sales[position];
        let value = u128::from(sale.net()) * self.scale / u128::from(self.price.0);
        let amount = sale.amount.min(value as u64);
        let is_possible = sale.is_refunded && self.now_ms < self.price.1 && amount <= self.bought;
        if is_possible && !sale.is_settled {
            sale.is_settled = true;
            self.bought -= amount;
            self.sellers[sale.miner].credited += amount;
        }
        sale.is_settled
    }

    fn transition(&mut self, position: usize, to: State, is_at_fault: bool) {
        let sale = &mut self.sales[position];
        let from = std::mem::replace(&mut sale.state, to);
        let seller = &mut self.sellers[sale.miner];
        sale.is_replaced &= from == to;
        if from != to && to == State::Paid {
            self.bought += sale.amount;
            seller.has_been_paid = true;
            seller.next_ms = if sale.is_part { 0 } else { sale.first_ms + DAY_MS };
            seller.approval = None;
            if seller.returns < 2 {
                seller.returns = 0;
            }
        } else if from != to && is_returned(to) {
            seller.next_ms = self.now_ms + DAY_MS;
            seller.approval = None;
            seller.returns += u32::from(is_at_fault);
            if from == State::Paid {
                self.bought -= sale.amount;
                sale.is_refunded = false;
            }
        }
    }

    /// Applies a step, and returns its command and whether that is expected to succeed.
    fn apply(&mut self, step: &Step) -> Option<(Body, bool)> {
        let count = self.sales.len();
        let find = |back: usize| Some((count.checked_sub(back + 1)?, (count - back) as u64));
        Some(match *step {
            Step::Credit(miner, worth) => {
                let amount = (u128::from(worth) * self.scale / u128::from(self.price.0)) as u64 + 1;
                self.sellers[miner].credited += amount;
                (credit(MINERS[miner], amount), true)
            }
            Step::Withdraw => {
                let amount = std::mem::take(&mut self.bought);
                (move_funds(Account::Bought, Account::Reserve, amount), amount > 0)
            }
            Step::Price(_) | Step::Pass(_) => return None,
            Step::Pause(is_paused) => {
                self.is_paused = is_paused;
                (pause_gateway(Provider::Paypal, is_paused), true)
            }
            Step::Reserve(miner) => {
                (reserve_sale(count as u64 + 1, MINERS[miner]), self.reserve(miner))
            }
            Step::Approve(back) => {
                let (position, id) = find(back)?;
                (approve_sale(id), self.approve(position))
            }
            Step::Attempt(back) => {
                let (position, id) = find(back)?;
                (attempt_sale(id, self.sales[position].attempts + 1), self.attempt(position))
            }
            Step::Note(back, result) => {
                let (position, id) = find(back)?;
                (record_sale_result(id, result), self.note(position, result))
            }
            Step::Resolve(back, to) => {
                let (position, id) = find(back)?;
                (resolve_sale(id, self.sales[position].state, to), self.resolve(position, to))
            }
            Step::Reject(back) => {
                let (position, id) = find(back)?;
                (resolve_sale(id, State::Reserved, State::Returned), self.reject(position))
            }
            Step::Settle(back) => {
                let (position, id) = find(back)?;
                let net = self.sales[position].net();
                (settle_refund(id, net, Account::Bought), self.settle(position))
            }
        })
    }

    fn record_command(&mut self) {
        if self.now_ms - std::mem::replace(&mut self.applied_ms, self.now_ms) >= 6 * HOUR_MS {
            self.resumed_ms = self.now_ms;
        }
    }

    fn compare(&self, ledger: &TestLedger) {
        assert_eq!(verify(&ledger.state).unwrap(), []);
        ledger.view().in_coin(ledger.coin, |view| {
            assert_eq!(view.next_sale_id().unwrap(), self.sales.len() as u64 + 1);
            for (sale, id) in self.sales.iter().zip(1..) {
                let stored = view.sale(id).unwrap().unwrap();
                let fee = 25 + sale.gross / 100;
                assert_eq!(
                    (stored.state(), stored.amount_atomic, stored.fee_minor, stored.net_minor),
                    (sale.state, sale.amount, fee, sale.gross - fee)
                );
                assert!(stored.key.len() <= 62, "{}", stored.key);
            }
            for (position, address) in MINERS.into_iter().enumerate() {
                let miner = view.miner(address).unwrap().unwrap();
                let net = i128::from(miner.balance_atomic) - i128::from(miner.debt_atomic);
                assert_eq!(net, self.net(position));
                assert_eq!(
                    view.is_paid_in_fiat(address).unwrap(),
                    self.sellers[position].returns < 2
                        && view.time_ms().unwrap() < self.price.1.max(self.resumed_ms) + DAY_MS
                );
            }
            let accounts = view.accounts().unwrap();
            assert_eq!(accounts.bought_atomic, u128::from(self.bought));
            assert_eq!(accounts.reconciled_atomic, 0);
        });
    }
}

fn start(has_12_decimals: bool, currency: &str) -> TestLedger {
    let mut ledger = TestLedger::new();
    let terms = GatewaySettings {
        currency: currency.into(),
        daily_limit_minor: 50_000,
        ..sample_gateway()
    };
    let settings = Settings { gateway: Some(terms.into()), ..sample_coin_settings() };
    if has_12_decimals {
        ledger.apply_ok(add_coin(sample_coin(), settings));
        ledger.coin = SAMPLE_COIN;
    } else {
        ledger.apply_ok(change_settings(settings));
    }
    for miner in MINERS {
        ledger.work(miner, &["w"]);
        ledger.own("s", miner);
        ledger.apply_ok(sample_destination("s", miner, Provider::Paypal, 1));
        ledger.apply_ok(sign_destination(miner, 1));
        ledger.apply_ok(confirm_destination(miner, 1));
    }
    ledger
}

fn run(has_12_decimals: bool, is_yen: bool, steps: &[Step]) {
    let (currency, nano_per_minor) =
        if is_yen { ("JPY", 1_000_000_000) } else { ("USD", 10_000_000) };
    let mut ledger = start(has_12_decimals, currency);
    let mut model = Model {
        scale: 10_u128.pow(if has_12_decimals { 12 } else { 8 }) * nano_per_minor,
        now_ms: ledger.now_ms,
        applied_ms: ledger.now_ms,
        ..Model::default()
    };
    for step in [Step::Price(3_333_333_337)].iter().chain(steps) {
        if let Step::Pass(hours) = *step {
            model.now_ms += hours * HOUR_MS;
            ledger.now_ms = model.now_ms;
        } else if let Step::Price(price_nano) = *step {
            model.price = (price_nano, model.now_ms + 30 * DAY_MS);
            ledger.apply_ok(sample_price(currency, price_nano, model.now_ms));
            model.record_command();
        } else if let Some((body, succeeds)) = model.apply(step) {
            model.record_command();
            let times = if matches!(body, Body::MoveFunds(_)) { 1 } else { 2 };
            for _ in 0..times {
                let outcome = ledger.run(body.clone());
                assert_eq!(outcome == Outcome::Done, succeeds, "{body:?}: {outcome:?}");
                model.compare(&ledger);
            }
        }
    }
}

proptest! {
    #![proptest_config(super::config(300))]

    #[test]
    fn sales_equal_the_naive_model_after_each_command(
        has_12_decimals in any::<bool>(),
        is_yen in any::<bool>(),
        steps in proptest::collection::vec(step(), 20..90),
    ) {
        run(has_12_decimals, is_yen, &steps);
    }
}
