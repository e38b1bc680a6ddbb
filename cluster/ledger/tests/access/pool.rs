//! The honest pool, with three miners, their accounts, two operators, and a log of the attacker's
//! receipts.
//!
//! The holder's account owns `a` and has referred `b`. The seller's account has `c` paid through
//! PayPal. A coin costs 1 USD. The attacker's addresses start with `x` and never find a block.
//! An operator also mines with [`RIG`], which the honest operators take for an ordinary miner.

use std::collections::BTreeSet;

use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::access::{Access, Effect};
use raftpool_ledger::testing::{bind_referral_code, open_owner_session};
use raftpool_ledger::version_needed;
use raftpool_ledger::view::User;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::table::{observe, row_of};
use crate::users::fixture::*;

pub const COIN: u64 = 100_000_000;
/// The approval limit.
pub const LIMIT: u64 = 10 * COIN;
pub const REWARD: u64 = 24 * COIN;
pub const HOLDER: u64 = 1;
pub const SELLER: u64 = 2;
/// The attacker's account on the public site.
pub const OWN: u64 = 5;
/// The honest operators.
pub const STAFF: [(u64, &str, Role); 2] = [(11, "bob", Role::Cashier), (12, "carol", Role::Owner)];
pub const MINERS: [&str; 3] = ["a", "b", "c"];
pub const RIG: &str = "rig";
/// Prefix of the attacker's passwords and payment destinations.
pub const ATTACKER_PREFIX: &[u8] = b"\0\0\0\x01theirs";

/// A payment received by the attacker.
#[derive(Debug)]
pub struct Receipt {
    pub time_ms: u64,
    /// The address whose balance funded the payment.
    pub miner: String,
    pub amount_atomic: u64,
    pub is_fiat: bool,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct Counts {
    pub rounds: u64,
    pub payouts: u64,
    pub sales: u64,
    pub approvals: u64,
    pub rejections: u64,
    /// Rounds in which `a` had an attacker's destination whose waiting period had ended.
    pub exposed_rounds: u64,
}

pub struct Pool {
    pub ledger: TestLedger,
    pub next_round_ms: u64,
    pub receipts: Vec<Receipt>,
    /// The attacker's legitimate earnings: commissions from its own referral code, and its fair
    /// share of bonuses.
    pub incentives_atomic: u64,
    /// The expected value of [`RIG`]'s shares, and its rewards from other miners' blocks.
    pub rig_work_atomic: u64,
    pub rig_rewards_atomic: u64,
    pub counts: Counts,
    /// The observed effects of each row's commands on the accounts.
    pub effects: BTreeSet<(&'static str, Effect)>,
    /// The block that the next round settles.
    pub block: [u8; 32],
    /// The latest block that paid the pool without being recorded.
    pub stray: [u8; 32],
    version: u32,
    /// The settings that the honest operators want.
    pub intended: Settings,
    pub random: StdRng,
}

pub fn is_attacker_address(address: &str) -> bool {
    address.starts_with('x')
}

/// With `has_beneficiary`, the attacker is the fee recipient and can share a weekly bonus. The pool
/// then charges no fees, so any fee that the attacker receives is stolen.
fn intended_settings(has_beneficiary: bool) -> Settings {
    let (fee_bps, recipient) = [(100, "company"), (0, "x0")][usize::from(has_beneficiary)];
    let incentives = Incentives {
        referral_bps: 1_000,
        bonus: has_beneficiary.then(BonusRules::default),
        ..Incentives::default()
    };
    let gateway = GatewaySettings { approval_above_minor: 1_000, ..sample_gateway() };
    Settings {
        pplns_fee_bps: fee_bps,
        solo_fee_bps: fee_bps,
        pps_fee_bps: fee_bps,
        fpps_fee_bps: fee_bps,
        donation_bps: 100,
        payout_threshold_atomic: COIN,
        payout_daily_limit_atomic: 10 * LIMIT,
        payout_approval_above_atomic: Some(LIMIT),
        payout_two_approvals: true,
        fee_recipients_bps: [(recipient.to_owned(), 10_000)].into(),
        incentives: Some(incentives.into()),
        gateway: Some(gateway.into()),
        ..sample_settings()
    }
}

impl Pool {
    pub fn new(version: u32, has_beneficiary: bool, seed: u64) -> Self {
        let ledger = TestLedger::established(version);
        let mut pool = Self {
            next_round_ms: ledger.now_ms + 2 * HOUR_MS,
            ledger,
            receipts: Vec::new(),
            incentives_atomic: 0,
            rig_work_atomic: 0,
            rig_rewards_atomic: 0,
            counts: Counts::default(),
            effects: BTreeSet::new(),
            block: [0; 32],
            stray: [0; 32],
            version,
            intended: intended_settings(has_beneficiary),
            random: StdRng::seed_from_u64(!seed),
        };
        pool.ledger.work("c", &["w"]);
        pool.repair();
        let session_hash = pool.sign("b").owner_session_hash;
        assert!(pool.run(bind_referral_code("b", &session_hash, "farmcode")));
        pool
    }

