//! Applies random commands from a few users, including duplicate and corrupted ones, and verifies
//! the entire state after each.

use std::collections::{BTreeMap, BTreeSet};

use prost::Message;
use raftpool_base::time::{DAY_MS, MINUTE_MS};
use raftpool_ledger::notifications::{CHANNELS, KINDS};
use raftpool_ledger::{command_name, verify};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::fixture::*;

struct Scenario {
    ledger: TestLedger,
    random: StdRng,
    /// The newest session of each user.
    sessions: BTreeMap<u64, String>,
}

impl Scenario {
    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices.choose(&mut self.random).unwrap().clone()
    }

    fn next(&mut self) -> Body {
        let user_id = self.pick(&[1, 2, 3]);
        let session = self.sessions.get(&user_id).cloned().unwrap_or_default();
        let fresh = format!("session {}", self.ledger.index);
        let Some(user) = self.ledger.view().user(user_id).unwrap() else {
            self.sessions.insert(user_id, fresh.clone());
            let name = format!("user{user_id}");
            return self.pick(&[
                register_user(user_id, &name, &fresh),
                create_user(user_id, &name, Role::Owner),
            ]);
        };
        self.ledger.author.clone_from(&user.name);
        let totp_step = if user.sealed_totp.is_empty() { 0 } else { user.totp_step + 1 };
        let proof = Proof {
            secrets_version: user.secrets_version,
            has_password: true,
            totp_step,
            ..Proof::default()
        };
        match self.random.random_range(0..20) {
            0..3 => {
                let kind = if user.role() == Role::None {
                    CredentialKind::Session
                } else {
                    CredentialKind::PanelSession
                };
                let session = Some(sample_credential(kind, &fresh));
                self.sessions.insert(user_id, fresh);
                Body::LogIn(LogIn { user_id, proof: Some(proof), session })
            }
            3..12 => self.common_command(user_id, &session),
            12..17 => self.leader_command(user_id),
            _ => self.rare_command(user_id, &session, proof),
        }
    }

    fn common_command(&mut self, user_id: u64, session: &str) -> Body {
        let id = self.pick(&[1, 2]);
        let miner = self.pick(&["a", "b"]);
        let channel = self.pick(&CHANNELS[..2]);
        let kind = self.pick(&KINDS);
        let is_on = self.random.random();
        self.pick(&[
            follow_address(session, miner),
            create_group(session, id, miner, &[miner]),
            assign_workers(session, id, miner, &["w"]),
            add_contact(session, id, channel, &self.ledger.index.to_le_bytes()),
            confirm_contact(user_id, id),
            set_notifications(session, kind, is_on),
            as_operator(session, hold(miner, is_on)),
            manage_user(user_id, Action::Activate(true)),
            Body::CountMessage(CountMessage {
                user_id,
                contact_id: id,
                is_reset: is_on,
                network_hash: hash(session),
                sms_per_day_max: 9,
            }),
        ])
    }

    fn leader_command(&mut self, user_id: u64) -> Body {
        let finding = Finding {
            user_id,
            keep_ms: MINUTE_MS,
            ..finding(self.pick(&KINDS), self.pick(&["w", "x"]))
        };
        let mut notifications = self.ledger.view().user_notifications(user_id, None, 3).unwrap();
        notifications.push(Notification::default());
        let notification = self.pick(&notifications);
        let delivery = Delivery::try_from(self.random.random_range(1..8)).unwrap();
        self.pick(&[
            sweep(),
            raise(vec![finding]),
            claim(notification.id, self.ledger.index),
            note_delivery(notification.id, notification.claim_id, delivery),
        ])
    }

    fn rare_command(&mut self, user_id: u64, session: &str, proof: Proof) -> Body {
        let id = self.pick(&[1, 2]);
        let miner = self.pick(&["a", "b"]);
        let sealed = self.ledger.index.to_le_bytes().to_vec();
        let signed = self.ledger.sign(miner);
        let by = self.pick(&[
            reset_password::By::ContactId(id),
            reset_password::By::Address(signed.clone()),
        ]);
        let role = self.random.random_range(0..5);
        let action =
            self.pick(&[Action::Suspend(true), Action::Delete(true), Action::RemoveFactors(true)]);
        self.pick(&[
            as_user(session, Change::OwnAddress(signed)),
            as_user(session, Change::UnfollowAddress(miner.into())),
            as_user(session, Change::DeleteGroup(id)),
            as_user(session, Change::RemoveContact(id)),
            as_user(
                session,
                Change::SetTotp(SetTotp { sealed_secret: sealed.clone(), ..SetTotp::default() }),
            ),
            manage_user(user_id, Action::SetRole(role)),
            manage_user(user_id, action),
            Body::RecordFailedLogin(RecordFailedLogin {
                is_former_app: false,
                source: None,
                user_id,
                is_code: id == 1,
            }),
            Body::Unsubscribe(Unsubscribe { user_id, contact_id: id }),
            Body::ResetPassword(ResetPassword {
                user_id,
                secrets_version: proof.secrets_version,
                sealed_password: sealed,
                by: Some(by),
                reverts_factors: id == 1,
                proof: Some(proof),
            }),
        ])
    }

    /// Returns `body` with one byte corrupted, or unchanged if the result does not decode to the
    /// same kind of command.
    fn corrupt(&mut self, body: Body) -> Body {
        let mut bytes = Vec::new();
        body.encode(&mut bytes);
        let position = self.random.random_range(0..bytes.len());
        bytes[position] = self.random.random();
        let read = Command::decode(&bytes[..]).ok().and_then(|command| command.body);
        read.filter(|read| command_name(read) == command_name(&body)).unwrap_or(body)
    }
}

