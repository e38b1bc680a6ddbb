//! Tests that daemon responses round-trip through the wire format, and that invalid messages are
//! rejected.

use prost::Message;
use raftpool_proto::node as wire;
use raftpool_proto::node::daemon_response::Reply;
use raftpool_proto::node::{DaemonResponse, daemon_request::Call};
use raftpool_xelis_chain::{
    ChainBlock, ChainError, Hash, SubmitBlockResponse, SubmitTransactionResponse, SyncStatus,
};

use super::fakes::{block, execution, info, lost, ordered_blocks, pool, template, unreachable};
use crate::daemons::call_kind::CallKind;
use crate::daemons::codec;

/// Encodes and decodes a response.
fn round_trip(reply: Reply) -> Reply {
    let response = DaemonResponse { reply: Some(reply) };
    let bytes = response.encode_to_vec();
    let received = DaemonResponse::decode(&*bytes).expect("what was written is readable");
    received.reply.expect("a response")
}

macro_rules! read {
    ($reply:expr, $kind:ident) => {
        match round_trip($reply) {
            Reply::$kind(reply) => reply,
            other => panic!("another kind: {other:?}"),
        }
    };
}

#[test]
fn chain_data_round_trips() {
    for network in ["mainnet", "testnet", "stagenet", "devnet"] {
        let mut original = info(300);
        original.network = network.parse().expect("a network");
        let read = read!(Reply::Info(codec::write_info(original.clone())), Info);
        assert_eq!(codec::read_info(read), Ok(original));
    }
    for best_topoheight in [None, Some(0), Some(u64::MAX)] {
        let original = SyncStatus { our_topoheight: 0, best_topoheight, peers: 8 };
        let read = read!(Reply::SyncStatus(codec::write_sync_status(original)), SyncStatus);
        assert_eq!(codec::read_sync_status(read), original);
    }
    let original = template(301);
    let read = read!(Reply::Template(codec::write_template(&original)), Template);
    assert_eq!(codec::read_template(read, &pool()), Ok(original));
    assert_eq!(read!(Reply::Nonce(u64::MAX), Nonce), u64::MAX);
    assert_eq!(read!(Reply::StableNonce(0), StableNonce), 0);
    assert!(!read!(Reply::IsPending(false), IsPending));
}

#[test]
fn known_and_unknown_blocks_and_executions_round_trip() {
    let requested = Hash([5; 32]);
    let unordered = ChainBlock { ordered: None, ..block(requested) };
    for original in [None, Some(unordered), Some(block(requested))] {
        let read = read!(Reply::Block(codec::write_block(original.clone())), Block);
        assert_eq!(codec::read_block(read, requested), Ok(original));
    }
    let original = ordered_blocks(0, 19);
    let written = codec::write_ordered_blocks(original.clone());
    let read = read!(Reply::OrderedBlocks(written), OrderedBlocks);
    assert_eq!(codec::read_ordered_blocks(read, 0, 19), Ok(original));
    for original in [None, Some(execution())] {
        let written = codec::write_execution(original.clone());
        let read = read!(Reply::Execution(written), Execution);
        assert_eq!(codec::read_execution(read), Ok(original));
    }
}

#[test]
fn submission_responses_round_trip() {
    use SubmitTransactionResponse as Tx;
    let details = || ("KIND".to_owned(), "text".to_owned());
    let (kind, message) = details();
    for original in [
        SubmitBlockResponse::Accepted,
        SubmitBlockResponse::AlreadyInChain,
        SubmitBlockResponse::Rejected { kind, message },
    ] {
        let written = codec::write_submit_block(original.clone());
        let read = read!(Reply::SubmitBlock(written), SubmitBlock);
        assert_eq!(codec::read_submit_block(read), Ok(original));
    }
    let with_details = |of: fn(String, String) -> Tx| {
        let (kind, message) = details();
        of(kind, message)
    };
    for original in [
        Tx::Accepted,
        Tx::AlreadyPending,
        Tx::AlreadyExecuted,
        with_details(|kind, message| Tx::NonceConflict { kind, message }),
        with_details(|kind, message| Tx::TryLater { kind, message }),
        with_details(|kind, message| Tx::Rejected { kind, message }),
    ] {
        let written = codec::write_submit_transaction(original.clone());
        let read = read!(Reply::SubmitTransaction(written), SubmitTransaction);
        assert_eq!(codec::read_submit_transaction(read), Ok(original));
    }
}