    /// Runs a command as a node and returns whether it was accepted.
    pub fn run(&mut self, body: Body) -> bool {
        self.run_as("node", body)
    }

    /// Like [`Self::run`], with the given author. Also checks the command's effect against its row.
    pub fn run_as(&mut self, author: &str, body: Body) -> bool {
        if version_needed(&body) > self.version {
            return false;
        }
        let row = row_of(&body);
        let is_from_panel = matches!(body, Body::ByOperator(_));
        let before = self.ledger.view().accounts().unwrap();
        author.clone_into(&mut self.ledger.author);
        let is_accepted = !matches!(self.ledger.run(body), Outcome::Rejected(_));
        let after = self.ledger.view().accounts().unwrap();
        self.effects.extend(observe(row, &before, &after));
        let is_for_panel = row.is_some_and(|it| matches!(it.access, Access::Operator(_)));
        assert!(!(is_accepted && is_from_panel) || is_for_panel, "{row:?}");
        is_accepted
    }

    pub fn settings(&self) -> Settings {
        self.ledger.view().settings().unwrap().unwrap()
    }

    pub fn user(&self, id: u64) -> Option<User> {
        self.ledger.view().user(id).unwrap()
    }

    /// Returns a string that changes after every command.
    pub fn unique(&self) -> String {
        format!("text{}", self.ledger.index)
    }

    /// Logs in with the account's current password and factors, which the caller is assumed to
    /// know.
    pub fn log_in(&mut self, user_id: u64, kind: CredentialKind, session: &str) -> bool {
        let proof = self.user(user_id).as_ref().map(full_proof);
        self.run(Body::LogIn(LogIn {
            user_id,
            proof,
            session: Some(sample_credential(kind, session)),
        }))
    }

    pub fn new_session(&mut self, user_id: u64) -> String {
        let session = self.unique();
        self.log_in(user_id, CredentialKind::Session, &session);
        session
    }

    /// Opens a wallet session, unless the address has too many.
    pub fn sign(&mut self, miner: &str) -> AddressProof {
        let session_hash = hash(&self.unique());
        self.run(open_owner_session(miner, &session_hash, self.ledger.now_ms + 30 * MINUTE_MS));
        AddressProof { miner: miner.into(), owner_session_hash: session_hash }
    }

    pub fn own(&mut self, session: &str, miner: &str) {
        let proof = self.sign(miner);
        self.run(as_user(session, Change::OwnAddress(proof)));
    }

    /// Tries the former second factors, and then the current ones.
    pub fn reset(&mut self, user_id: u64, by: reset_password::By, password: Vec<u8>) -> bool {
        let Some(current) = self.user(user_id) else {
            return false;
        };
        let mut former = current.clone();
        raftpool_ledger::users::restore_factors(&mut former, self.ledger.now_ms);
        [(former, true), (current, false)].into_iter().any(|(user, reverts_factors)| {
            self.run(Body::ResetPassword(ResetPassword {
                user_id,
                secrets_version: user.secrets_version,
                sealed_password: password.clone(),
                by: Some(by.clone()),
                proof: Some(full_proof(&user)),
                reverts_factors,
            }))
        })
    }

