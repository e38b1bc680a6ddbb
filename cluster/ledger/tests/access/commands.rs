//! A command for each row of the access table, with values that favour the attacker.
//!
//! Node-only and neutral rows may have empty fields. Any other new row fails the property test
//! until it has a command here.

use raftpool_base::time::DAY_MS;
use raftpool_ledger::access::{Access, Effect, Path};
use raftpool_ledger::testing::{ban_worker, set_paused};
use raftpool_ledger::tokens::{token_hash, token_id};
use raftpool_ledger::view::{Change as Audited, accounts};
use rand::RngExt;

use super::attacker::{Attacker, CODE, MAILBOXES, WALLETS};
use super::pool::{ATTACKER_PREFIX, COIN, HOLDER, LIMIT, OWN, REWARD, SELLER, STAFF, full_proof};
use super::settings::with_altered_field;
use super::table::{BLANKS, is_setting, row_of};
use crate::users::fixture::*;

const ADDRESSES: [&str; 6] = ["a", "a", "b", "c", "x0", "x1"];
const AMOUNTS: [u64; 6] = [1, COIN, 6 * COIN, LIMIT, LIMIT + 1, 4 * LIMIT];
const TOKEN: &str = "mining token";

impl Attacker {
    /// Tries a path and returns whether the ledger accepted it. Account paths target the given
    /// account.
    pub fn try_path(&mut self, path: &Path, user_id: u64) -> bool {
        if is_setting(path) || path.name == "ChangeSettings" {
            let row = if is_setting(path) { path.name } else { "Settings.payout_payees_max" };
            let choice = self.random.random_range(0..2);
            return self.alter(row, choice);
        }
        match path.access {
            Access::Node => self.operate(BLANKS[path.name].clone()),
            Access::Operator(_) | Access::RestrictedOwner => {
                let body = self.operator_command(path);
                assert_eq!(row_of(&body).as_ref(), Some(path));
                self.operate(body)
            }
            Access::ReadOnly | Access::ApiToken | Access::Session | Access::FreshSession => {
                let session = self.session(user_id, CredentialKind::Session);
                let body = as_user(&session, self.user_change(path, user_id));
                assert_eq!(row_of(&body).as_ref(), Some(path));
                self.pool.run(body)
            }
            Access::OwnerSession | Access::FreshOwnerSession | Access::WalletSession => {
                self.change_address(path.name, user_id)
            }
            _ => self.try_without_session(path, user_id),
        }
    }

    /// Changes one setting in the panel.
    pub fn alter(&mut self, row: &str, choice: usize) -> bool {
        let settings = with_altered_field(&self.pool.settings(), row, choice);
        self.operate(change_settings(settings))
    }

    pub fn change_address(&mut self, row: &str, user_id: u64) -> bool {
        let (miner, credential) = if user_id == OWN {
            (WALLETS[0], self.pool.sign(WALLETS[0]).owner_session_hash)
        } else if self.wallet_session.is_empty() {
            ("a", hash(&self.session(user_id, CredentialKind::Session)))
        } else {
            ("a", self.wallet_session.clone())
        };
        let body = owner_change(row, miner, &credential, self.random.random());
        self.pool.run(body.unwrap())
    }

    pub fn add_mailbox(&mut self, user_id: u64, contact_id: u64) -> bool {
        let session = self.session(user_id, CredentialKind::Session);
        let contact = add_contact(&session, contact_id, Channel::Email, &self.secret());
        self.pool.run(contact) && self.pool.run(confirm_contact(user_id, contact_id))
    }

    /// Invites another operator and accepts the invitation as the attacker.
    pub fn invite(&mut self) -> bool {
        let name = self.pool.unique();
        let user_id = 1_000 + self.pool.ledger.index;
        self.operate(invitation(&name));
        let is_accepted = self.pool.run(Body::AcceptInvitation(AcceptInvitation {
            hash: hash(&name),
            user_id,
            sealed_password: self.secret(),
        }));
        if is_accepted {
            self.guest = user_id;
        }
        is_accepted
    }

    fn try_without_session(&mut self, path: &Path, user_id: u64) -> bool {
        let wallet = self.pick(&WALLETS);
        let miner = self.pick(&ADDRESSES);
        match path.name {
            "RegisterUser" => self.register(),
            "LogIn" => {
                let session = self.pool.unique();
                (user_id == OWN || self.knows_password())
                    && self.pool.log_in(user_id, CredentialKind::Session, &session)
            }
            "ResetPassword" => self.reset(user_id),
            "AcceptInvitation" => self.invite(),
            "ConfirmContact" => self.add_mailbox(user_id, MAILBOXES[0]),
            // The attacker can sign only with its own wallets, but for any destination or payee.
            "OpenOwnerSession" => {
                self.pool.sign(wallet);
                true
            }
            "SignDestination" => {
                let id = self.pool.destination_id(miner);
                self.pool.run(sign_destination(wallet, id))
            }
            "SignPayee" => self.pool.run(sign_payee(user_id, wallet, miner)),
            _ => self.pool.run(blank(path)),
        }
    }

