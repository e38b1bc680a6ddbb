//! Measures user operations on an in-memory state with 100,000 users and 1,000,000 workers assigned
//! to groups.

use std::hint::black_box;
use std::time::Instant;

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{CredentialKind, Role, Share};
use raftpool_ledger::state::{MemoryState, Overlay};
use raftpool_ledger::testing::*;
use raftpool_ledger::users::{USERS_MAX, credential_hash};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{EntryContext, Outcome, apply, compose, verify};

/// Number of users with 1,000 workers each. The other users have ten workers, and ten users share
/// an address.
const FARMS: u64 = 9;

#[derive(Default)]
struct Ledger {
    state: MemoryState,
    index: u64,
}

fn main() {
    let mut ledger = Ledger::default();
    let names = Vec::from_iter((0..1_000).map(|number| format!("rig-{number}")));
    let names = Vec::from_iter(names.iter().map(String::as_str));
    ledger.fill(&names);
    median("log-in", |id| ledger.apply(log_in(id, CredentialKind::Session, &format!("again{id}"))));
    let view = LedgerView::new(&ledger.state);
    let user = |id| {
        let found = view.authenticate(&credential_hash(&name(id)), 1);
        found.expect("memory is readable").expect("it has logged in").0
    };
    median("whose a session is", user);
    median("1,000 workers with their groups", |id| view.user_workers(&user(id), "0", None, 1_000));
    median("100 users by name", |id| view.users(&name(id), None, 100));
    let began = Instant::now();
    assert_eq!(verify(&ledger.state).expect("memory is readable"), []);
    println!("full scan: {:.1?}", began.elapsed());
    median("placing 1,000 workers", |id| ledger.apply(assign_workers(&name(id), 0, "0", &names)));
    median("deleting a user with them", |id| {
        ledger.apply(as_user(&name(id), Change::DeleteUser(true)))
    });
}

fn name(id: u64) -> String {
    format!("user{id}")
}

fn median<T>(label: &str, mut work: impl FnMut(u64) -> T) {
    let mut times = Vec::from_iter((1..=FARMS).map(|id| {
        let began = Instant::now();
        black_box(work(id));
        began.elapsed()
    }));
    times.sort();
    println!("{label}: {:.1?}", times[times.len() / 2]);
}

impl Ledger {
    fn fill(&mut self, names: &[&str]) {
        self.apply(change_settings(sample_settings()));
        self.apply(finalize_version(1));
        for id in 1..=USERS_MAX {
            let (name, miner) = (name(id), (id / 10).to_string());
            let workers = if id <= FARMS { names } else { &names[..10] };
            if id == 1 || id % 10 == 0 {
                let share = |worker: &&str| Share {
                    worker: (*worker).into(),
                    ..sample_share(&miner, 1, 1_000_000)
                };
                self.apply(credit_shares(id, workers.iter().map(share).collect()));
            }
            self.apply(create_user(id, &name, Role::None));
            self.apply(log_in(id, CredentialKind::Session, &name));
            self.apply(follow_address(&name, &miner));
            self.apply(create_group(&name, 1, "hall", &[]));
            self.apply(assign_workers(&name, 1, &miner, workers));
        }
    }

    fn apply(&mut self, body: Body) {
        self.index += 1;
        let entry = EntryContext { index: self.index, term: 1 };
        let mut overlay = Overlay::new(&self.state);
        let outcome = apply(&mut overlay, entry, &compose("bench", 1, body));
        assert!(
            matches!(outcome, Ok(Outcome::Done | Outcome::SharesCredited { .. })),
            "{outcome:?}"
        );
        let changes = overlay.into_changes();
        self.state.commit(changes);
    }
}
