//! Property test of sales against a naive model, for coins with 8 and 12 decimals and currencies
//! with and without cents. Each sale command is proposed twice.

use proptest::prelude::*;
use raftpool_ledger::command::{SaleResult as Told, SaleState as State};
use raftpool_ledger::verify;

use crate::users::books::*;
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
    Settle(usize),
}

fn step() -> impl Strategy<Value = Step> {
    let back = || prop_oneof![4 => Just(0_usize), 1 => 0_usize..4];
    let told = (1..8_i32).prop_map(|it| Told::try_from(it).unwrap());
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
        6 => (back(), told).prop_map(|(back, told)| Step::Note(back, told)),
        2 => (back(), state).prop_map(|(back, state)| Step::Resolve(back, state)),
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
}

struct Sale {
    miner: usize,
    state: State,
    amount: u64,
    gross: u64,
    reserved_ms: u64,
    is_approved: bool,
    attempts: u32,
    first_ms: u64,
    is_refunded: bool,
    is_settled: bool,
}

impl Sale {
    fn net(&self) -> u64 {
        self.gross - 25 - self.gross / 100
    }
}

fn is_back(state: State) -> bool {
    state == State::Returned
}

/// Uses the terms of `sample_gateway`, with a daily limit of 50,000.
#[derive(Default)]
struct Model {
    /// Atomic units per coin, multiplied by the billionths of a currency unit per minor unit.
    scale: u128,
    now_ms: u64,
    price: (u64, u64),
    is_paused: bool,
    sellers: [Seller; 2],
    sales: Vec<Sale>,
    bought: u64,
}

impl Model {
    fn net(&self, miner: usize) -> i128 {
        let own = self.sales.iter().filter(|it| it.miner == miner && !is_back(it.state));
        i128::from(self.sellers[miner].credited) - own.map(|it| i128::from(it.amount)).sum::<i128>()
    }

    fn reserve(&mut self, miner: usize) -> bool {
        let (seller, now_ms) = (&self.sellers[miner], self.now_ms);
        let is_open =
            |it: &Sale| it.miner == miner && it.state != State::Paid && !is_back(it.state);
        let today = self.sales.iter().filter(|it| it.reserved_ms / DAY_MS == now_ms / DAY_MS);
        let left = 50_000 - today.map(|it| it.gross).sum::<u64>();
        let rate = u128::from(self.price.0) * 98 / 100;
        let worth = (self.net(miner).max(0).unsigned_abs() * rate / self.scale) as u64;
        let gross = worth.min(left).min(if seller.has_been_paid { 50_000 } else { 2_000 });
        let is_possible = gross >= 500
            && !self.is_paused
            && seller.returns < 2
            && (seller.next_ms..self.price.1).contains(&now_ms)
            && !self.sales.iter().any(is_open);
        if is_possible {
            // The smallest amount of coins that is worth `gross`.
            let value = u128::from(gross) * self.scale;
            let amount = (value / rate..).find(|it| it * rate >= value).unwrap() as u64;
            self.sales.push(Sale {
                miner,
                state: State::Reserved,
                amount,
                gross,
                reserved_ms: now_ms,
                is_approved: gross <= 10_000,
                attempts: 0,
                first_ms: 0,
                is_refunded: false,
                is_settled: false,
            });
        }
        is_possible
    }

    fn approve(&mut self, place: usize) -> bool {
        let sale = &mut self.sales[place];
        sale.is_approved |=
            sale.state == State::Reserved && self.now_ms < sale.reserved_ms + DAY_MS;
        sale.is_approved && sale.gross > 10_000
    }

    fn attempt(&mut self, place: usize) -> bool {
        let (sale, now_ms) = (&mut self.sales[place], self.now_ms);
        let has_destination = self.sellers[sale.miner].returns < 2;
        let is_allowed = !self.is_paused
            && match sale.state {
                State::Reserved => {
                    sale.is_approved && has_destination && now_ms < sale.reserved_ms + DAY_MS
                }
                State::Sending => now_ms < sale.first_ms + 20 * DAY_MS,
                _ => false,
            };
        if is_allowed {
            sale.first_ms = if sale.attempts == 0 { now_ms } else { sale.first_ms };
            (sale.state, sale.attempts) = (State::Sending, sale.attempts + 1);
        }
        is_allowed
    }

    fn note(&mut self, place: usize, told: Told) -> bool {
        let Sale { state, attempts, .. } = self.sales[place];
        let is_underway = matches!(state, State::Sending | State::Sent);
        let to = match told {
            Told::Cancelled if matches!(state, State::Reserved | State::Returned) => {
                State::Returned
            }
            Told::Declined if state == State::Sending && attempts == 1 => State::Returned,
            Told::Declined if state == State::Sending => State::Unknown,
            Told::Declined if matches!(state, State::Returned | State::Unknown) => state,
            Told::Sent if is_underway => State::Sent,
            Told::Paid if is_underway || state == State::Paid => State::Paid,
            Told::Failed | Told::Reversed if is_back(state) => state,
            Told::Failed if is_underway => State::Returned,
            Told::Failed | Told::Reversed if is_underway || state == State::Paid => {
                self.sales[place].is_refunded = true;
                State::Paid
            }
            Told::Unknown if is_underway || state == State::Unknown => State::Unknown,
            _ => return false,
        };
        self.enter(place, to, told == Told::Failed);
        true
    }

