//! A test ledger with a clock, and command builders that several test modules share.

pub use raftpool_ledger::UserRejection::*;
pub use raftpool_ledger::command::by_user::Change;
pub use raftpool_ledger::command::command::Body;
pub use raftpool_ledger::command::manage_user::Action;
pub use raftpool_ledger::command::*;
pub use raftpool_ledger::testing::*;
pub use raftpool_ledger::view::{ContactState, Notification, NotificationState};
pub use raftpool_ledger::{Outcome, Rejection};

use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::state::MemoryState;
use raftpool_ledger::users::credential_hash;
use raftpool_ledger::view::{LedgerView, Stop, User};
use raftpool_ledger::{EntryContext, Rule, compose, verify};

/// The default coin's settings, under which operators need no second factor.
pub fn sample_settings() -> Settings {
    Settings {
        operator_second_factor: SecondFactorRule::Optional.into(),
        ..raftpool_ledger::testing::sample_settings()
    }
}

#[derive(Clone)]
pub struct TestLedger {
    pub state: MemoryState,
    pub now_ms: u64,
    pub author: String,
    pub index: u64,
    /// The coin that commands apply to.
    pub coin: CoinId,
}

impl TestLedger {
    /// Creates a ledger with no finalized version and with work from miners `a` and `b`.
    pub fn before_version_3() -> Self {
        let mut ledger = Self {
            state: MemoryState::default(),
            now_ms: DAY_MS,
            author: "test".into(),
            index: 0,
            coin: CoinId::DEFAULT,
        };
        ledger.apply_ok(change_settings(sample_settings()));
        ledger.work("a", &["w"]);
        ledger.work("b", &["w"]);
        ledger
    }

    /// Creates a ledger in which user 1, `farm`, has the session `s` and follows `a`.
    pub fn new() -> Self {
        Self::of_version(raftpool_ledger::COMMAND_VERSION)
    }

    /// Like `new`, but finalized at the given command version.
    pub fn of_version(version: u32) -> Self {
        let mut ledger = Self::before_version_3();
        ledger.apply_ok(finalize_at(version, 1));
        if Rule::ResetAfterRestore.applies_at(version) {
            ledger.restore_without_accounts(super::RESTORES);
        }
        ledger.apply_ok(register_user(1, "farm", "s"));
        ledger.apply_ok(follow_address("s", "a"));
        ledger
    }

    /// Like `new`, but user 1 also has the confirmed contact 1.
    pub fn with_contact(channel: Channel) -> Self {
        let mut ledger = Self::new();
        ledger.apply_ok(add_contact("s", 1, channel, b"first"));
        ledger.apply_ok(confirm_contact(1, 1));
        ledger
    }

    /// Creates a ledger in which user 1 has had email contact 1 and owned `a` for three days. `a`
    /// receives the user's commissions.
    pub fn established(version: u32) -> Self {
        let mut ledger = Self::of_version(version);
        let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
        ledger.apply_ok(change_settings(Settings {
            incentives: Some(incentives.into()),
            ..sample_settings()
        }));
        ledger.apply_ok(add_contact("s", 1, Channel::Email, b"first"));
        ledger.apply_ok(confirm_contact(1, 1));
        ledger.own("s", "a");
        ledger.apply_ok(set_payee("s", "a"));
        ledger.advance(3 * DAY_MS);
        ledger
    }

    /// Records restores of a ledger whose only account was deleted.
    pub fn restore_without_accounts(&mut self, count: u64) {
        for _ in 0..count {
            self.apply_ok(create_user(99, "former", Role::None));
            self.apply_ok(manage_user(99, Action::Delete(true)));
            self.apply_ok(record_restore());
        }
    }

    /// Advances the clock, and applies a sweep so that ledger time advances too.
    pub fn advance(&mut self, time_ms: u64) {
        self.now_ms += time_ms;
        self.apply_ok(sweep());
    }

    pub fn try_apply(&mut self, body: Body) -> bool {
        self.run(body) == Outcome::Done
    }

    /// Opens a session for user 1 with the current password.
    pub fn log_in(&mut self, session: &str) {
        self.apply_ok(Body::LogIn(LogIn {
            user_id: 1,
            proof: Some(self.password()),
            session: Some(sample_credential(CredentialKind::Session, session)),
        }));
    }

    /// Applies a password reset for user 1 that was requested at `secrets_version`, and that
    /// reverts the recent changes of second factors.
    pub fn reset(&mut self, secrets_version: u64, by: reset_password::By) -> Outcome {
        self.run(Body::ResetPassword(ResetPassword {
            user_id: 1,
            secrets_version,
            sealed_password: format!("password {}", self.index).into(),
            by: Some(by),
            proof: None,
            reverts_factors: true,
        }))
    }

    pub fn reset_by_wallet(&mut self, miner: &str) -> Outcome {
        let by = reset_password::By::Address(self.sign(miner));
        self.reset(self.user().secrets_version, by)
    }

