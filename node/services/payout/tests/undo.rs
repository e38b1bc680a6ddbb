//! What an operator has undone is not paid (guarantee P12).
//!
//! Each action meets each stage of a payout and of a sale, on both kinds of chain, with drawn amounts
//! and failovers. The chain's and the provider's records are the judge.

mod world;

use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_gateway::Status;
use raftpool_gateway::fake::Fault;
use raftpool_ledger::cluster::Committed;
use raftpool_ledger::command::Account::{FeesPplns, Mature};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    ApprovePayout, Command, Provider, RejectPayout, ReserveSale, SaleState, WithdrawFees,
};
use raftpool_ledger::sales::awaits_approval;
use raftpool_ledger::testing::{
    approve_sale, debit_with_debt, hold_address, move_miner_funds, pause_gateway, resolve_sale,
    reverse_move,
};
use raftpool_ledger::view::{PayoutStatus, Undone};
use raftpool_ledger::{Outcome, compose};
use raftpool_payout::{AlarmKind, CrashPoint, StepHook};
use raftpool_payout_testkit::nonces::harness::Nonces;
use raftpool_payout_testkit::outputs::fixture::Outputs;
use raftpool_testkit::{Random, cases, seed};

use self::world::{Chain, UNIT, World};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Action {
    ReverseCredit,
    ReverseWithdrawal,
    Debit,
    DebitWithDebt,
    Hold,
    Reject,
}

#[derive(Debug, Clone, Copy, PartialEq)]
enum Stage {
    Balance,
    Unapproved,
    Approved,
    /// The wallet has built the transaction, and the ledger does not have it yet.
    Built,
    Signed,
    Broadcast,
    /// The provider was empty, so the approved sale was returned.
    Unfunded,
    /// The approved sale has expired during a pause.
    Expired,
    /// A replacement has inherited the approval, and has not been sent.
    Replaced,
    /// The request did not reach the provider, which the pool cannot know.
    RequestLost,
    ResponseLost,
    Pending,
    Paid,
}

const ACTIONS: [Action; 6] = {
    use Action::*;
    [ReverseCredit, ReverseWithdrawal, Debit, DebitWithDebt, Hold, Reject]
};
const PAYOUT_STAGES: &[Stage] = {
    use Stage::*;
    &[Balance, Unapproved, Approved, Built, Signed, Broadcast, Paid]
};
const SALE_STAGES: &[Stage] = {
    use Stage::*;
    &[
        Balance,
        Unapproved,
        Approved,
        Unfunded,
        Expired,
        Replaced,
        RequestLost,
        ResponseLost,
        Pending,
        Paid,
    ]
};

#[derive(Debug, Clone, Copy)]
struct Case {
    is_sale: bool,
    stage: Stage,
    action: Action,
}

#[tokio::test]
async fn no_more_leaves_a_chain_with_nonces_than_was_declared_too_late() {
    check_every_case::<Nonces>().await;
}

#[tokio::test]
async fn no_more_leaves_a_chain_with_outputs_than_was_declared_too_late() {
    check_every_case::<Outputs>().await;
}

async fn check_every_case<N: Chain>() {
    let mut random = Random::new(seed(1));
    for _ in 0..cases(2) {
        for (is_sale, stages) in [(false, PAYOUT_STAGES), (true, SALE_STAGES)] {
            for (&stage, action) in stages.iter().flat_map(|it| ACTIONS.map(|action| (it, action)))
            {
                let case = Case { is_sale, stage, action };
                assert_eq!(run::<N>(case, random.next_u64()).await, Ok(()), "{case:?}");
            }
        }
    }
}

/// A miner who has earned a little and was credited too much, and another one who is paid on chain.
struct Mistake<N> {
    world: World<N>,
    case: Case,
    miner: String,
    earned_atomic: u64,
    typo_atomic: u64,
    /// The log index of the credit.
    index: u64,
}

