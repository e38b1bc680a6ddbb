//! Property test of holds and pauses by several operators and by the pool (guarantees P3 and P12): a
//! confirmed stop lasts until a command that means it ends it.

use proptest::prelude::*;
use raftpool_ledger::COMMAND_VERSION;

use crate::users::fixture::*;
use crate::users::moved_funds::{act, with_operators};

/// Name, user ID (0 for the admin socket) and whether the role is Support.
const OPERATORS: [(&str, u64, bool); 5] = [
    ("test", 0, false),
    ("ann", 10, false),
    ("bob", 11, false),
    ("sam", 12, true),
    ("sue", 13, true),
];
const REASONS: [&str; 2] = ["paperwork", "theft"];

#[derive(Debug, Clone, Copy)]
enum Step {
    Place(&'static str),
    /// A wallet move's hold, or the audit's pause.
    PlaceAsPool,
    EndOwn,
    /// Names one of the stops that were ever placed, by its position.
    EndNamed(usize),
}

#[derive(Clone, Copy, PartialEq)]
struct Placed {
    /// `None` for the pool.
    author: Option<&'static str>,
    reason: &'static str,
    is_by_support: bool,
}

fn command(is_pause: bool, step: Step, id: u64) -> Body {
    let (is_placed, reason) = match step {
        Step::Place(reason) => (true, reason.to_owned()),
        Step::PlaceAsPool => (true, "by the pool".to_owned()),
        Step::EndOwn | Step::EndNamed(_) => (false, "cleared".to_owned()),
    };
    let is_by_pool = matches!(step, Step::PlaceAsPool);
    if is_pause {
        let pause = PausePayouts { paused: is_placed, reason, ..PausePayouts::default() };
        return Body::PausePayouts(PausePayouts { is_by_audit: is_by_pool, pause_id: id, ..pause });
    }
    let kind = if is_by_pool { StopKind::WalletMove } else { StopKind::Operator }.into();
    let miner = "b".to_owned();
    Body::HoldAddress(HoldAddress { miner, is_held: is_placed, reason, kind, hold_id: id })
}

fn run(is_pause: bool, steps: &[(usize, Step)]) {
    let mut pool = with_operators(COMMAND_VERSION, sample_settings());
    pool.apply_ok(create_user(12, "sam", Role::Support));
    pool.apply_ok(create_user(13, "sue", Role::Support));
    let (mut open, mut ids) = (Vec::<(u64, Placed)>::new(), vec![u64::MAX]);
    for &(operator, step) in steps {
        let (name, user_id, is_support) = OPERATORS[operator];
        let id = if let Step::EndNamed(position) = step { ids[position % ids.len()] } else { 0 };
        let body = command(is_pause, step, id);
        let outcome = if user_id == 0 { pool.run(body) } else { act(&mut pool, user_id, body) };
        let placed = match step {
            Step::Place(reason) => {
                Some(Placed { author: Some(name), reason, is_by_support: is_support })
            }
            Step::PlaceAsPool => Some(Placed { author: None, reason: "", is_by_support: false }),
            Step::EndOwn | Step::EndNamed(_) => None,
        };
        let is_allowed = if let Some(placed) = placed {
            let is_allowed = placed.author.is_some() || user_id == 0;
            if is_allowed && open.iter().all(|it| it.1 != placed) {
                open.push((pool.index, placed));
                ids.push(pool.index);
            }
            is_allowed
        } else {
            let is_meant = |it: &&(u64, Placed)| it.0 == id || id == 0 && it.1.author == Some(name);
            match Vec::from_iter(open.iter().filter(is_meant).copied())[..] {
                _ if is_pause && is_support => false,
                [(ended, placed)] if placed.is_by_support || !is_support => {
                    open.retain(|it| it.0 != ended);
                    true
                }
                [] => id > 0 || open.is_empty(),
                _ => false,
            }
        };
        assert_eq!(outcome == Outcome::Done, is_allowed, "{name}: {step:?}: {outcome:?}");
        let listed = if is_pause { pool.view().pauses().unwrap() } else { pool.holds("b") };
        assert!(listed.iter().map(|it| it.id).eq(open.iter().map(|it| it.0)), "{listed:?}");
        let is_payable = pool.view().payable(1, 10).unwrap().iter().any(|it| it.0 == "b")
            && pool.view().payouts_paused().unwrap().is_none();
        assert_eq!(is_payable, open.is_empty());
    }
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        4 => proptest::sample::select(REASONS.to_vec()).prop_map(Step::Place),
        2 => Just(Step::PlaceAsPool),
        3 => Just(Step::EndOwn),
        3 => (0_usize..16).prop_map(Step::EndNamed),
    ]
}

proptest! {
    #![proptest_config(super::config(300))]

    #[test]
    fn stop_ends_only_by_a_command_that_means_it(
        is_pause in any::<bool>(),
        steps in proptest::collection::vec((0..OPERATORS.len(), step()), 1..16),
    ) {
        run(is_pause, &steps);
    }
}
