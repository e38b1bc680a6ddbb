//! Converts daemon responses to and from the wire format used between nodes.
//!
//! Decoding is strict: a missing or invalid field is an error, never a default.

use raftpool_proto::node as wire;
use raftpool_proto::node::{
    ChainRejection, Nothing, block_reply, execution_reply, submit_block_reply,
    submit_transaction_reply,
};
use raftpool_xelis_chain::{
    Address, BlockHeader, ChainBlock, ChainError, ChainInfo, Execution, Hash, Network,
    OrderedBlock, SubmitBlockResponse, SubmitTransactionResponse, SyncStatus, Template,
};
use raftpool_xelis_pow::Difficulty;

/// Limits text from other nodes, which ends up in logs and statuses. No legitimate text is longer.
const TEXT_CHARS_MAX: usize = 1_000;

pub(super) fn write_error(error: &ChainError) -> wire::DaemonError {
    wire::DaemonError { text: sanitize(&error.with_causes()), is_ambiguous: error.is_ambiguous() }
}

pub(super) fn write_info(info: ChainInfo) -> wire::ChainInfo {
    wire::ChainInfo {
        network: info.network.to_string(),
        height: info.height,
        topoheight: info.topoheight,
        stable_height: info.stable_height,
        stable_topoheight: info.stable_topoheight,
        difficulty: info.difficulty.to_be_bytes_trimmed(),
        top_block_hash: info.top_block_hash.0.to_vec(),
        block_time_target_ms: info.block_time_target_ms,
        miner_reward_atomic: info.miner_reward_atomic,
        version: info.version,
        pruned_topoheight: info.pruned_topoheight,
    }
}

pub(super) fn read_info(info: wire::ChainInfo) -> Result<ChainInfo, String> {
    Ok(ChainInfo {
        network: info.network.parse::<Network>().map_err(|error| sanitize(&error.to_string()))?,
        height: info.height,
        topoheight: info.topoheight,
        stable_height: info.stable_height,
        stable_topoheight: info.stable_topoheight,
        difficulty: difficulty(&info.difficulty)?,
        top_block_hash: hash(&info.top_block_hash)?,
        block_time_target_ms: info.block_time_target_ms,
        miner_reward_atomic: info.miner_reward_atomic,
        pruned_topoheight: info.pruned_topoheight,
        version: sanitize(&info.version),
    })
}

pub(super) fn write_sync_status(status: SyncStatus) -> wire::SyncStatus {
    wire::SyncStatus {
        our_topoheight: status.our_topoheight,
        best_topoheight: status.best_topoheight,
        peers: status.peers,
    }
}

pub(super) fn read_sync_status(status: wire::SyncStatus) -> SyncStatus {
    SyncStatus {
        our_topoheight: status.our_topoheight,
        best_topoheight: status.best_topoheight,
        peers: status.peers,
    }
}

pub(super) fn write_template(template: &Template) -> wire::Template {
    wire::Template {
        header: template.header.encode(),
        algorithm: template.algorithm.name().to_owned(),
        topoheight: template.topoheight,
        difficulty: template.difficulty.to_be_bytes_trimmed(),
        miner_reward_atomic: template.miner_reward_atomic,
    }
}

/// Decodes a template, taking the height and work hash from its header. Rejects a template that
/// does not pay `pool`.
pub(super) fn read_template(template: wire::Template, pool: &Address) -> Result<Template, String> {
    let header = BlockHeader::decode(&template.header).map_err(|error| error.to_string())?;
    if header.miner_key != *pool.public_key() {
        return Err("the template pays a different public key".to_owned());
    }
    Ok(Template {
        work_hash: header.work_hash(),
        algorithm: template.algorithm.parse().map_err(|error| format!("{error}"))?,
        height: header.height,
        topoheight: template.topoheight,
        difficulty: difficulty(&template.difficulty)?,
        miner_reward_atomic: template.miner_reward_atomic,
        header,
    })
}