    pub fn holds(&self, miner: &str) -> Vec<Stop> {
        self.view().miner_settings(miner).unwrap().hold.map_or_else(Vec::new, |hold| hold.stops)
    }

    /// Ends every pause by its ID.
    #[track_caller]
    pub fn resume(&mut self) {
        let pauses = self.view().pauses().unwrap();
        for pause in pauses {
            self.apply_ok(end_pause(pause.id));
        }
    }

    pub fn payee(&self) -> String {
        self.view().referrer(1).unwrap().unwrap_or_default().payee
    }

    /// Returns the security events queued for a contact of user 1 since `since_ms`, oldest first.
    pub fn security_events(&self, contact_id: u64, since_ms: u64) -> Vec<SecurityEvent> {
        let notifications =
            self.notifications().into_iter().rev().filter(|it| it.contact_id == contact_id);
        let events = notifications.flat_map(|it| it.facts).filter(|it| it.time_ms >= since_ms);
        events
            .filter(|it| it.kind() == NotificationKind::Security)
            .map(|it| it.security())
            .collect()
    }

    pub fn run(&mut self, body: Body) -> Outcome {
        self.index += 1;
        let entry = EntryContext { index: self.index, term: 1 };
        let command =
            Command { coin: self.coin.field(), ..compose(&self.author, self.now_ms, body) };
        apply_entry(&mut self.state, entry, &command).unwrap()
    }

    #[track_caller]
    pub fn apply_ok(&mut self, body: Body) {
        assert_eq!(self.run(body), Outcome::Done);
    }

    #[track_caller]
    pub fn assert_rejected(&mut self, body: Body, reason: impl Into<Rejection>) {
        assert_eq!(self.run(body), Outcome::Rejected(reason.into()));
    }

    #[track_caller]
    pub fn assert_invalid(&mut self, body: Body, expected: &str) {
        match self.run(body) {
            Outcome::Rejected(Rejection::Invalid { field, .. }) => assert_eq!(field, expected),
            other => panic!("{other:?}"),
        }
    }

    /// Applies commands numbered from 100, and returns how many succeed before a limit rejects one.
    #[track_caller]
    pub fn count_until_limit(&mut self, mut body: impl FnMut(&mut Self, u64) -> Body) -> u64 {
        for count in 0..3_000 {
            let body = body(self, 100 + count);
            match self.run(body) {
                Outcome::Done => {}
                Outcome::Rejected(Rejection::User(TooMany { .. } | DailyLimitReached { .. })) => {
                    return count;
                }
                other => panic!("{other:?}"),
            }
        }
        panic!("no bound")
    }

    pub fn view(&self) -> LedgerView<'_> {
        LedgerView::new(&self.state)
    }

    pub fn user(&self) -> User {
        self.view().user(1).unwrap().unwrap()
    }

    pub fn authenticates(&self, credential: &str) -> bool {
        self.view().authenticate(&hash(credential), self.now_ms).unwrap().is_some()
    }

    /// Returns a proof of user 1's current password.
    pub fn password(&self) -> Proof {
        Proof {
            secrets_version: self.user().secrets_version,
            has_password: true,
            ..Proof::default()
        }
    }

    /// Returns user 1's notifications, newest first.
    pub fn notifications(&self) -> Vec<Notification> {
        self.view().user_notifications(1, None, usize::MAX).unwrap()
    }

    /// Registers another user and returns the user's name, which is also the session.
    pub fn register(&mut self, id: u64) -> String {
        let name = format!("user{id}");
        self.apply_ok(register_user(id, &name, &name));
        name
    }

    pub fn work(&mut self, miner: &str, workers: &[&str]) {
        let share =
            |worker: &&str| Share { worker: (*worker).into(), ..sample_share(miner, 1, 1_000_000) };
        let outcome = self.run(credit_shares(self.index, workers.iter().map(share).collect()));
        assert!(matches!(outcome, Outcome::SharesCredited { .. }), "{outcome:?}");
    }

    /// Opens an owner session, as a wallet signature would, and returns the proof of ownership.
    pub fn sign(&mut self, miner: &str) -> AddressProof {
        let session = hash(&self.index.to_string());
        self.apply_ok(open_owner_session(miner, &session, self.now_ms + MINUTE_MS));
        AddressProof { miner: miner.into(), owner_session_hash: session }
    }

    pub fn own(&mut self, session: &str, miner: &str) {
        let proof = self.sign(miner);
        self.apply_ok(as_user(session, Change::OwnAddress(proof)));
    }

    /// Reserves a payout that debits `a` by 2,000 and transfers 1,990.
    pub fn reserve(&mut self, payout_id: u64) {
        let share = Share { scheme: Scheme::Solo.into(), ..sample_share("a", 1, 100) };
        let block = [payout_id as u8; 32];
        self.apply_ok(record_block(block, payout_id, share));
        self.apply_ok(settle_block(block, 10_000, payout_id));
        let payee = Payee { address: "a".into(), debit_atomic: 2_000, transfer_atomic: 1_990 };
        self.apply_ok(reserve_payout(payout_id, vec![payee]));
    }

    /// Sweeps until nothing is due, and returns the number of steps.
    pub fn sweep(&mut self) -> u32 {
        let mut steps = 0;
        while self.view().is_sweep_due(self.now_ms).unwrap() {
            self.apply_ok(sweep());
            steps += 1;
            assert!(steps < 100, "it never ends");
        }
        steps
    }
}

