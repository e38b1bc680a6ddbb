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
    daemon::{Daemon, SubmitBlockResponse, SubmitTransactionResponse},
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
    response: Result<A, ChainError>,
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
) -> Option<Result<SubmitBlockResponse, ChainError>> {
    let header = Arc::new(header.clone());
    let send = move |daemon: Arc<dyn Daemon>| -> BoxFuture<'static, _> {
        let header = header.clone();
        Box::pin(async move { daemon.submit_block(&header).await })
    };
    let is_decisive = |reply: &Reply<SubmitBlockResponse>| {
        matches!(reply.response, Ok(SubmitBlockResponse::Accepted))
    };
    select_block_response(send_to_all(recipients, head_start, send, is_decisive, on_failure).await)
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
) -> Option<Result<SubmitTransactionResponse, ChainError>> {
    let tx: Arc<[u8]> = tx.into();
    let send = move |daemon: Arc<dyn Daemon>| -> BoxFuture<'static, _> {
        let tx = tx.clone();
        Box::pin(async move { daemon.submit_transaction(&tx).await })
    };
    let is_decisive = |reply: &Reply<SubmitTransactionResponse>| {
        reply.is_trusted && matches!(reply.response, Ok(SubmitTransactionResponse::Accepted))
    };
    select_transaction_response(
        send_to_all(recipients, head_start, send, is_decisive, on_failure).await,
    )
}

/// Returns the responses up to the first decisive one, or all of them.
async fn send_to_all<A: std::fmt::Debug + Send + 'static>(
    recipients: Vec<Recipient>,
    head_start: Duration,
    send: impl Fn(Arc<dyn Daemon>) -> BoxFuture<'static, Result<A, ChainError>>,
    is_decisive: impl Fn(&Reply<A>) -> bool,
    on_failure: impl Fn(usize, &ChainError),
) -> Vec<Reply<A>> {
    let (replies, mut inbox) = mpsc::channel(recipients.len().max(1));
    let (first_is_busy, go) = watch::channel(());
    let mut first_is_busy = Some(first_is_busy);
    for (index, recipient) in recipients.into_iter().enumerate() {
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
            let response = sending.await;
            drop(busy);
            // The receiver is dropped after a decisive response.
            let _ = replies.send((index, Reply { is_trusted, response })).await;
        });
    }
    drop(replies);
    let mut collected = Vec::new();
    while let Some((index, reply)) = inbox.recv().await {
        debug!(place = index, answer = ?reply.response, "broadcast response");
        if let Err(error) = &reply.response {
            on_failure(index, error);
        }
        let is_done = is_decisive(&reply);
        collected.push(reply);
        if is_done {
            break;
        }
    }
    collected
}

/// Selects the overall response to a block. Any acceptance wins. A call with an unknown outcome
/// outranks a rejection, because one daemon may store a block that another rejects. For the same
/// reason, a temporary rejection outranks a permanent one.
fn select_block_response(
    replies: Vec<Reply<SubmitBlockResponse>>,
) -> Option<Result<SubmitBlockResponse, ChainError>> {
    let rank = |reply: &Reply<SubmitBlockResponse>| match &reply.response {
        Ok(SubmitBlockResponse::Accepted) => 0,
        Ok(SubmitBlockResponse::AlreadyInChain) => 1,
        Err(error) if error.is_ambiguous() => 2,
        Ok(rejected) if rejected.is_retryable() => 3,
        Err(ChainError::Rpc { .. }) => 4,
        Ok(SubmitBlockResponse::Rejected { .. }) => 5,
        Err(_) => 6,
    };
    replies.into_iter().min_by_key(rank).map(|reply| reply.response)
}

