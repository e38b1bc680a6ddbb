//! Sends a block or transaction to several recipients and combines their responses.
//!
//! Each send runs in its own task, which continues after the caller has returned or was cancelled.

use std::{sync::Arc, time::Duration};

use tokio::{
    sync::{mpsc, watch},
    time,
};
use tracing::debug;

use crate::{
    BoxFuture,
    daemon::{Daemon, SubmitBlockAnswer, SubmitTransactionAnswer},
    error::ChainError,
    header::BlockHeader,
};

/// The target of a broadcast: a daemon or a set of daemons.
pub struct Recipient {
    pub daemon: Arc<dyn Daemon>,
    /// Whether the recipient was healthy at its last check. Its response then takes precedence.
    pub is_trusted: bool,
}

/// One recipient's response.
struct Reply<A> {
    is_trusted: bool,
    answer: Result<A, ChainError>,
}

/// Sends a block to all recipients, and returns as soon as any of them accepts it. Otherwise an
/// unknown outcome takes precedence over a rejection. Returns `None` if there are no recipients.
///
/// The other sends wait up to `head_start` for the first recipient. Until the result is determined,
/// `on_failure` is called with the index of each recipient that fails.
///
/// # Panics
///
/// Panics outside of a tokio runtime.
pub async fn block(
    recipients: Vec<Recipient>,
    head_start: Duration,
    header: &BlockHeader,
    on_failure: impl Fn(usize, &ChainError),
) -> Option<Result<SubmitBlockAnswer, ChainError>> {
    let header = Arc::new(header.clone());
    let send = move |daemon: Arc<dyn Daemon>| -> BoxFuture<'static, _> {
        let header = header.clone();
        Box::pin(async move { daemon.submit_block(&header).await })
    };
    let is_enough =
        |reply: &Reply<SubmitBlockAnswer>| matches!(reply.answer, Ok(SubmitBlockAnswer::Accepted));
    judge_block(send_to_all(recipients, head_start, send, is_enough, on_failure).await)
}

/// Sends a transaction to all recipients. Responses from trusted recipients take precedence, and
/// among those the one that gives the most reason to keep waiting. Returns `None` if there are no
/// recipients.
///
/// See [`block`] for `head_start` and `on_failure`.
///
/// # Panics
///
/// Panics outside of a tokio runtime.
pub async fn transaction(
    recipients: Vec<Recipient>,
    head_start: Duration,
    tx: &[u8],
    on_failure: impl Fn(usize, &ChainError),
) -> Option<Result<SubmitTransactionAnswer, ChainError>> {
    let tx: Arc<[u8]> = tx.into();
    let send = move |daemon: Arc<dyn Daemon>| -> BoxFuture<'static, _> {
        let tx = tx.clone();
        Box::pin(async move { daemon.submit_transaction(&tx).await })
    };
    let is_enough = |reply: &Reply<SubmitTransactionAnswer>| {
        reply.is_trusted && matches!(reply.answer, Ok(SubmitTransactionAnswer::Accepted))
    };
    judge_transaction(send_to_all(recipients, head_start, send, is_enough, on_failure).await)
}

/// Returns the responses up to the first decisive one, or all of them.
async fn send_to_all<A: std::fmt::Debug + Send + 'static>(
    recipients: Vec<Recipient>,
    head_start: Duration,
    send: impl Fn(Arc<dyn Daemon>) -> BoxFuture<'static, Result<A, ChainError>>,
    is_enough: impl Fn(&Reply<A>) -> bool,
    on_failure: impl Fn(usize, &ChainError),
) -> Vec<Reply<A>> {
    let (replies, mut inbox) = mpsc::channel(recipients.len().max(1));
    let (first_is_busy, go) = watch::channel(());
    let mut first_is_busy = Some(first_is_busy);
    for (place, recipient) in recipients.into_iter().enumerate() {
        let Recipient { daemon, is_trusted } = recipient;
        let sending = send(daemon);
        let replies = replies.clone();
        let busy = first_is_busy.take();
        let mut go = go.clone();
        tokio::spawn(async move {
            if busy.is_none() && !head_start.is_zero() {
                // Completes when the first recipient has responded and its sender is dropped.
                let _ = time::timeout(head_start, go.changed()).await;
            }
            let answer = sending.await;
            drop(busy);
            // The receiver is dropped after a decisive response.
            let _ = replies.send((place, Reply { is_trusted, answer })).await;
        });
    }
    drop(replies);
    let mut collected = Vec::new();
    while let Some((place, reply)) = inbox.recv().await {
        debug!(place, answer = ?reply.answer, "broadcast response");
        if let Err(error) = &reply.answer {
            on_failure(place, error);
        }
        let enough = is_enough(&reply);
        collected.push(reply);
        if enough {
            break;
        }
    }
    collected
}

/// Selects the overall response to a block. Any acceptance wins. A call with an unknown outcome
/// outranks a rejection, because one daemon may store a block that another rejects. For the same
/// reason, a temporary rejection outranks a permanent one.
fn judge_block(
    replies: Vec<Reply<SubmitBlockAnswer>>,
) -> Option<Result<SubmitBlockAnswer, ChainError>> {
    let rank = |reply: &Reply<SubmitBlockAnswer>| match &reply.answer {
        Ok(SubmitBlockAnswer::Accepted) => 0,
        Ok(SubmitBlockAnswer::AlreadyInChain) => 1,
        Err(error) if error.is_ambiguous() => 2,
        Ok(refused) if refused.may_be_taken_later() => 3,
        Err(ChainError::Rpc { .. }) => 4,
        Ok(SubmitBlockAnswer::Refused { .. }) => 5,
        Err(_) => 6,
    };
    replies.into_iter().min_by_key(rank).map(|reply| reply.answer)
}

