//! Property test of funds that wait after a move in the panel (guarantees P13 and P18).
//!
//! The model keeps no balances, only two bounds for what has been paid to an address or is payable:
//! at most its earnings and the credits that are confirmed or 48 hours old, and at least its earnings
//! minus its debits.

use std::collections::BTreeMap;

use proptest::prelude::*;
use raftpool_base::time::HOUR_MS;
use raftpool_ledger::COMMAND_VERSION;

use crate::users::fixture::*;
use crate::users::moved_funds::{COIN, act, with_operators};
use crate::users::sales::credit;

const WAIT_MS: u64 = 48 * HOUR_MS;
/// The admin socket, and two owners.
const AUTHORS: [u64; 3] = [0, 10, 12];
/// The fee accounts stand for their recipient, `company`.
const HOLDERS: [(Account, &str); 5] = [
    (Account::Mature, "b"),
    (Account::Mature, "own"),
    (Account::FeesPplns, "company"),
    (Account::Reserve, ""),
    (Account::Deposits, ""),
];

#[derive(Debug, Clone)]
enum Step {
    Move { author: u64, from: usize, to: usize, coins: u64 },
    Withdraw { author: u64, coins: u64 },
    Reverse { author: u64, position: usize },
    Confirm { author: u64, position: usize },
    Earn { coins: u64 },
    Wait { hours: u64 },
    Pay,
}

#[derive(Clone, Copy)]
struct Transfer {
    index: u64,
    author: u64,
    from: &'static str,
    to: &'static str,
    amount_atomic: u64,
    payable_from_ms: u64,
}

struct Model {
    pool: TestLedger,
    transfers: Vec<Transfer>,
    earnings: BTreeMap<&'static str, u64>,
}

impl Model {
    fn new() -> Self {
        let fee_recipients_bps = [("company".to_owned(), 10_000)].into();
        let settings =
            Settings { fee_recipients_bps, payout_threshold_atomic: 1, ..sample_settings() };
        let mut pool = with_operators(COMMAND_VERSION, settings);
        pool.apply_ok(create_user(12, "carol", Role::Owner));
        pool.apply_ok(move_funds(Account::Deposits, Account::Reserve, 100 * COIN));
        Self { pool, transfers: Vec::new(), earnings: [("b", 160 * COIN)].into() }
    }

    fn step(&mut self, step: &Step) {
        match *step {
            Step::Move { author, from, to, coins } => {
                let (from, to) = (HOLDERS[from], HOLDERS[to]);
                let miner = [from, to].into_iter().find(|it| it.0 == Account::Mature);
                let body =
                    move_miner_funds(from.0, to.0, miner.map_or("", |it| it.1), coins * COIN);
                self.transfer(author, body, (from.1, to.1), coins * COIN);
            }
            Step::Withdraw { author, coins } => {
                let body = Body::WithdrawFees(WithdrawFees {
                    miner: "own".into(),
                    amount_atomic: coins * COIN,
                    number: self.pool.view().pool_fees().unwrap().next_withdrawal,
                    reason: "test".into(),
                });
                self.transfer(author, body, ("company", "own"), coins * COIN);
            }
            Step::Reverse { author, position } if !self.transfers.is_empty() => {
                let it = self.transfers[position % self.transfers.len()];
                self.transfer(author, reverse_move(it.index), (it.to, it.from), it.amount_atomic);
            }
            Step::Confirm { author, position } if !self.transfers.is_empty() => {
                let position = position % self.transfers.len();
                let it = self.transfers[position];
                if self.is_done(author, confirm_move(it.index)) {
                    assert_ne!(author, it.author);
                    self.transfers[position].payable_from_ms = 0;
                }
            }
            Step::Reverse { .. } | Step::Confirm { .. } => {}
            Step::Earn { coins } => {
                self.pool.apply_ok(credit("own", coins * COIN));
                *self.earnings.entry("own").or_default() += coins * COIN;
            }
            Step::Wait { hours } => {
                self.pool.advance(hours * HOUR_MS);
                self.pool.sweep();
                self.pool.apply_ok(Body::PayFeeRecipients(PayFeeRecipients {}));
            }
            Step::Pay => self.pay(),
        }
    }