pub(super) fn write_submit_block(response: SubmitBlockResponse) -> wire::SubmitBlockReply {
    use submit_block_reply::Result as Wire;
    let result = match response {
        SubmitBlockResponse::Accepted => Wire::Accepted(Nothing {}),
        SubmitBlockResponse::AlreadyInChain => Wire::AlreadyInChain(Nothing {}),
        SubmitBlockResponse::Rejected { kind, message } => {
            Wire::Refused(ChainRejection { kind, message })
        }
    };
    wire::SubmitBlockReply { result: Some(result) }
}

pub(super) fn read_submit_block(
    response: wire::SubmitBlockReply,
) -> Result<SubmitBlockResponse, String> {
    use submit_block_reply::Result as Wire;
    Ok(match response.result.ok_or_else(empty_response)? {
        Wire::Accepted(_) => SubmitBlockResponse::Accepted,
        Wire::AlreadyInChain(_) => SubmitBlockResponse::AlreadyInChain,
        Wire::Refused(rejection) => {
            let (kind, message) = sanitize_rejection(rejection);
            SubmitBlockResponse::Rejected { kind, message }
        }
    })
}

pub(super) fn write_submit_transaction(
    response: SubmitTransactionResponse,
) -> wire::SubmitTransactionReply {
    use SubmitTransactionResponse as Reply;
    use submit_transaction_reply::Result as Wire;
    let result = match response {
        Reply::Accepted => Wire::Accepted(Nothing {}),
        Reply::AlreadyPending => Wire::AlreadyPending(Nothing {}),
        Reply::AlreadyExecuted => Wire::AlreadyExecuted(Nothing {}),
        Reply::NonceConflict { kind, message } => {
            Wire::NonceConflict(ChainRejection { kind, message })
        }
        Reply::TryLater { kind, message } => Wire::TryLater(ChainRejection { kind, message }),
        Reply::Rejected { kind, message } => Wire::Refused(ChainRejection { kind, message }),
    };
    wire::SubmitTransactionReply { result: Some(result) }
}

pub(super) fn read_submit_transaction(
    response: wire::SubmitTransactionReply,
) -> Result<SubmitTransactionResponse, String> {
    use SubmitTransactionResponse as Reply;
    use submit_transaction_reply::Result as Wire;
    Ok(match response.result.ok_or_else(empty_response)? {
        Wire::Accepted(_) => Reply::Accepted,
        Wire::AlreadyPending(_) => Reply::AlreadyPending,
        Wire::AlreadyExecuted(_) => Reply::AlreadyExecuted,
        Wire::NonceConflict(rejection) => {
            let (kind, message) = sanitize_rejection(rejection);
            Reply::NonceConflict { kind, message }
        }
        Wire::TryLater(rejection) => {
            let (kind, message) = sanitize_rejection(rejection);
            Reply::TryLater { kind, message }
        }
        Wire::Refused(rejection) => {
            let (kind, message) = sanitize_rejection(rejection);
            Reply::Rejected { kind, message }
        }
    })
}

pub(super) fn write_block(block: Option<ChainBlock>) -> wire::BlockReply {
    use block_reply::Result as Wire;
    let known = |block: ChainBlock| Wire::Known(write_chain_block(block));
    wire::BlockReply { result: Some(block.map_or(Wire::Unknown(Nothing {}), known)) }
}

/// Decodes a block, and checks that it has the `requested` hash.
pub(super) fn read_block(
    response: wire::BlockReply,
    requested: Hash,
) -> Result<Option<ChainBlock>, String> {
    let block = match response.result.ok_or_else(empty_response)? {
        block_reply::Result::Known(block) => block,
        block_reply::Result::Unknown(_) => return Ok(None),
    };
    let block = read_chain_block(block)?;
    if block.hash != requested {
        return Err(format!("received a different block, {}", block.hash));
    }
    Ok(Some(block))
}