async fn run<N: Chain>(case: Case, seed: u64) -> Result<(), String> {
    let mut mistake = Mistake::<N>::make(case, seed).await;
    if case.is_sale {
        mistake.advance_sale().await;
    } else {
        mistake.advance_payout().await;
    }
    let before_atomic = mistake.received_atomic();
    let undone = mistake.undo().await;
    mistake.finish().await;

    let is_in_time = !matches!(
        case.stage,
        Stage::Signed
            | Stage::Broadcast
            | Stage::RequestLost
            | Stage::ResponseLost
            | Stage::Pending
            | Stage::Paid
    );
    let has_no_payment = (case.stage, case.action) == (Stage::Balance, Action::Reject);
    let Some(Undone { too_late_atomic, .. }) = undone else {
        return ensure(!is_in_time || has_no_payment, "the action was in time, but failed");
    };
    let stops_everything = matches!(case.action, Action::Hold | Action::Reject);
    let owned_atomic = if stops_everything { before_atomic } else { mistake.earned_atomic };
    let received_atomic = mistake.received_atomic();
    ensure(
        received_atomic <= owned_atomic + too_late_atomic,
        &format!("{received_atomic} left, beside {owned_atomic} and {too_late_atomic} too late"),
    )?;
    ensure(!is_in_time || too_late_atomic == 0, "the action was in time, but declared too late")?;
    ensure(
        stops_everything || received_atomic >= mistake.earned_atomic * 9 / 10,
        "the miner's own earnings were not paid",
    )?;
    let other_atomic = mistake.world.received_atomic(&N::address(2), false);
    ensure(other_atomic >= UNIT * 9 / 10, "the other miner was not paid")
}

fn ensure(condition: bool, problem: &str) -> Result<(), String> {
    if condition { Ok(()) } else { Err(problem.to_owned()) }
}

impl<N: Chain> Mistake<N> {
    async fn make(case: Case, seed: u64) -> Self {
        let mut world = World::<N>::start(Random::new(seed)).await;
        let earned_atomic = UNIT / 2 + world.random.below(UNIT);
        let typo_atomic = 2 * UNIT + world.random.below(4 * UNIT);
        let (pool, miner, funder) = (&world.pool, N::address(1), N::address(3));
        for (address, amount_atomic) in
            [(&miner, earned_atomic), (&N::address(2), UNIT), (&funder, typo_atomic)]
        {
            N::reward(pool, address, amount_atomic);
        }
        pool.apply(move_miner_funds(Mature, FeesPplns, &funder, typo_atomic));
        if case.is_sale {
            world.choose_paypal(&miner);
        }
        pool.apply(match case.action {
            Action::ReverseWithdrawal => Body::WithdrawFees(WithdrawFees {
                miner: miner.clone(),
                amount_atomic: typo_atomic,
                number: 1,
                reason: "test".into(),
            }),
            _ => move_miner_funds(FeesPplns, Mature, &miner, typo_atomic),
        });
        let index = pool.view(|view| view.index());
        Self { world, case, miner, earned_atomic, typo_atomic, index }
    }

    fn received_atomic(&self) -> u64 {
        self.world.received_atomic(&self.miner, self.case.is_sale)
    }

    async fn advance_payout(&mut self) {
        let stage = self.case.stage;
        if stage == Stage::Balance {
            return;
        }
        self.step_until(PayoutStatus::Reserved).await;
        if stage == Stage::Unapproved {
            return;
        }
        self.approve(true);
        if matches!(stage, Stage::Approved | Stage::Built) {
            return;
        }
        self.step_until(PayoutStatus::Signed).await;
        if stage == Stage::Broadcast {
            self.world.step_payouts().await;
        } else if stage == Stage::Paid {
            self.world.work().await;
            self.world.work().await;
            assert!(!self.world.pool.confirmed().is_empty());
        }
    }

    async fn step_until(&mut self, status: PayoutStatus) {
        for _ in 0..30 {
            if self.world.pool.open_payout().is_some_and(|payout| payout.status == status) {
                return;
            }
            self.world.step_payouts().await;
        }
        panic!("no payout is {status:?} in {:?}", self.case);
    }

    async fn advance_sale(&mut self) {
        let stage = self.case.stage;
        if stage == Stage::Balance {
            return;
        }
        self.world.step_sales(MINUTE_MS).await;
        if stage != Stage::Unapproved {
            self.approve(true);
        }
        let World { pool, paypal, .. } = &self.world;
        match stage {
            Stage::Unfunded | Stage::Replaced => paypal.set_balance(100),
            Stage::Expired => pool.apply(pause_gateway(Provider::Paypal, true)),
            Stage::RequestLost => paypal.fail_next(Fault::DropBefore),
            Stage::ResponseLost => paypal.fail_next(Fault::DropAfter),
            Stage::Pending => paypal.set_next_status(Status::Pending),
            _ => {}
        }
        if !matches!(stage, Stage::Unapproved | Stage::Approved) {
            self.world.step_sales(if stage == Stage::Expired { DAY_MS } else { MINUTE_MS }).await;
        }
        if stage == Stage::Replaced {
            let pool = &self.world.pool;
            pool.clock.advance(HOUR_MS);
            let term = pool.cluster().leadership().term;
            let miner = self.miner.clone();
            pool.apply(Body::ReserveSale(ReserveSale { term, sale_id: 2, miner }));
        }
        let expected = match stage {
            Stage::Unfunded | Stage::Expired => SaleState::Returned,
            Stage::RequestLost | Stage::ResponseLost => SaleState::Sending,
            Stage::Pending => SaleState::Sent,
            Stage::Paid => SaleState::Paid,
            _ => SaleState::Reserved,
        };
        let newest = self.world.pool.view(|view| view.sales(None, 1));
        assert_eq!(newest[0].state(), expected, "{:?}", self.case);
    }