/// Selects the overall response to a transaction.
///
/// Trusted recipients take precedence, so that a lagging or hung daemon cannot mask a healthy one.
/// Among them, the response that gives the most reason to keep waiting wins, because a rejection
/// may cause another variant to be signed. This includes an unknown outcome: that daemon then loses
/// its trust, so a retry gets the response of the others.
fn judge_transaction(
    replies: Vec<Reply<SubmitTransactionAnswer>>,
) -> Option<Result<SubmitTransactionAnswer, ChainError>> {
    use SubmitTransactionAnswer as Answer;
    const FAILED: u8 = 7;
    let rank = |reply: &Reply<Answer>| {
        let by_answer = match &reply.answer {
            Ok(Answer::Accepted) => 0,
            Ok(Answer::AlreadyExecuted) => 1,
            Ok(Answer::AlreadyPending) => 2,
            Err(error) if error.is_ambiguous() => 3,
            Ok(Answer::TryLater { .. }) => 4,
            Ok(Answer::NonceConflict { .. }) => 5,
            Ok(Answer::Refused { .. }) => 6,
            Err(_) => FAILED,
        };
        let is_believed = reply.is_trusted && by_answer != FAILED;
        (!is_believed, by_answer)
    };
    replies.into_iter().min_by_key(rank).map(|reply| reply.answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lost() -> ChainError {
        ChainError::TimedOut { endpoint: "daemon a".into(), method: "submit", timeout_ms: 1 }
    }

    fn denied() -> ChainError {
        ChainError::HttpStatus {
            endpoint: "daemon a".into(),
            method: "submit",
            status: 401,
            answer: String::new(),
        }
    }

    fn broken() -> ChainError {
        ChainError::Rpc {
            endpoint: "daemon a".into(),
            method: "submit_block",
            code: -32004,
            kind: "DATABASE_ERROR".into(),
            message: String::new(),
        }
    }

    fn replies<A>(replies: Vec<(bool, Result<A, ChainError>)>) -> Vec<Reply<A>> {
        let replies = replies.into_iter();
        replies.map(|(is_trusted, answer)| Reply { is_trusted, answer }).collect()
    }

    #[test]
    fn a_block_accepted_anywhere_is_accepted_and_an_open_outcome_is_never_a_refusal() {
        use SubmitBlockAnswer::{Accepted, AlreadyInChain, Refused};
        let refused = || Refused { kind: "KIND".into(), message: "text".into() };
        let judge = |given| judge_block(replies(given)).expect("there are replies");
        let all = judge(vec![(true, Ok(refused())), (false, Ok(Accepted)), (true, Err(lost()))]);
        assert_eq!(all.ok(), Some(Accepted));
        let stored = judge(vec![(true, Err(lost())), (true, Ok(AlreadyInChain))]);
        assert_eq!(stored.ok(), Some(AlreadyInChain));
        let open = judge(vec![(true, Ok(refused())), (true, Err(lost()))]);
        assert!(open.is_err_and(|error| error.is_ambiguous()));
        let clear = judge(vec![(true, Err(denied())), (true, Ok(refused()))]);
        assert_eq!(clear.ok(), Some(refused()));
        let last = || Refused { kind: "INVALID_DIFFICULTY".into(), message: String::new() };
        let lagging = judge(vec![(true, Ok(last())), (true, Ok(refused()))]);
        assert_eq!(lagging.ok(), Some(refused()), "it may be taken later");
        let failing = judge(vec![(true, Ok(last())), (true, Err(broken()))]);
        assert!(failing.is_err(), "so may one that a daemon failed to look at");
        let certain = judge(vec![(true, Err(denied())), (true, Ok(last()))]);
        assert_eq!(certain.ok(), Some(last()));
        assert!(judge_block(Vec::new()).is_none());
    }

    #[test]
    fn a_transaction_is_judged_by_the_trusted_with_the_most_patience() {
        use SubmitTransactionAnswer::{Accepted, Refused, TryLater};
        let refused = || Refused { kind: "KIND".into(), message: "text".into() };
        let try_later = || TryLater { kind: "KIND".into(), message: "text".into() };
        let judge = |given| judge_transaction(replies(given)).expect("there are replies");
        let lagging = judge(vec![(true, Ok(refused())), (false, Ok(Accepted))]);
        assert_eq!(lagging.ok(), Some(refused()));
        let patient = judge(vec![(true, Ok(refused())), (true, Ok(try_later()))]);
        assert_eq!(patient.ok(), Some(try_later()));
        let open = judge(vec![(true, Ok(refused())), (true, Err(lost()))]);
        assert!(open.is_err_and(|error| error.is_ambiguous()));
        let hanging = judge(vec![(true, Ok(refused())), (false, Err(lost()))]);
        assert_eq!(hanging.ok(), Some(refused()));
        let only_others = judge(vec![(true, Err(denied())), (false, Ok(Accepted))]);
        assert_eq!(only_others.ok(), Some(Accepted));
    }
}