/// Selects the overall response to a transaction.
///
/// Trusted recipients take precedence, so that a lagging or hung daemon cannot mask a healthy one.
/// Among them, the response that gives the most reason to keep waiting wins, because a rejection
/// may cause another variant to be signed. This includes an unknown outcome: that daemon then loses
/// its trust, so a retry gets the response of the others.
fn select_transaction_response(
    replies: Vec<Reply<SubmitTransactionResponse>>,
) -> Option<Result<SubmitTransactionResponse, ChainError>> {
    use SubmitTransactionResponse as Response;
    const FAILED: u8 = 7;
    let rank = |reply: &Reply<Response>| {
        let response_rank = match &reply.response {
            Ok(Response::Accepted) => 0,
            Ok(Response::AlreadyExecuted) => 1,
            Ok(Response::AlreadyPending) => 2,
            Err(error) if error.is_ambiguous() => 3,
            Ok(Response::TryLater { .. }) => 4,
            Ok(Response::NonceConflict { .. }) => 5,
            Ok(Response::Rejected { .. }) => 6,
            Err(_) => FAILED,
        };
        let is_authoritative = reply.is_trusted && response_rank != FAILED;
        (!is_authoritative, response_rank)
    };
    replies.into_iter().min_by_key(rank).map(|reply| reply.response)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timed_out() -> ChainError {
        ChainError::TimedOut { endpoint: "daemon a".into(), method: "submit", timeout_ms: 1 }
    }

    fn denied() -> ChainError {
        ChainError::HttpStatus {
            endpoint: "daemon a".into(),
            method: "submit",
            status: 401,
            response: String::new(),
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
        replies.map(|(is_trusted, response)| Reply { is_trusted, response }).collect()
    }

    #[test]
    fn block_acceptance_and_unknown_outcome_outrank_rejection() {
        use SubmitBlockResponse::{Accepted, AlreadyInChain, Rejected};
        let rejected = || Rejected { kind: "KIND".into(), message: "text".into() };
        let select =
            |responses| select_block_response(replies(responses)).expect("there are replies");
        let all =
            select(vec![(true, Ok(rejected())), (false, Ok(Accepted)), (true, Err(timed_out()))]);
        assert_eq!(all.ok(), Some(Accepted));
        let stored = select(vec![(true, Err(timed_out())), (true, Ok(AlreadyInChain))]);
        assert_eq!(stored.ok(), Some(AlreadyInChain));
        let ambiguous = select(vec![(true, Ok(rejected())), (true, Err(timed_out()))]);
        assert!(ambiguous.is_err_and(|error| error.is_ambiguous()));
        let clear = select(vec![(true, Err(denied())), (true, Ok(rejected()))]);
        assert_eq!(clear.ok(), Some(rejected()));
        let permanent = || Rejected { kind: "INVALID_DIFFICULTY".into(), message: String::new() };
        let lagging = select(vec![(true, Ok(permanent())), (true, Ok(rejected()))]);
        assert_eq!(lagging.ok(), Some(rejected()), "it may be taken later");
        let failing = select(vec![(true, Ok(permanent())), (true, Err(broken()))]);
        assert!(failing.is_err(), "so may one that a daemon failed to look at");
        let certain = select(vec![(true, Err(denied())), (true, Ok(permanent()))]);
        assert_eq!(certain.ok(), Some(permanent()));
        assert!(select_block_response(Vec::new()).is_none());
    }

    #[test]
    fn most_conservative_trusted_transaction_response_wins() {
        use SubmitTransactionResponse::{Accepted, Rejected, TryLater};
        let rejected = || Rejected { kind: "KIND".into(), message: "text".into() };
        let try_later = || TryLater { kind: "KIND".into(), message: "text".into() };
        let select =
            |responses| select_transaction_response(replies(responses)).expect("there are replies");
        let lagging = select(vec![(true, Ok(rejected())), (false, Ok(Accepted))]);
        assert_eq!(lagging.ok(), Some(rejected()));
        let retry = select(vec![(true, Ok(rejected())), (true, Ok(try_later()))]);
        assert_eq!(retry.ok(), Some(try_later()));
        let ambiguous = select(vec![(true, Ok(rejected())), (true, Err(timed_out()))]);
        assert!(ambiguous.is_err_and(|error| error.is_ambiguous()));
        let hanging = select(vec![(true, Ok(rejected())), (false, Err(timed_out()))]);
        assert_eq!(hanging.ok(), Some(rejected()));
        let only_others = select(vec![(true, Err(denied())), (false, Ok(Accepted))]);
        assert_eq!(only_others.ok(), Some(Accepted));
    }
}