    fn is_done(&mut self, author: u64, body: Body) -> bool {
        match author {
            0 => self.pool.try_apply(body),
            id => act(&mut self.pool, id, body) == Outcome::Done,
        }
    }

    fn transfer(
        &mut self,
        author: u64,
        body: Body,
        (from, to): (&'static str, &'static str),
        amount_atomic: u64,
    ) {
        if self.is_done(author, body) {
            let payable_from_ms = if author == 0 { 0 } else { self.pool.now_ms + WAIT_MS };
            let index = self.pool.index;
            self.transfers.push(Transfer {
                index,
                author,
                from,
                to,
                amount_atomic,
                payable_from_ms,
            });
        }
    }

    fn pay(&mut self) {
        // A payout's unused fee budget is too small for another one.
        let due = self.pool.view().payable(1_000, 10).unwrap();
        if due.is_empty() {
            return;
        }
        let payees =
            due.iter().map(|(address, amount)| sample_payee(address, *amount, amount - 10));
        let payout_id = self.pool.view().next_payout_id().unwrap();
        self.pool.apply_ok(reserve_payout(payout_id, payees.collect()));
        self.pool.apply_ok(sign_payout(payout_id));
        self.pool.apply_ok(Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash: vec![payout_id as u8; 32],
            block_hash: vec![9; 32],
            topoheight: 9,
        }));
    }

    fn check(&self) {
        let due = BTreeMap::from_iter(self.pool.view().payable(1, 10).unwrap());
        let sum = |is_counted: &dyn Fn(&Transfer) -> bool| -> u64 {
            self.transfers.iter().filter(|it| is_counted(it)).map(|it| it.amount_atomic).sum()
        };
        for address in ["b", "own", "company"] {
            let miner = self.pool.view().miner(address).unwrap().unwrap_or_default();
            let paid_atomic = miner.paid_atomic + miner.network_fees_atomic;
            let available_atomic = paid_atomic + due.get(address).copied().unwrap_or(0);
            let earned_atomic = self.earnings.get(address).copied().unwrap_or(0);
            let free_atomic = sum(&|it| it.to == address && it.payable_from_ms <= self.pool.now_ms);
            let least_atomic = earned_atomic.saturating_sub(sum(&|it| it.from == address));
            let bounds = least_atomic..=earned_atomic + free_atomic;
            assert!(bounds.contains(&available_atomic), "{address}: {available_atomic} {bounds:?}");
        }
    }
}

fn step() -> impl Strategy<Value = Step> {
    let author =
        || prop_oneof![1 => Just(AUTHORS[0]), 6 => Just(AUTHORS[1]), 2 => Just(AUTHORS[2])];
    let (holder, coins, position) = (|| 0..HOLDERS.len(), || 1_u64..40, || 0_usize..64);
    prop_oneof![
        8 => (author(), holder(), holder(), coins())
            .prop_map(|(author, from, to, coins)| Step::Move { author, from, to, coins }),
        1 => (author(), coins()).prop_map(|(author, coins)| Step::Withdraw { author, coins }),
        4 => (author(), position()).prop_map(|(author, position)| Step::Reverse { author, position }),
        2 => (author(), position()).prop_map(|(author, position)| Step::Confirm { author, position }),
        1 => coins().prop_map(|coins| Step::Earn { coins }),
        2 => (1_u64..36).prop_map(|hours| Step::Wait { hours }),
        2 => Just(Step::Pay),
    ]
}

proptest! {
    #![proptest_config(super::config(600))]

    #[test]
    fn moved_funds_wait_and_earnings_do_not(steps in proptest::collection::vec(step(), 1..40)) {
        let mut model = Model::new();
        for step in &steps {
            model.step(step);
            model.check();
        }
        model.step(&Step::Wait { hours: 48 });
        prop_assert!(model.pool.view().waiting_moves().unwrap().is_empty());
    }
}