/// Runs one scenario, and returns the names of the commands that succeeded.
fn run_scenario(seed: u64) -> BTreeSet<&'static str> {
    println!("seed {seed}");
    let mut scenario = Scenario {
        ledger: TestLedger::new(),
        random: StdRng::seed_from_u64(seed),
        sessions: BTreeMap::new(),
    };
    scenario.ledger.reserve(1);
    let money = scenario.ledger.view().accounts().unwrap();
    let mut done = BTreeSet::new();
    let mut log = vec![sweep()];
    let mut had_owner = false;
    for _ in 0..3_000 {
        scenario.ledger.now_ms += match scenario.random.random_range(0..150) {
            0 => scenario.pick(&[1, 1, 8, 100]) * DAY_MS,
            _ => 8_000,
        };
        let body = scenario.next();
        let body = match scenario.random.random_range(0..300) {
            0 => record_restore(),
            1..30 => scenario.pick(&log[log.len().saturating_sub(20)..]),
            30..60 => scenario.corrupt(body),
            _ => body,
        };
        let ledger = &mut scenario.ledger;
        if ledger.run(body.clone()) == Outcome::Done {
            done.insert(command_name(&body));
        }
        assert_eq!(verify(&ledger.state).unwrap(), [], "{body:?}");
        assert_eq!(ledger.view().accounts().unwrap(), money, "{body:?}");
        let operators = ledger.view().operators().unwrap();
        let has_owner = operators
            .iter()
            .any(|each| (each.role(), each.state()) == (Role::Owner, UserState::Active));
        assert!(has_owner || !had_owner, "{body:?}");
        had_owner = has_owner;
        log.push(body);
    }
    scenario.ledger.sweep();
    done
}

#[test]
fn random_commands_preserve_indexes_an_owner_and_all_funds() {
    let seed = raftpool_testkit::seed(7);
    let done = BTreeSet::from_iter((seed..seed + 5).flat_map(run_scenario));
    // The fifteen user commands, plus the restore.
    assert_eq!(done.len(), 16, "{done:?}");
}
