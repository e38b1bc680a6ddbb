//! An operator's request to renew the certificate now. The command repeats it until it has a result,
//! and the leader accepts each ID once.

use raftpool_proto::node::renewal_response::State;
use raftpool_proto::node::{Nothing, RenewalRequest};

use super::account::StoredAccount;
use super::inventory::describe;
use super::schedule::{Retirement, Schedule};
use super::store::Stored;

/// Number of requests that are remembered.
const REQUESTS_MAX: usize = 16;

impl Schedule {
    pub(super) fn accept(&mut self, request: RenewalRequest, stored: &Stored, now_ms: u64) {
        if self.request_ids.contains(&request.id) {
            return;
        }
        if self.request_ids.len() == REQUESTS_MAX {
            self.request_ids.remove(0);
        }
        self.request_ids.push(request.id);
        (self.is_requested, self.pause_until_ms, self.rejection) = (true, 0, None);
        if !self.is_limited(now_ms) {
            self.settle();
        }
        if let Some(order) = &mut self.order {
            order.is_exposed |= request.revokes_certificate || request.replaces_account;
        }
        self.remember(stored, now_ms);
        if request.revokes_certificate {
            for held in self.inventory.clone().into_iter().filter(|held| !held.is_revoked) {
                self.queue_revocation(held.account, held.der);
            }
        }
        if let Some(account) = stored.account.as_ref().filter(|_| request.replaces_account) {
            let retired = Retirement::Account(account.clone());
            if !self.retirements.contains(&retired) {
                self.retirements.push(retired);
            }
        }
    }

    pub(super) fn queue_revocation(&mut self, account: StoredAccount, der: Vec<u8>) {
        if !self.retirements.iter().any(|it| it.revokes(&der)) {
            // A deactivated account can revoke nothing.
            self.retirements.insert(0, Retirement::Certificate { account, der });
        }
    }

    /// Returns how far a request has come, or `None` if it has not been accepted.
    pub(super) fn state_of(&self, request: RenewalRequest) -> Option<State> {
        if !self.request_ids.contains(&request.id) {
            return None;
        }
        let is_open = self.is_requested || !self.retirements.is_empty();
        let renewed = "the certificate is renewed";
        let listed =
            self.inventory.iter().filter(|it| it.is_revoked && request.revokes_certificate);
        let lines = listed.map(|held| format!("\nrevoked: {}", describe(&held.der)));
        let list = String::from_iter(lines);
        Some(match (self.problem(), &self.rejection) {
            (None, _) if is_open => State::InProgress(Nothing {}),
            (Some(problem), _) if is_open => State::Failed(problem),
            (_, Some(rejection)) => State::Failed(format!("{renewed}, but {rejection}{list}")),
            (Some(problem), None) => State::Done(format!("{renewed}, but {problem}{list}")),
            (None, None) => State::Done(format!("{renewed}{list}")),
        })
    }
}

impl Retirement {
    fn revokes(&self, certificate: &[u8]) -> bool {
        matches!(self, Self::Certificate { der, .. } if der == certificate)
    }
}
