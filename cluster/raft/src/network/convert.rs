//! Conversions between openraft's types and the wire messages.

use bytes::Bytes;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, ConflictHint, TransferLeaderRequest,
    VoteRequest, VoteResponse,
};
use raftpool_store::{
    Checkpoint, Entry, LogId, StoreError, TypeConfig, Vote, decode_entry, decode_log_id,
    decode_vote, encode_entry, encode_log_id, encode_vote,
};
use tonic::Status;

use super::peer::append_entries_response::Result as Appended;
use super::{Sent, peer};
use crate::membership::Member;

/// Converts a decoding error into a status. The message was corrupted in transit or came from an
/// incompatible binary.
pub(super) fn decode_error(error: StoreError) -> Status {
    Status::invalid_argument(crate::error::chain(&error))
}

pub(super) fn vote_bytes(vote: &Vote) -> Bytes {
    encode_vote(vote).into()
}

pub(super) fn vote_of(bytes: &[u8]) -> Result<Vote, Status> {
    decode_vote(bytes).map_err(decode_error)
}

pub(super) fn log_id_bytes(log_id: Option<&LogId>) -> Bytes {
    log_id.map(encode_log_id).unwrap_or_default().into()
}

pub(super) fn log_id_of(bytes: &[u8]) -> Result<Option<LogId>, Status> {
    if bytes.is_empty() {
        Ok(None)
    } else {
        decode_log_id("log position", bytes).map(Some).map_err(decode_error)
    }
}

pub(super) fn append_message(
    request: &AppendEntriesRequest<TypeConfig>,
) -> peer::AppendEntriesRequest {
    let entries = request.entries.iter();
    peer::AppendEntriesRequest {
        vote: vote_bytes(&request.vote),
        prev_log_id: log_id_bytes(request.prev_log_id.as_ref()),
        entries: entries.map(|entry| encode_entry(entry).into()).collect(),
        leader_commit: log_id_bytes(request.leader_commit.as_ref()),
    }
}

pub(super) fn append_request(
    message: peer::AppendEntriesRequest,
) -> Result<AppendEntriesRequest<TypeConfig>, Status> {
    let entries = message.entries.iter();
    let entries: Result<Vec<Entry>, _> = entries.map(|entry| decode_entry(entry)).collect();
    let request: AppendEntriesRequest<TypeConfig> = AppendEntriesRequest {
        vote: vote_of(&message.vote)?,
        prev_log_id: log_id_of(&message.prev_log_id)?,
        entries: entries.map_err(decode_error)?,
        leader_commit: log_id_of(&message.leader_commit)?,
    };
    let next = request.prev_log_id.map_or(0, |log_id| log_id.index() + 1);
    let mut indexed = (next..).zip(&request.entries);
    if indexed.any(|(index, entry)| entry.log_id.index() != index) {
        return Err(Status::invalid_argument("the entries are not contiguous"));
    }
    Ok(request)
}

/// Encodes this node's response. openraft accepts all entries of a request or none.
pub(super) fn append_response_message(
    response: &AppendResult<TypeConfig>,
) -> peer::AppendEntriesResponse {
    let mut conflict_hint = None;
    let result = match response {
        Ok(_) => Appended::Success(true),
        Err(AppendError::Conflict { log_id: _, hint }) => {
            conflict_hint = hint.as_ref().map(|hint| peer::ConflictHint {
                log_ids: hint.log_ids.iter().map(|log_id| encode_log_id(log_id).into()).collect(),
            });
            Appended::Conflict(true)
        }
        Err(AppendError::HigherVote(vote)) => Appended::HigherVote(vote_bytes(vote)),
    };
    peer::AppendEntriesResponse { result: Some(result), can_stream: true, conflict_hint }
}

/// Decodes the response to the request `sent`, and rejects one that does not fit that request.
pub(super) fn append_response(
    sent: Sent,
    message: peer::AppendEntriesResponse,
) -> Result<AppendResult<TypeConfig>, Status> {
    let mismatch = || Status::invalid_argument("the response does not match its request");
    Ok(match message.result {
        Some(Appended::Success(_)) => Ok(sent.last),
        Some(Appended::PartialSuccess(last)) => {
            let last = log_id_of(&last)?;
            if !(sent.previous..=sent.last).contains(&last) {
                return Err(mismatch());
            }
            Ok(last)
        }
        Some(Appended::Conflict(_)) => Err(AppendError::Conflict {
            log_id: sent.previous.ok_or_else(mismatch)?,
            hint: message.conflict_hint.as_ref().map(conflict_hint_of).transpose()?,
        }),
        Some(Appended::HigherVote(vote)) => Err(AppendError::HigherVote(vote_of(&vote)?)),
        None => return Err(Status::invalid_argument("the response has no result")),
    })
}

fn conflict_hint_of(message: &peer::ConflictHint) -> Result<ConflictHint<TypeConfig>, Status> {
    let log_ids = message.log_ids.iter().map(|bytes| decode_log_id("conflict hint", bytes));
    log_ids.collect::<Result<_, _>>().map(ConflictHint::new).map_err(decode_error)
}

pub(super) fn vote_message(request: &VoteRequest<TypeConfig>) -> peer::VoteRequest {
    peer::VoteRequest {
        vote: vote_bytes(&request.vote),
        last_log_id: log_id_bytes(request.last_log_id.as_ref()),
        is_leadership_transfer: request.leadership_transfer_from.is_some(),
    }
}

