//! Naive model of user accounts, limited to the parts that affect funds: address ownership and
//! referrals.
//!
//! The scenarios log in before each change, so sessions never expire here.

use std::collections::{BTreeMap, BTreeSet};

use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{ByUser, CloseOwnerSession};
use raftpool_ledger::view::LedgerView;

use super::owners::Owners;

/// All user accounts, and all addresses that have submitted work.
#[derive(Default)]
pub struct UserModel {
    pub are_referrals_offered: bool,
    pub first_share_ms: BTreeMap<String, u64>,
    users: BTreeMap<u64, User>,
    sessions: BTreeMap<Vec<u8>, u64>,
    /// Referrer and day of the referral, by address.
    bound: BTreeMap<String, (u64, u64)>,
    /// Total commission that each address has generated for its referrer.
    commission: BTreeMap<String, u64>,
}

#[derive(Default)]
struct User {
    is_suspended: bool,
    followed: BTreeSet<String>,
    owned: BTreeSet<String>,
    code: Option<String>,
    payee: String,
}

impl UserModel {
    /// Applies a command, or returns `None` if it is rejected.
    pub fn apply(&mut self, body: &Body, owners: &mut Owners, now_ms: u64) -> Option<()> {
        match body {
            Body::RegisterUser(new) => drop(self.users.insert(new.user_id, User::default())),
            Body::LogIn(log_in) => {
                self.users.get(&log_in.user_id).filter(|user| !user.is_suspended)?;
                self.sessions.insert(log_in.session.clone()?.hash, log_in.user_id);
            }
            Body::ManageUser(manage) => match manage.action.as_ref()? {
                Action::Delete(_) => drop(self.users.remove(&manage.user_id)?),
                action => {
                    self.users.get_mut(&manage.user_id)?.is_suspended =
                        matches!(action, Action::Suspend(_))
                }
            },
            Body::ByUser(command) => self.change(command, owners, now_ms)?,
            other => unreachable!("{other:?}"),
        }
        Some(())
    }

    fn change(&mut self, command: &ByUser, owners: &mut Owners, now_ms: u64) -> Option<()> {
        let id = self.sessions.get(&command.credential_hash)?;
        let user = self.users.get_mut(id)?;
        match command.change.as_ref()? {
            Change::FollowAddress(follow) => {
                self.first_share_ms.get(&follow.miner)?;
                user.followed.insert(follow.miner.clone());
            }
            Change::UnfollowAddress(miner) => {
                user.followed.take(miner)?;
                user.owned.remove(miner);
            }
            Change::OwnAddress(proof) => {
                let miner = proof.miner.clone();
                let close = CloseOwnerSession {
                    miner: miner.clone(),
                    session_hash: proof.owner_session_hash.clone(),
                };
                if owners.close(&close, now_ms).is_none() && !user.owned.contains(&miner) {
                    return None;
                }
                user.followed.insert(miner.clone());
                for user in self.users.values_mut() {
                    user.owned.remove(&miner);
                }
                self.users.get_mut(id)?.owned.insert(miner);
            }
            Change::SetReferrer(set) => {
                let can_be_paid = user.followed.contains(&set.payee) && set.payee != "pool";
                if !self.are_referrals_offered || !can_be_paid {
                    return None;
                }
                user.code.get_or_insert(set.code.clone());
                user.payee.clone_from(&set.payee);
            }
            other => unreachable!("{other:?}"),
        }
        Some(())
    }

    /// Applies a referral code to `miner`. Both variants of the result name the case for the
    /// coverage check.
    pub fn bind(
        &mut self,
        miner: &str,
        code: &str,
        now_ms: u64,
    ) -> Result<&'static str, &'static str> {
        if !self.are_referrals_offered {
            return Err("binding: not offered");
        }
        let mut users = self.users.iter();
        let found = users.find(|(_, user)| user.code.as_deref() == Some(code));
        let (id, user) = found.ok_or("binding: no such code")?;
        let is_old = |miner: &String| now_ms >= self.first_share_ms[miner] + 30 * DAY_MS;
        match self.bound.get(miner) {
            Some((referrer, _)) if referrer == id => Ok("binding: the same again"),
            Some(_) => Err("binding: a second one"),
            None if is_old(&miner.into()) => Err("binding: too late"),
            None if self.counted_with(miner).iter().any(is_old) => {
                Err("binding: too late for the account")
            }
            None if user.is_suspended || user.owns_or_pays(miner) => {
                Err("binding: own or suspended")
            }
            None => {
                self.bound.insert(miner.into(), (*id, now_ms / DAY_MS));
                Ok("binding")
            }
        }
    }

    /// Returns `miner` and the other addresses that its account owns.
    pub fn counted_with(&self, miner: &str) -> Vec<String> {
        match self.users.values().find(|user| user.owned.contains(miner)) {
            Some(user) => user.owned.iter().cloned().collect(),
            None => vec![miner.into()],
        }
    }

    /// Returns the address that receives the commission on `miner`'s fees for `day`, or the reason
    /// why there is none.
    pub fn payee_for(&self, miner: &str, day: u64) -> Result<String, &'static str> {
        let (id, bound_on) = self.bound.get(miner).ok_or("no commission: not bound")?;
        match self.users.get(id) {
            None => Err("no commission: deleted"),
            Some(user) if user.is_suspended => Err("no commission: suspended"),
            Some(user) if user.owns_or_pays(miner) => Err("no commission: own address"),
            Some(_) if day < *bound_on => Err("no commission: not yet"),
            Some(_) if day >= bound_on + 365 => Err("no commission: the year is over"),
            Some(user) => Ok(user.payee.clone()),
        }
    }

    pub fn record_commission(&mut self, miner: &str, amount: u64) {
        *self.commission.entry(miner.into()).or_default() += amount;
    }

    pub fn compare(&self, view: &LedgerView<'_>) {
        let commission = |miner: &String| self.commission.get(miner).copied().unwrap_or(0);
        for miner in self.first_share_ms.keys() {
            let actual = view.referral(miner).unwrap();
            let actual = actual.map(|it| (it.user_id, it.first_day, it.commission_atomic));
            let known = self.bound.get(miner);
            assert_eq!(actual, known.map(|(id, day)| (*id, *day, commission(miner))));
        }
        for (id, user) in &self.users {
            let referred = self.bound.iter().filter(|(_, (by, _))| by == id);
            let sums: Vec<u64> = referred.map(|(miner, _)| commission(miner)).collect();
            let actual = view.referrer(*id).unwrap().unwrap_or_default();
            assert_eq!(actual.payee, user.payee);
            assert_eq!(actual.referred, sums.len() as u64);
            assert_eq!(actual.earned_atomic, sums.iter().sum::<u64>());
        }
    }
}

impl User {
    fn owns_or_pays(&self, miner: &str) -> bool {
        self.owned.contains(miner) || self.payee == miner
    }
}