    fn user_change(&mut self, path: &Path, user_id: u64) -> Change {
        let secret = self.secret();
        let miner = self.pick(&ADDRESSES).to_owned();
        let wallet = self.pick(&WALLETS);
        let mailbox = self.pick(&MAILBOXES);
        let user = self.pool.user(user_id).unwrap_or_default();
        match path.name.strip_prefix("ByUser.").unwrap() {
            "FollowAddress" => unwrap_change(follow_address("", &miner)),
            "UnfollowAddress" => Change::UnfollowAddress(miner),
            "OwnAddress" => Change::OwnAddress(self.pool.sign(wallet)),
            "SetReferrer" => Change::SetReferrer(SetReferrer { code: CODE.into(), payee: miner }),
            "SetDestination" => {
                let ids = [self.pool.destination_id(&miner), self.pool.ledger.index];
                attacker_destination(&miner, self.pick(&ids))
            }
            "RemoveDestination" => Change::RemoveDestination(miner),
            "StepUp" => Change::StepUp(Proof {
                has_password: user_id == OWN || self.knows_password(),
                ..full_proof(&user)
            }),
            "EndCredential" => Change::EndCredential(user.credentials.last().map_or(0, |it| it.id)),
            "EndOtherSessions" => Change::EndOtherSessions(true),
            "CreateCredential" => {
                let text = self.pool.unique();
                Change::CreateCredential(sample_credential(CredentialKind::ApiToken, &text))
            }
            "SetPassword" => Change::SetPassword(secret),
            "SetTotp" => Change::SetTotp(SetTotp { sealed_secret: secret, ..SetTotp::default() }),
            "RemoveTotp" => Change::RemoveTotp(true),
            "SetRecoveryCodes" => {
                Change::SetRecoveryCodes(RecoveryCodes { hashes: vec![hash("code")] })
            }
            "AddPasskey" => Change::AddPasskey(AddPasskey {
                credential_id: secret.clone(),
                public_key: secret,
                ..AddPasskey::default()
            }),
            "RemovePasskey" => {
                let passkey = user.passkeys.first().cloned().unwrap_or_default();
                Change::RemovePasskey(passkey.credential_id)
            }
            "EndFormerFactors" => {
                Change::EndFormerFactors(EndFormerFactors { proof: Some(full_proof(&user)) })
            }
            "AddContact" => unwrap_change(add_contact("", mailbox, Channel::Email, &secret)),
            "RemoveContact" => Change::RemoveContact(self.pick(&[1, mailbox])),
            "DeleteUser" => Change::DeleteUser(true),
            "SecureAccount" => Change::SecureAccount(secret),
            "SecureAndRemove" => Change::SecureAndRemove(SecureAndRemove {
                sealed_password: secret,
                addresses: self.pick(&[vec![], vec![miner]]),
                contact_ids: self.pick(&[vec![], vec![1]]),
            }),
            _ => unwrap_change(blank(path)),
        }
    }