    /// Takes the action, and returns its result unless it fails. The preview must be the same.
    async fn undo(&mut self) -> Option<Undone> {
        let (pool, miner) = (&self.world.pool, &self.miner);
        let body = match self.case.action {
            Action::ReverseCredit | Action::ReverseWithdrawal => reverse_move(self.index),
            Action::Debit => move_miner_funds(Mature, FeesPplns, miner, self.typo_atomic),
            Action::DebitWithDebt => debit_with_debt(miner, FeesPplns, self.typo_atomic),
            Action::Hold => hold_address(miner, true),
            Action::Reject if self.case.is_sale => {
                resolve_sale(1, SaleState::Reserved, SaleState::Returned)
            }
            Action::Reject => {
                Body::RejectPayout(RejectPayout { payout_id: 1, reason: "no".into() })
            }
        };
        let coin = pool.view(|view| Ok(view.coin_id())).field();
        let command = Command { coin, ..compose("test", pool.now_ms(), body) };
        let previewed = pool.view(|view| view.preview(&command, |it| it.undone_at(it.index()?)));
        let Committed { index, outcome, .. } = if self.case.stage == Stage::Built {
            self.propose_before_signature(command).await
        } else {
            pool.ledger.propose_now(command).unwrap()
        };
        let result = match outcome {
            Outcome::Rejected(rejection) => Err(rejection),
            _ => Ok(self.world.pool.view(|view| view.undone_at(index))),
        };
        assert_eq!(previewed, result, "{:?}", self.case);
        result.ok().map(Option::unwrap_or_default)
    }

    async fn propose_before_signature(&self, command: Command) -> Committed {
        let pool = &self.world.pool;
        let committed = Arc::new(Mutex::new(None));
        let (ledger, result) = (pool.ledger.clone(), committed.clone());
        let hook: StepHook = Arc::new(move |point| {
            if point == CrashPoint::BeforeSign {
                result.lock().get_or_insert_with(|| ledger.propose_now(command.clone()).unwrap());
            }
        });
        let mut driver = pool.driver_on(pool.cluster(), Some(hook));
        for _ in 0..30 {
            driver.step().await;
            if let Some(committed) = committed.lock().take() {
                assert!(!driver.alarms().contains(&AlarmKind::CommandRejected));
                return committed;
            }
        }
        panic!("nothing is built in {:?}", self.case);
    }

    /// Removes every other blocker, and lets more than a day pass. A cashier approves whatever waits,
    /// except the payments of a miner whose payment was rejected.
    async fn finish(&mut self) {
        let World { pool, paypal, .. } = &self.world;
        let is_rejected = self.case.action == Action::Reject;
        paypal.set_balance(u64::MAX);
        pool.apply(pause_gateway(Provider::Paypal, false));
        if is_rejected && !self.case.is_sale {
            // A rejected payout pauses payouts, so that its operator can deal with the cause.
            pool.apply(hold_address(&self.miner, true));
            pool.pause(false);
        }
        for _ in 0..10 {
            self.approve(!is_rejected);
            self.world.work().await;
        }
        assert_eq!(self.world.pool.view(|view| view.verify()), []);
    }

    fn approve(&self, includes_sales: bool) {
        let pool = &self.world.pool;
        for payout in pool.open_payouts().iter().filter(|payout| payout.awaits_approval()) {
            let approval = ApprovePayout { payout_id: payout.id, reason: "test".into() };
            pool.apply(Body::ApprovePayout(approval));
        }
        for sale in pool.view(|view| view.open_sales()) {
            if includes_sales && awaits_approval(&sale) {
                pool.apply(approve_sale(sale.id));
            }
        }
    }
}