pub(super) fn write_ordered_blocks(blocks: Vec<ChainBlock>) -> wire::OrderedBlocks {
    let blocks = blocks.into_iter().map(write_chain_block);
    wire::OrderedBlocks { blocks: blocks.collect() }
}

/// Decodes blocks, and checks that they cover exactly `first_topoheight` to `last_topoheight`.
pub(super) fn read_ordered_blocks(
    response: wire::OrderedBlocks,
    first_topoheight: u64,
    last_topoheight: u64,
) -> Result<Vec<ChainBlock>, String> {
    let requested = first_topoheight..=last_topoheight;
    let blocks: Vec<ChainBlock> =
        response.blocks.into_iter().map(read_chain_block).collect::<Result<_, _>>()?;
    let found = blocks.iter().map(|block| block.ordered.map(|ordered| ordered.topoheight));
    if !found.eq(requested.map(Some)) {
        return Err(format!(
            "expected the blocks from topoheight {first_topoheight} to {last_topoheight}"
        ));
    }
    Ok(blocks)
}

fn write_chain_block(block: ChainBlock) -> wire::ChainBlock {
    wire::ChainBlock {
        hash: block.hash.0.to_vec(),
        height: block.height,
        miner: block.miner,
        difficulty: block.difficulty.to_be_bytes_trimmed(),
        timestamp_ms: block.timestamp_ms,
        ordered: block.ordered.map(|ordered| wire::OrderedBlock {
            topoheight: ordered.topoheight,
            miner_reward_atomic: ordered.miner_reward_atomic,
            total_fees_atomic: ordered.total_fees_atomic,
        }),
    }
}

fn read_chain_block(block: wire::ChainBlock) -> Result<ChainBlock, String> {
    Ok(ChainBlock {
        hash: hash(&block.hash)?,
        height: block.height,
        miner: sanitize(&block.miner),
        difficulty: difficulty(&block.difficulty)?,
        timestamp_ms: block.timestamp_ms,
        ordered: block.ordered.map(|ordered| OrderedBlock {
            topoheight: ordered.topoheight,
            miner_reward_atomic: ordered.miner_reward_atomic,
            total_fees_atomic: ordered.total_fees_atomic,
        }),
    })
}

pub(super) fn write_execution(execution: Option<Execution>) -> wire::ExecutionReply {
    use execution_reply::Result as Wire;
    let executed = |execution: Execution| {
        Wire::Executed(wire::Execution {
            block_hash: execution.block_hash.0.to_vec(),
            topoheight: execution.topoheight,
        })
    };
    wire::ExecutionReply { result: Some(execution.map_or(Wire::NotExecuted(Nothing {}), executed)) }
}

pub(super) fn read_execution(response: wire::ExecutionReply) -> Result<Option<Execution>, String> {
    match response.result.ok_or_else(empty_response)? {
        execution_reply::Result::Executed(execution) => Ok(Some(Execution {
            block_hash: hash(&execution.block_hash)?,
            topoheight: execution.topoheight,
        })),
        execution_reply::Result::NotExecuted(_) => Ok(None),
    }
}

pub(super) fn hash(bytes: &[u8]) -> Result<Hash, String> {
    let bytes = bytes
        .try_into()
        .map_err(|_| format!("invalid hash length: expected 32 bytes, got {}", bytes.len()))?;
    Ok(Hash(bytes))
}

/// Truncates text and removes control characters.
pub(super) fn sanitize(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(TEXT_CHARS_MAX).collect()
}

fn difficulty(bytes: &[u8]) -> Result<Difficulty, String> {
    Difficulty::from_be_bytes(bytes).map_err(|error| error.to_string())
}

fn sanitize_rejection(rejection: ChainRejection) -> (String, String) {
    (sanitize(&rejection.kind), sanitize(&rejection.message))
}

fn empty_response() -> String {
    "the response is empty".to_owned()
}