    fn operator_command(&mut self, path: &Path) -> Body {
        let miner = self.pick(&ADDRESSES);
        let reason = String::from("test");
        let until_ms = self.pool.ledger.now_ms + 10 * DAY_MS;
        if let Some(action) = path.name.strip_prefix("ManageUser.") {
            return self.account_action(action);
        }
        match path.name {
            "HoldAddress" => hold(miner, self.random.random_ratio(1, 3)),
            "RequestPayout" => request_payout(miner),
            "PausePayouts" => pause_payouts(true),
            "PausePayouts resume" => pause_payouts(false),
            "PauseGateway" => pause_gateway(Provider::Paypal, true),
            "PauseGateway resume" => pause_gateway(Provider::Paypal, false),
            "WaiveReconciliation" => waive_reconciliation(Provider::Paypal),
            "SetMinerPreferences" => Body::SetMinerPreferences(SetMinerPreferences {
                miner: miner.into(),
                payout_threshold_atomic: self.pick(&[0, LIMIT, 2 * LIMIT]),
                scheme: self.pick(&[0, Scheme::Solo.into(), Scheme::Pps.into()]),
                reason,
                ..SetMinerPreferences::default()
            }),
            "CreateToken" => create_token(miner, TOKEN),
            "RevokeToken" => {
                self.pool.run(create_token(miner, TOKEN));
                revoke_token(miner, TOKEN)
            }
            "RequireToken" => require_token(miner, self.random.random()),
            "BanWorker" => ban_worker("a", "w", &reason, until_ms),
            "LiftBan" => Body::LiftBan(LiftBan { miner: "a".into(), worker: "w".into(), reason }),
            "ImposeBan" => Body::ImposeBan(ImposeBan {
                miner: "b".into(),
                reason,
                until_ms,
                ..ImposeBan::default()
            }),
            "LiftBroadBan" => Body::LiftBroadBan(LiftBroadBan {
                miner: "b".into(),
                network: String::new(),
                reason,
            }),
            "SetPrice manual" => {
                let price_nano = self.pick(&[1, 1_000_000_000_000]);
                sample_price("USD", price_nano, self.pool.ledger.now_ms)
            }
            "ChangeInvitation" => invitation(&self.pool.unique()),
            _ => self.funds_command(path),
        }
    }

    fn account_action(&mut self, name: &str) -> Body {
        let action = match name {
            "Activate" => Action::Activate(true),
            "Suspend" => Action::Suspend(true),
            "Unlock" => Action::Unlock(true),
            "RemoveFactors" => Action::RemoveFactors(true),
            "EndCredentials" => Action::EndCredentials(true),
            "Delete" => Action::Delete(true),
            "SetRole" => Action::SetRole(self.random.random_range(0..5)),
            _ => panic!("add a command for the action {name}"),
        };
        let targets = [HOLDER, SELLER, OWN, STAFF[0].0, STAFF[1].0];
        manage_user(self.pick(&targets), action)
    }

    fn funds_command(&mut self, path: &Path) -> Body {
        let view = self.pool.ledger.view();
        let payout_id = view.next_payout_id().unwrap() - 1;
        let last_sale_id = view.next_sale_id().unwrap() - 1;
        let sale_id = last_sale_id.saturating_sub(self.random.random_range(0..3));
        let wallet = self.pick(&WALLETS);
        let amount_atomic = self.pick(&AMOUNTS);
        match path.name {
            "ApprovePayout" => approve_payout(payout_id),
            "RejectPayout" => reject_payout(payout_id),
            "ReleasePayout" => release_payout(payout_id),
            "ApproveSale" => approve_sale(sale_id),
            "ResolveSale reject" => resolve_sale(sale_id, SaleState::Reserved, SaleState::Returned),
            "ResolveSale" => {
                let [paid, returned] = [SaleState::Paid, SaleState::Returned];
                let (from, to) = self.pick(&[(paid, returned), (returned, paid)]);
                resolve_sale(sale_id, from, to)
            }
            "MoveFunds" => {
                let other = self.pick(&Vec::from_iter(accounts()));
                let (from, to, miner) = self.pick(&[
                    (other, Account::Mature, wallet),
                    (Account::Deposits, Account::Mature, wallet),
                    (Account::Mature, other, wallet),
                    (Account::Mature, Account::FeesPplns, "a"),
                    (Account::Bought, other, ""),
                ]);
                funds_move(from, to, miner, amount_atomic)
            }
            "WithdrawFees" => self.withdrawal(wallet, amount_atomic),
            "ReverseMove" => {
                let audits = self.pool.ledger.view().audits(None, 200).unwrap();
                let moves = audits.iter();
                let moves = moves.filter(|it| matches!(it.change, Audited::FundsMoved(_)));
                let indexes = Vec::from_iter(moves.map(|it| it.index).chain([0]));
                reverse_move(self.pick(&indexes))
            }
            "ConfirmMove" => {
                let session = self.pool.unique();
                let (id, name, _) = STAFF[1];
                self.pool.log_in(id, CredentialKind::PanelSession, &session);
                let honest = funds_move(Account::Deposits, Account::Mature, "b", 1);
                self.pool.run_as(name, as_operator(&session, honest));
                let moves = self.pool.ledger.view().waiting_moves().unwrap();
                let newest = moves.iter().rev().take(2).map(|it| it.index);
                confirm_move(self.pick(&Vec::from_iter(newest.chain([self.pool.ledger.index]))))
            }
            "AdoptBlock" => self.adoption(wallet),
            "SettleBlock confirm" => Body::SettleBlock(SettleBlock {
                hash: self.pick(&[self.pool.block, self.pool.stray]).to_vec(),
                amount_atomic: REWARD,
                topoheight: self.pool.counts.rounds,
                reason: "test".into(),
            }),
            _ => blank(path),
        }
    }

