//! Draws faults of recipients, of the pool's accounts and of the providers for all kinds of channel,
//! with floods of verification codes, and compares the outcome with them (guarantees P17 and P18).

use std::collections::{BTreeMap, HashMap};
use std::ops::Range;

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{
    AddContact, Channel, Finding, NotificationEvent, NotificationKind, RaiseNotifications, Role,
};
use raftpool_ledger::{Cluster, Outcome, compose, testing};
use raftpool_notify::Transport::{self, Mail, Ntfy, Sms, Webhook};
use raftpool_secrets::Purpose;
use raftpool_testkit::{Random, cases, seed};

use super::providers::{Fault, Fixture, SMS_PER_DAY};
use crate::pool::{Pool, keys, session};

const LABELS: [&str; 6] = ["email", "SMS", "webhook", "Telegram", "Discord", "ntfy"];
const USERS_PER_TRANSPORT: u64 = 5;
/// Gets alarms by SMS.
const OPERATOR: u64 = 99;
/// Each sends one alert to every user. The pool has no fault in the last.
const ROUNDS: u64 = 5;
const ROUND_MINUTES: u64 = 20;

type Violations = BTreeMap<&'static str, String>;

#[derive(Debug)]
struct Drawn {
    users: Vec<(u64, Transport)>,
    /// At most two of a transport's users have one.
    user_faults: HashMap<u64, Fault>,
    /// With the rounds for which it lasts.
    pool_faults: HashMap<Transport, (Fault, Range<u64>)>,
    flood_round: u64,
}

#[tokio::test]
async fn only_the_owner_of_a_fault_is_blamed_and_no_alarm_is_lost_to_a_limit() {
    let first = seed(1);
    let mut violations = Violations::new();
    for seed in first..first + cases(8) {
        for (rule, detail) in run(&Drawn::new(&mut Random::new(seed))).await {
            violations.entry(rule).or_insert(format!("seed {seed}: {detail}"));
        }
    }
    assert!(violations.is_empty(), "{violations:#?}");
}

async fn run(drawn: &Drawn) -> Violations {
    let mut fixture = Fixture::new(&[&drawn.users[..], &[(OPERATOR, Sms)]].concat()).await;
    fixture.pool.apply(testing::manage_user(OPERATOR, Action::SetRole(Role::Viewer.into())));
    fixture.providers.lock().user_faults.clone_from(&drawn.user_faults);
    let mut violations = Violations::new();
    let mut require = |holds: bool, rule, detail: String| {
        if !holds {
            violations.entry(rule).or_insert(detail);
        }
    };
    for round in 0..ROUNDS {
        let active = Transport::ALL.map(|it| Some((it, drawn.pool_fault(it, round)?)));
        fixture.providers.lock().pool_faults = active.into_iter().flatten().collect();
        if round == drawn.flood_round {
            flood(&fixture.pool);
        }
        drawn.users.iter().for_each(|(user, _)| fixture.pool.raise(*user, &format!("rig{round}")));
        raise_alarm(&fixture.pool, round);
        let alarms = |it: &Fixture| it.providers.lock().arrived.iter().filter(is_alarm).count();
        let alarms_before = alarms(&fixture);
        fixture.run(ROUND_MINUTES).await;
        let status = fixture.status();
        for (transport, label) in Transport::ALL.into_iter().zip(LABELS) {
            let fault = drawn.pool_fault(transport, round);
            let is_reported = status.contains(&format!("{label} notifications"));
            let detail = format!("round {round}, {label}, {fault:?}: {status:?}");
            require(is_reported || fault.is_none(), "the pool's fault is reported", detail.clone());
            require(!is_reported || fault.is_some(), "nothing else is reported", detail);
        }
        let is_excused = drawn.pool_fault(Sms, round).is_some();
        let has_arrived = alarms(&fixture) > alarms_before;
        require(has_arrived || is_excused, "no alarm is lost", format!("round {round}"));
    }
    for &(user, transport) in &drawn.users {
        let (fault, pool_fault) = (drawn.user_faults.get(&user), drawn.pool_faults.get(&transport));
        let detail = format!("{transport:?} of {user}, {fault:?}, {pool_fault:?}");
        if let Some(must_be_on) = drawn.must_be_on(user, transport) {
            let rule = if must_be_on { "no innocent channel is off" } else { "a dead one is off" };
            require(fixture.is_on(user) == must_be_on, rule, detail.clone());
        }
        // An SMS may be lost while the pool has a fault, because it is sent at most once.
        let is_owed = |round: &u64| transport != Sms || drawn.pool_fault(Sms, *round).is_none();
        let has_arrived = |round| fixture.has_received(user, &format!("rig{round}"));
        let has_all = (0..ROUNDS).filter(is_owed).all(has_arrived);
        require(has_all || fault.is_some(), "every alert arrives", detail);
    }
    violations
}