/// Decodes a request to a node whose vote is `own`.
///
/// openraft expects the vote of the leader that requested a transfer, but every release sends only a
/// flag. The target stands in the term after that leader's, so a late request cannot end the lease of
/// a later term's leader.
pub(super) fn vote_request(
    message: &peer::VoteRequest,
    own: Vote,
) -> Result<VoteRequest<TypeConfig>, Status> {
    let mut request =
        VoteRequest::<TypeConfig>::new(vote_of(&message.vote)?, log_id_of(&message.last_log_id)?);
    let is_next_term = request.vote.leader_id.term.checked_sub(1) == Some(own.leader_id.term);
    if message.is_leadership_transfer && is_next_term {
        request.leadership_transfer_from = Some(own);
    }
    Ok(request)
}

pub(super) fn vote_response_message(response: &VoteResponse<TypeConfig>) -> peer::VoteResponse {
    peer::VoteResponse {
        vote: vote_bytes(&response.vote),
        is_granted: response.vote_granted,
        last_log_id: log_id_bytes(response.last_log_id.as_ref()),
    }
}

pub(super) fn vote_response(
    message: &peer::VoteResponse,
) -> Result<VoteResponse<TypeConfig>, Status> {
    Ok(VoteResponse::new(
        vote_of(&message.vote)?,
        log_id_of(&message.last_log_id)?,
        message.is_granted,
    ))
}

pub(super) fn transfer_message(
    request: &TransferLeaderRequest<TypeConfig>,
) -> peer::TransferLeaderRequest {
    peer::TransferLeaderRequest {
        from_leader: vote_bytes(request.from_leader()),
        to_node_id: *request.to_node_id(),
        last_log_id: log_id_bytes(request.last_log_id()),
    }
}

pub(super) fn transfer_request(
    message: &peer::TransferLeaderRequest,
) -> Result<TransferLeaderRequest<TypeConfig>, Status> {
    Ok(TransferLeaderRequest::new(
        vote_of(&message.from_leader)?,
        message.to_node_id,
        log_id_of(&message.last_log_id)?,
    ))
}

pub(crate) fn member_message(member: &Member) -> peer::Member {
    peer::Member {
        node_id: member.node_id,
        address: member.address.clone(),
        is_voter: member.is_voter,
        is_mining_only: member.is_mining_only,
        matched_index: member.matched_index,
        silent_ms: member.since_contact_ms,
        lag: member.lag,
        is_leader: member.is_leader,
        is_stalled: member.is_stalled,
    }
}

pub(crate) fn member_of(message: peer::Member) -> Member {
    Member {
        node_id: message.node_id,
        address: message.address,
        is_voter: message.is_voter,
        is_mining_only: message.is_mining_only,
        matched_index: message.matched_index,
        since_contact_ms: message.silent_ms,
        lag: message.lag,
        is_leader: message.is_leader,
        is_stalled: message.is_stalled,
    }
}

/// Maximum number of checkpoints in a status response. Peers that poll frequently miss none.
const CHECKPOINTS_MAX: usize = 64;

/// Encodes the latest checkpoints, oldest first.
pub(crate) fn checkpoint_messages(checkpoints: &[Checkpoint]) -> Vec<peer::Checkpoint> {
    let surplus = checkpoints.len().saturating_sub(CHECKPOINTS_MAX);
    let newest = checkpoints.iter().skip(surplus);
    newest
        .map(|checkpoint| peer::Checkpoint {
            index: checkpoint.index,
            digest: checkpoint.digest.to_vec().into(),
        })
        .collect()
}

/// Decodes the checkpoints in a status response, skipping malformed digests.
pub(crate) fn checkpoints_of(status: &peer::StatusResponse) -> Vec<Checkpoint> {
    let reported = status.checkpoints.iter();
    reported
        .filter_map(|checkpoint| {
            Some(Checkpoint {
                index: checkpoint.index,
                digest: checkpoint.digest.as_ref().try_into().ok()?,
            })
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn transfer_overrides_only_the_lease_of_the_preceding_term() {
        let own = Vote::new_committed(5, 1);
        let authorized = |term, from| {
            let mut request = VoteRequest::new(Vote::new(term, 2), None);
            request.leadership_transfer_from = from;
            vote_request(&vote_message(&request), own).unwrap().leadership_transfer_from
        };
        assert_eq!(authorized(6, Some(own)), Some(own));
        assert_eq!(authorized(6, None), None);
        assert_eq!(authorized(5, Some(Vote::new_committed(4, 3))), None);
    }

    #[test]
    fn conflict_without_a_hint_differs_from_an_empty_log() {
        let vote = Vote::new_committed(5, 1);
        let log_id = LogId::new(vote.leader_id, 9);
        let sent = Sent { vote, previous: Some(log_id), last: Some(log_id) };
        for hint in [None, Some(Vec::new()), Some(vec![LogId::new(vote.leader_id, 4)])] {
            let response = Err(AppendError::Conflict { log_id, hint: hint.map(ConflictHint::new) });
            let message = append_response_message(&response);
            assert_eq!(append_response(sent, message.clone()).unwrap(), response);
            append_response(Sent { previous: None, ..sent }, message).unwrap_err();
        }
    }
}
