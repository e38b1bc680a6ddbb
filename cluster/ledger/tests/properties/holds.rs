//! Property test of holds by several operators and by a wallet move (guarantee P12): a confirmed
//! hold lasts until a removal lifts that very hold, and a rejected one removes no safeguard.

use std::collections::BTreeSet;

use proptest::prelude::*;
use raftpool_ledger::COMMAND_VERSION;
use raftpool_ledger::view::Hold;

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
const REASONS: [&str; 3] = ["paperwork", "theft", Hold::FORMER_WALLET_REASON];

/// Author, reason and whether Support placed it.
type Placed = (String, String, bool);

/// Returns the holds on `b`, in the order in which they are lifted.
fn listed(pool: &TestLedger) -> Vec<Placed> {
    let first = pool.view().miner_settings("b").unwrap().hold;
    let all = first.iter().flat_map(|first| std::iter::once(first).chain(&first.queued));
    all.map(|it| (it.author.clone(), it.reason.clone(), it.is_by_support)).collect()
}

fn run(steps: &[(usize, Option<usize>)]) {
    let mut pool = with_operators(COMMAND_VERSION, sample_settings());
    pool.apply_ok(create_user(12, "sam", Role::Support));
    pool.apply_ok(create_user(13, "sue", Role::Support));
    let mut confirmed = BTreeSet::new();
    let is_of_move = |it: &Placed| it.1 == Hold::FORMER_WALLET_REASON && !it.2;
    for &(operator, reason) in steps {
        let (name, id, is_support) = OPERATORS[operator];
        let (is_held, reason) = (reason.is_some(), reason.map_or("cleared", |it| REASONS[it]));
        let body =
            Body::HoldAddress(HoldAddress { miner: "b".into(), is_held, reason: reason.into() });
        let before = listed(&pool);
        let outcome = if id == 0 { pool.run(body) } else { act(&mut pool, id, body) };
        let is_done = outcome == Outcome::Done;
        let is_out_of_supports_reach = before.first().is_some_and(|first| !first.2);
        if is_held {
            let placed = (name.to_owned(), reason.to_owned(), is_support);
            let is_needed = before.is_empty() || !(is_support || is_out_of_supports_reach);
            let expected = is_needed || is_of_move(&placed) || confirmed.contains(&placed);
            assert_eq!(is_done, expected, "{placed:?} after {before:?}");
            if is_done && !(is_of_move(&placed) && confirmed.iter().any(is_of_move)) {
                confirmed.insert(placed);
            }
        } else {
            assert_eq!(is_done, !(is_support && is_out_of_supports_reach), "{before:?}");
            if let Some(first) = before.first().filter(|_| is_done) {
                confirmed.remove(first);
            }
        }
        let mut after = listed(&pool);
        after.sort();
        assert_eq!(after, Vec::from_iter(confirmed.iter().cloned()));
        assert!(after.len() <= 3, "{after:?}");
        let is_payable = pool.view().payable(1, 10).unwrap().iter().any(|it| it.0 == "b");
        assert_eq!(is_payable, confirmed.is_empty());
    }
}

proptest! {
    #![proptest_config(super::config(300))]

    #[test]
    fn no_hold_is_confirmed_and_then_forgotten(
        steps in proptest::collection::vec(
            (0..OPERATORS.len(), proptest::option::weighted(0.7, 0..REASONS.len())),
            1..16,
        ),
    ) {
        run(&steps);
    }
}