impl Drop for TestLedger {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            assert_eq!(verify(&self.state).unwrap(), []);
        }
    }
}

/// Logs in with the initial password of an account that was created after the fixture's restores.
pub fn log_in(user_id: u64, kind: CredentialKind, session: &str) -> Body {
    let secrets_version = super::RESTORES << 32;
    Body::LogIn(LogIn {
        user_id,
        proof: Some(Proof { secrets_version, has_password: true, ..Proof::default() }),
        session: Some(sample_credential(kind, session)),
    })
}

pub fn hash(text: &str) -> Vec<u8> {
    credential_hash(text).to_vec()
}

/// Wraps `change` in a command from user 1's first session.
pub fn change(change: Change) -> Body {
    as_user("s", change)
}

pub fn set_payee(session: &str, payee: &str) -> Body {
    let referrer = SetReferrer { code: "farmcode".into(), payee: payee.into() };
    as_user(session, Change::SetReferrer(referrer))
}

pub fn disable_contact(session: &str, contact_id: u64) -> Body {
    let off = ChangeContact { contact_id, ..ChangeContact::default() };
    as_user(session, Change::ChangeContact(off))
}

pub fn change_terms(session: &str, miner: &str) -> ChangeByOwner {
    ChangeByOwner {
        miner: miner.into(),
        session_hash: hash(session),
        payout_threshold_atomic: Some(1_000_000),
        is_token_required: Some(true),
        ..ChangeByOwner::default()
    }
}

/// Asserts that a flaw occurs under command version 5 but not under version 6.
#[track_caller]
pub fn assert_fixed_in_v6(happens: impl Fn(u32) -> bool) {
    assert_eq!([5, 6, raftpool_ledger::COMMAND_VERSION].map(happens), [true, false, false]);
}

pub fn create_credential(kind: CredentialKind, text: &str) -> Body {
    change(Change::CreateCredential(sample_credential(kind, text)))
}

pub fn record_restore() -> Body {
    Body::RecordRestore(RecordRestore {
        version: 3,
        reason: "test".into(),
        ..RecordRestore::default()
    })
}

pub fn hold(miner: &str, is_held: bool) -> Body {
    Body::HoldAddress(HoldAddress {
        miner: miner.into(),
        is_held,
        reason: "test".into(),
        ..HoldAddress::default()
    })
}

pub fn sign_payout(payout_id: u64) -> Body {
    Body::SignPayout(SignPayout {
        payout_id,
        tx_hash: vec![payout_id as u8; 32],
        tx: vec![1],
        fee_atomic: 10,
        reference_topoheight: 1,
        term: 1,
        coin_data: Vec::new(),
    })
}

/// Returns a finding for user 1 about a worker of `a`, keyed by the worker's name.
pub fn finding(kind: NotificationKind, worker: &str) -> Finding {
    let event = NotificationEvent {
        kind: kind.into(),
        miner: "a".into(),
        worker: Some(worker.into()),
        ..NotificationEvent::default()
    };
    Finding {
        user_id: 1,
        key: worker.into(),
        fact: Some(event),
        keep_ms: 0,
        is_end: kind == NotificationKind::WorkerBack,
    }
}

pub fn raise(findings: Vec<Finding>) -> Body {
    Body::RaiseNotifications(RaiseNotifications { term: 1, findings })
}

pub fn worker_offline(worker: &str) -> Body {
    raise(vec![finding(NotificationKind::WorkerSilent, worker)])
}

/// Claims a notification for one minute, with a pool-wide limit of four SMS a day.
pub fn claim(notification_id: u64, claim_id: u64) -> Body {
    Body::ClaimNotifications(ClaimNotifications {
        term: 1,
        claim_id,
        notice_ids: vec![notification_id],
        lease_ms: MINUTE_MS,
        sms_per_day_max: 4,
        ntfy_sh_ids: Vec::new(),
    })
}

/// Reports a delivery result. A retry is due immediately.
pub fn note_delivery(notification_id: u64, claim_id: u64, delivery: Delivery) -> Body {
    let result = NotificationResult {
        notice_id: notification_id,
        claim_id,
        delivery: delivery.into(),
        ..NotificationResult::default()
    };
    Body::RecordDeliveries(RecordDeliveries { results: vec![result] })
}