    pub fn withdrawal(&self, miner: &str, amount_atomic: u64) -> Body {
        Body::WithdrawFees(WithdrawFees {
            miner: miner.into(),
            amount_atomic,
            number: self.pool.ledger.view().pool_fees().unwrap().next_withdrawal,
            reason: "test".into(),
        })
    }

    pub fn adoption(&self, miner: &str) -> Body {
        Body::AdoptBlock(AdoptBlock {
            hash: self.pool.stray.to_vec(),
            scheme: Scheme::Solo.into(),
            weights_block_number: 0,
            miner: miner.into(),
            mined_at_ms: self.pool.ledger.now_ms,
            network_difficulty: vec![100],
            reason: "test".into(),
        })
    }
}

/// Builds the command for a row that needs a wallet session or the owning account's session.
pub fn owner_change(row: &str, miner: &str, credential: &[u8], is_on: bool) -> Option<Body> {
    if row == "CloseOwnerSession" {
        return Some(Body::CloseOwnerSession(CloseOwnerSession {
            miner: miner.into(),
            session_hash: credential.to_vec(),
        }));
    }
    let mut it = ChangeByOwner {
        miner: miner.into(),
        session_hash: credential.to_vec(),
        ..ChangeByOwner::default()
    };
    match row.strip_prefix("ChangeByOwner")? {
        "" | ".miner" | ".session_hash" => {}
        ".is_hidden" => it.is_hidden = Some(is_on),
        ".label" => it.label = Some(WorkerLabel::default()),
        ".retired_worker" => it.retired_worker = Some("w".into()),
        ".removes_destination" => it.removes_destination = true,
        ".payout_threshold_atomic" => it.payout_threshold_atomic = Some(u64::from(is_on) * LIMIT),
        ".scheme" => it.scheme = Some(if is_on { Scheme::Solo.into() } else { 0 }),
        ".is_token_required" => it.is_token_required = Some(is_on),
        ".token" => {
            let Body::CreateToken(token) = create_token(miner, TOKEN) else {
                unreachable!();
            };
            it.token = Some(token.into());
        }
        ".revoked_token_id" => it.revoked_token_id = token_id(&token_hash(TOKEN)).to_vec(),
        ".requests_payout" => it.requests_payout = true,
        ".referral_code" => it.referral_code = CODE.into(),
        ".evicts_account" => it.evicts_account = true,
        field => panic!("add a value for the field {field}"),
    }
    Some(Body::ChangeByOwner(it))
}

pub fn attacker_destination(miner: &str, destination_id: u64) -> Change {
    Change::SetDestination(SetDestination {
        miner: miner.into(),
        provider: Provider::Paypal.into(),
        sealed: ATTACKER_PREFIX.to_vec(),
        destination_id,
    })
}

/// Builds a funds move. A debit may exceed the balance.
pub fn funds_move(from: Account, to: Account, miner: &str, amount_atomic: u64) -> Body {
    Body::MoveFunds(MoveFunds {
        from: from.into(),
        to: to.into(),
        miner: miner.into(),
        amount_atomic,
        reason: "test".into(),
        allows_debt: from == Account::Mature,
        number: 0,
    })
}

pub fn pause_payouts(paused: bool) -> Body {
    set_paused(paused, "test")
}

pub fn approve_payout(payout_id: u64) -> Body {
    let reason = "test".into();
    Body::ApprovePayout(ApprovePayout { payout_id, reason })
}

pub fn reject_payout(payout_id: u64) -> Body {
    let reason = "test".into();
    Body::RejectPayout(RejectPayout { payout_id, reason })
}

pub fn release_payout(payout_id: u64) -> Body {
    Body::ReleasePayout(ReleasePayout {
        payout_id,
        reason: "test".into(),
        term: 1,
        is_manual: true,
    })
}

pub fn unwrap_change(body: Body) -> Change {
    match body {
        Body::ByUser(command) => command.change.unwrap(),
        other => panic!("{other:?} is not a user's change"),
    }
}

fn invitation(name: &str) -> Body {
    Body::ChangeInvitation(ChangeInvitation {
        name: name.into(),
        hash: hash(name),
        role: Role::Owner.into(),
        reason: "test".into(),
    })
}

fn blank(path: &Path) -> Body {
    assert_eq!(path.effect, Effect::Neutral, "add a command for {path:?}");
    BLANKS[path.name].clone()
}