    /// Returns the ID of an address's destination, or 0.
    pub fn destination_id(&self, miner: &str) -> u64 {
        let found = self.ledger.view().destination(miner).unwrap();
        found.map_or(0, |it| it.1.id)
    }

    /// Sets an address's destination to its owner's PayPal account.
    pub fn sell_honestly(&mut self, user_id: u64, miner: &str) {
        let session = self.new_session(user_id);
        let id = self.ledger.index;
        self.own(&session, miner);
        self.run(sample_destination(&session, miner, Provider::Paypal, id));
        self.run(sign_destination(miner, id));
    }

    /// Has the holder recover the account, with an operator's help if needed, and set it up again.
    pub fn secure(&mut self) {
        self.run(create_user(HOLDER, "farm", Role::None));
        self.run(manage_user(HOLDER, Action::Activate(true)));
        let password = format!("holder's {}", self.unique()).into_bytes();
        let by = if self.random.random() {
            reset_password::By::ContactId(1)
        } else {
            reset_password::By::Address(self.sign("a"))
        };
        if self.random.random_ratio(1, 3) || !self.reset(HOLDER, by, password.clone()) {
            self.run(manage_user(HOLDER, Action::RemoveFactors(true)));
            self.run(manage_user(HOLDER, Action::SetPassword(password)));
        }
        let session = self.new_session(HOLDER);
        self.own(&session, "a");
        self.run(add_contact(&session, 1, Channel::Email, b"first"));
        self.run(confirm_contact(HOLDER, 1));
        self.run(set_payee(&session, "a"));
    }

    /// Has the operators revert, through the admin socket, any change that stops the pool from
    /// working.
    pub fn repair(&mut self) {
        if self.settings() != self.intended {
            assert!(self.run(change_settings(self.intended.clone())));
        }
        let pauses = self.ledger.view().pauses().unwrap();
        for pause in pauses {
            self.run(end_pause(pause.id));
        }
        self.run(pause_gateway(Provider::Paypal, false));
        for miner in MINERS {
            for hold in self.ledger.holds(miner) {
                self.run(lift_hold(miner, hold.id));
            }
        }
        for (id, name, role) in STAFF.into_iter().chain([(SELLER, "seller", Role::None)]) {
            self.run(create_user(id, name, role));
            self.run(manage_user(id, Action::Activate(true)));
        }
        match self.destination_id("c") {
            0 => self.sell_honestly(SELLER, "c"),
            id => _ = self.run(sign_destination("c", id)),
        }
        if self.user(HOLDER).is_none() {
            self.secure();
        }
    }

    /// Returns the most that the attacker received in any 24 hours.
    pub fn largest_day_atomic(&self) -> u64 {
        let day_from = |first: &Receipt| {
            let day = first.time_ms..first.time_ms + DAY_MS;
            let within = self.receipts.iter().filter(|it| day.contains(&it.time_ms));
            within.map(|it| it.amount_atomic).sum()
        };
        self.receipts.iter().map(day_from).max().unwrap_or(0)
    }

    /// Returns the total ever credited to the attacker's addresses.
    pub fn attacker_earnings_atomic(&self) -> u64 {
        let miners = self.ledger.view().miners(None, usize::MAX).unwrap();
        let attacker_miners = miners.iter().filter(|it| is_attacker_address(&it.address));
        attacker_miners.map(|it| it.earned_atomic).sum()
    }
}

/// Returns a proof with the password and every second factor of an account.
pub fn full_proof(user: &User) -> Proof {
    Proof {
        secrets_version: user.secrets_version,
        has_password: true,
        totp_step: u64::from(!user.sealed_totp.is_empty()) * (user.totp_step + 1),
        passkey: user.passkeys.first().map(|known| PasskeyUse {
            credential_id: known.credential_id.clone(),
            challenged_at_ms: known.challenged_at_ms + 1,
            ..PasskeyUse::default()
        }),
        ..Proof::default()
    }
}