    fn resolve(&mut self, place: usize, to: State) -> bool {
        let Sale { state, attempts, .. } = self.sales[place];
        let is_allowed = match to {
            State::Unknown => matches!(state, State::Sending | State::Sent),
            State::Paid => state == State::Unknown || is_back(state) && attempts > 0,
            _ if state == State::Paid => {
                !self.sales[place].is_settled && self.sales[place].amount <= self.bought
            }
            _ => matches!(state, State::Reserved | State::Unknown),
        };
        if is_allowed {
            self.enter(place, to, false);
        }
        is_allowed
    }

    fn settle(&mut self, place: usize) -> bool {
        let sale = &mut self.sales[place];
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

    fn enter(&mut self, place: usize, to: State, is_at_fault: bool) {
        let sale = &mut self.sales[place];
        let (from, seller) =
            (std::mem::replace(&mut sale.state, to), &mut self.sellers[sale.miner]);
        if from != to && to == State::Paid {
            self.bought += sale.amount;
            (seller.has_been_paid, seller.next_ms) = (true, 0);
        } else if from != to && is_back(to) {
            seller.next_ms = self.now_ms + DAY_MS;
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
                let (place, id) = find(back)?;
                (approve_sale(id), self.approve(place))
            }
            Step::Attempt(back) => {
                let (place, id) = find(back)?;
                (attempt_sale(id, self.sales[place].attempts + 1), self.attempt(place))
            }
            Step::Note(back, told) => {
                let (place, id) = find(back)?;
                (note_sale(id, told), self.note(place, told))
            }
            Step::Resolve(back, to) => {
                let (place, id) = find(back)?;
                (resolve_sale(id, self.sales[place].state, to), self.resolve(place, to))
            }
            Step::Settle(back) => {
                let (place, id) = find(back)?;
                let net = self.sales[place].net();
                (settle_refund(id, net, Account::Bought), self.settle(place))
            }
        })
    }

    fn compare(&self, books: &Books) {
        assert_eq!(verify(&books.state).unwrap(), []);
        books.view().in_coin(books.coin, |view| {
            assert_eq!(view.next_sale_id().unwrap(), self.sales.len() as u64 + 1);
            for (sale, id) in self.sales.iter().zip(1..) {
                let kept = view.sale(id).unwrap().unwrap();
                let fee = 25 + sale.gross / 100;
                assert_eq!(
                    (kept.state(), kept.amount_atomic, kept.fee_minor, kept.net_minor),
                    (sale.state, sale.amount, fee, sale.gross - fee)
                );
                assert!(kept.key.len() <= 62, "{}", kept.key);
            }
            for (place, address) in MINERS.into_iter().enumerate() {
                let miner = view.miner(address).unwrap().unwrap();
                let net = i128::from(miner.balance_atomic) - i128::from(miner.debt_atomic);
                assert_eq!(net, self.net(place));
                assert_eq!(
                    view.is_paid_in_fiat(address).unwrap(),
                    self.sellers[place].returns < 2
                        && view.time_ms().unwrap() < self.price.1 + DAY_MS
                );
            }
            let accounts = view.accounts().unwrap();
            assert_eq!(accounts.bought_atomic, u128::from(self.bought));
            assert_eq!(accounts.reconciled_atomic, 0);
        });
    }
}

fn start(has_12_decimals: bool, currency: &str) -> Books {
    let mut books = Books::new();
    let terms = GatewaySettings {
        currency: currency.into(),
        daily_limit_minor: 50_000,
        ..sample_gateway()
    };
    let settings = Settings { gateway: Some(terms.into()), ..sample_coin_settings() };
    if has_12_decimals {
        books.done(add_coin(sample_coin(), settings));
        books.coin = SAMPLE_COIN;
    } else {
        books.done(change_settings(settings));
    }
    for miner in MINERS {
        books.work(miner, &["w"]);
        books.own("s", miner);
        books.done(sample_destination("s", miner, Provider::Paypal, 1));
        books.done(sign_destination(miner, 1));
        books.done(confirm_destination(miner, 1));
    }
    books
}

fn run(has_12_decimals: bool, is_yen: bool, steps: &[Step]) {
    let (currency, nano_per_minor) =
        if is_yen { ("JPY", 1_000_000_000) } else { ("USD", 10_000_000) };
    let mut books = start(has_12_decimals, currency);
    let mut model = Model {
        scale: 10_u128.pow(if has_12_decimals { 12 } else { 8 }) * nano_per_minor,
        now_ms: books.now_ms,
        ..Model::default()
    };
    for step in [Step::Price(3_333_333_337)].iter().chain(steps) {
        if let Step::Pass(hours) = *step {
            model.now_ms += hours * HOUR_MS;
            books.now_ms = model.now_ms;
        } else if let Step::Price(price_nano) = *step {
            model.price = (price_nano, model.now_ms + 30 * DAY_MS);
            books.done(sample_price(currency, price_nano, model.now_ms));
        } else if let Some((body, succeeds)) = model.apply(step) {
            let times = if matches!(body, Body::MoveFunds(_)) { 1 } else { 2 };
            for _ in 0..times {
                let outcome = books.run(body.clone());
                assert_eq!(outcome == Outcome::Done, succeeds, "{body:?}: {outcome:?}");
                model.compare(&books);
            }
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 300, ..super::config() })]

    #[test]
    fn sales_equal_the_naive_model_after_each_command(
        has_12_decimals in any::<bool>(),
        is_yen in any::<bool>(),
        steps in proptest::collection::vec(step(), 20..90),
    ) {
        run(has_12_decimals, is_yen, &steps);
    }
}
