//! Broadcasts to all daemons and combines their results.

use futures_util::future::join_all;

use super::{Health, MemberStatus, unhealthy};
use crate::daemon::{BlockOutcome, SendOutcome};
use crate::{ChainError, Daemon};

/// The rank of a result that does not show whether the daemon accepted the block or transaction.
const UNKNOWN: u8 = 4;

/// A daemon's response to a submitted block or transaction.
pub trait Outcome: Clone {
    /// Returns the precedence for combining results; the highest wins. Rejections rank from 1 to 3,
    /// an unknown outcome is 4, and results in which the daemon has the block or transaction rank
    /// higher.
    fn rank(&self) -> u8;
}

impl Outcome for BlockOutcome {
    fn rank(&self) -> u8 {
        match self {
            Self::Accepted(_) => UNKNOWN + 2,
            Self::Unverified(_) => UNKNOWN + 1,
            Self::NotInMainChain => UNKNOWN,
            Self::Rejected(_) => 1,
        }
    }
}

impl Outcome for SendOutcome {
    fn rank(&self) -> u8 {
        match self {
            Self::Accepted => UNKNOWN + 2,
            Self::AlreadyKnown => UNKNOWN + 1,
            Self::DoubleSpend => 3,
            Self::Rejected(flags) if !flags.is_empty() => 2,
            Self::Rejected(_) => 1,
        }
    }
}

/// The results of sending to all members.
#[derive(Debug, Clone)]
pub struct Broadcast<T> {
    /// Each member's name and result, in order of preference. Members on the wrong network or with a
    /// bootstrap node are not called. Their result is [`crate::Failure::Unhealthy`], as is a
    /// rejection by any unhealthy member.
    pub results: Vec<(String, Result<T, ChainError>)>,
}

impl<T: Outcome> Broadcast<T> {
    pub(super) async fn run<F>(members: Vec<MemberStatus>, call: impl Fn(Daemon) -> F) -> Self
    where
        F: Future<Output = Result<T, ChainError>>,
    {
        let mut calls = Vec::new();
        for member in members {
            let is_foreign =
                matches!(member.health, Health::WrongNetwork(_) | Health::Bootstrapping);
            let pending = (!is_foreign).then(|| call(member.daemon.clone()));
            calls.push(result_of(member, pending));
        }
        Self { results: join_all(calls).await }
    }

    /// Returns the combined result, which is a rejection only if no member has or may have
    /// accepted.
    ///
    /// # Errors
    ///
    /// Fails if the outcome is unknown ([`ChainError::may_have_executed`]), or if no member
    /// accepted or rejected.
    pub fn outcome(&self) -> Result<T, ChainError> {
        let rank = |result: &&Result<T, ChainError>| match result {
            Ok(outcome) => outcome.rank(),
            Err(error) if error.may_have_executed() => UNKNOWN,
            Err(_) => 0,
        };
        // Reverse, because `max_by_key` returns the last of equal ranks.
        let results = self.results.iter().rev().map(|(_, result)| result);
        let decisive = results.max_by_key(rank).cloned();
        decisive.unwrap_or_else(|| Err(unhealthy(&[])))
    }
}

async fn result_of<T: Outcome>(
    member: MemberStatus,
    pending: Option<impl Future<Output = Result<T, ChainError>>>,
) -> (String, Result<T, ChainError>) {
    let name = member.daemon.name().to_owned();
    let Some(pending) = pending else {
        return (name, Err(unhealthy(&[member])));
    };
    match pending.await {
        // A lagging daemon rejects valid transactions whose ring members it does not have yet.
        Ok(outcome) if outcome.rank() < UNKNOWN && member.health != Health::Healthy => {
            (name, Err(unhealthy(&[member])))
        }
        result => (name, result),
    }
}