#[test]
fn errors_keep_text_and_ambiguity() {
    let broken = ChainError::HttpStatus {
        endpoint: "daemon a".into(),
        method: "submit_block",
        status: 503,
        response: "starting".into(),
    };
    for error in [lost("info"), unreachable(), broken] {
        let read = read!(Reply::Error(codec::write_error(&error)), Error);
        assert_eq!(read.text, error.to_string());
        assert_eq!(read.is_ambiguous, error.is_ambiguous());
    }
}

/// In particular, an empty message from a later version must not be read as "not found".
#[test]
fn missing_or_invalid_fields_are_errors() {
    let requested = Hash([5; 32]);
    assert!(codec::read_block(wire::BlockReply::default(), requested).is_err());
    assert!(codec::read_execution(wire::ExecutionReply::default()).is_err());
    assert!(codec::read_submit_block(wire::SubmitBlockReply::default()).is_err());
    assert!(codec::read_submit_transaction(wire::SubmitTransactionReply::default()).is_err());
    assert!(codec::read_info(wire::ChainInfo::default()).is_err());

    let other = codec::write_block(Some(block(Hash([6; 32]))));
    let problem = codec::read_block(other, requested).expect_err("another block");
    assert!(problem.contains("received a different block, 0606"), "{problem}");

    let corrupt = |change: fn(&mut Vec<wire::ChainBlock>)| {
        let mut written = codec::write_ordered_blocks(ordered_blocks(3, 6));
        change(&mut written.blocks);
        codec::read_ordered_blocks(written, 3, 6).expect_err("corrupted")
    };
    for problem in [
        corrupt(|blocks| drop(blocks.pop())),
        corrupt(|blocks| blocks.push(blocks[0].clone())),
        corrupt(|blocks| blocks.swap(1, 2)),
        corrupt(|blocks| blocks[1].ordered = None),
        corrupt(|blocks| blocks[1].hash.clear()),
    ] {
        assert!(!problem.is_empty());
    }

    let corrupt = |change: fn(&mut wire::Template)| {
        let mut written = codec::write_template(&template(301));
        change(&mut written);
        codec::read_template(written, &pool()).expect_err("corrupted")
    };
    for problem in [
        corrupt(|template| template.header.truncate(50)),
        corrupt(|template| template.header.push(0)),
        corrupt(|template| template.algorithm = "xel/v9".into()),
        corrupt(|template| template.difficulty.clear()),
        corrupt(|template| template.difficulty = vec![1; 33]),
    ] {
        assert!(!problem.is_empty());
    }
}

#[test]
fn template_paying_another_key_is_rejected() {
    let mut foreign = template(301);
    foreign.header.miner_key = [8; 32];
    let read = codec::read_template(codec::write_template(&foreign), &pool());
    assert_eq!(read, Err("the template pays a different public key".to_owned()));
}

#[test]
fn peer_text_is_truncated_to_one_line() {
    let rejection = wire::ChainRejection { kind: "A\nB".into(), message: "ä".repeat(100_000) };
    let reply = wire::SubmitBlockReply {
        result: Some(wire::submit_block_reply::Result::Refused(rejection)),
    };
    match codec::read_submit_block(reply) {
        Ok(SubmitBlockResponse::Rejected { kind, message }) => {
            assert_eq!(kind, "AB");
            assert_eq!(message.chars().count(), 1_000);
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn each_call_has_expected_name_and_timeout() {
    let nothing = wire::Nothing {};
    let text = || pool().as_str().to_owned();
    let bytes = || vec![1; 32];
    for (call, method, timeout_ms) in [
        (Call::Info(nothing), "info", 5_000),
        (Call::SyncStatus(nothing), "sync_status", 5_000),
        (Call::Template(text()), "template", 2_000),
        (Call::SubmitBlock(bytes()), "submit_block", 10_000),
        (Call::Block(bytes()), "block", 5_000),
        (Call::Nonce(text()), "nonce", 5_000),
        (Call::StableNonce(text()), "stable_nonce", 5_000),
        (Call::SubmitTransaction(bytes()), "submit_transaction", 5_000),
        (Call::Execution(bytes()), "execution", 5_000),
        (Call::IsPending(bytes()), "is_pending", 5_000),
    ] {
        let kind = CallKind::from(&call);
        assert_eq!(kind.method, method);
        assert_eq!(kind.timeout.as_millis(), timeout_ms, "{method}");
        assert_eq!(kind.is_read, !method.starts_with("submit"), "{method}");
    }
}