impl Drawn {
    fn new(random: &mut Random) -> Self {
        use Fault::{Credentials, Deferred, Down, Left, Rejected, RejectsAll, Sender};
        let (mut users, mut user_faults, mut pool_faults) =
            (Vec::new(), HashMap::new(), HashMap::new());
        for (transport, first) in Transport::ALL.into_iter().zip((10..).step_by(10)) {
            users.extend((first..first + USERS_PER_TRANSPORT).map(|user| (user, transport)));
            for _ in 0..random.below(3) {
                let user = first + random.below(USERS_PER_TRANSPORT);
                user_faults.insert(user, random.pick(&[Deferred, Rejected, Left]));
            }
            if random.chance(600) {
                let start = random.below(ROUNDS - 1);
                let rounds = start..start + 1 + random.below(ROUNDS - 1 - start);
                let fault = random.pick(&[Credentials, Sender, RejectsAll, Down]);
                pool_faults.insert(transport, (fault, rounds));
            }
        }
        Self { users, user_faults, pool_faults, flood_round: random.below(ROUNDS) }
    }

    fn pool_fault(&self, transport: Transport, round: u64) -> Option<Fault> {
        let (fault, rounds) = self.pool_faults.get(&transport)?;
        rounds.contains(&round).then_some(*fault)
    }

    /// Returns `None` if the evidence may or may not suffice.
    fn must_be_on(&self, user: u64, transport: Transport) -> Option<bool> {
        match (self.user_faults.get(&user), transport) {
            // Telegram has no deferral, and its stand-in is a rejection.
            (Some(Fault::Deferred), Transport::Telegram) => None,
            (None | Some(Fault::Deferred), _) | (Some(Fault::Rejected), Webhook) => Some(true),
            // Only these cannot say that a recipient has left.
            (Some(Fault::Rejected), _) | (Some(Fault::Left), Mail | Ntfy) => {
                (!self.pool_faults.contains_key(&transport)).then_some(false)
            }
            _ => Some(false),
        }
    }
}

fn is_alarm(arrived: &&(u64, String)) -> bool {
    arrived.0 == OPERATOR
}

fn raise_alarm(pool: &Pool, round: u64) {
    let fact = NotificationEvent {
        kind: NotificationKind::Alarm.into(),
        name: format!("{}/NodeDown", round + 1),
        text: "A node is unreachable".into(),
        ..NotificationEvent::default()
    };
    let key = fact.name.clone().into_bytes();
    let findings = vec![Finding { user_id: OPERATOR, key, fact: Some(fact), ..Finding::default() }];
    let term = pool.cluster.leadership().term;
    pool.apply(Body::RaiseNotifications(RaiseNotifications { term, findings }));
}

/// New accounts request one code by SMS each, until the pool rejects one.
fn flood(pool: &Pool) {
    for user in 100_u64.. {
        pool.apply(testing::register_user(user, &session(user), &session(user)));
        let unique = user.to_be_bytes().repeat(4);
        let contact = AddContact {
            contact_id: user,
            channel: Channel::Sms.into(),
            sealed: keys(1).seal(Purpose::CONTACT, &user.to_be_bytes(), b"+447400123400", [0; 32]),
            fingerprint: unique.clone(),
            code_hash: unique.clone(),
            network_hash: unique,
            sms_per_day_max: SMS_PER_DAY.into(),
        };
        let request = testing::as_user(&session(user), Change::AddContact(contact));
        let done = pool.cluster.propose_now(compose("test", pool.now_ms(), request)).unwrap();
        if matches!(done.outcome, Outcome::Rejected(_)) {
            return assert!(user > 100, "{done:?}");
        }
    }
}
