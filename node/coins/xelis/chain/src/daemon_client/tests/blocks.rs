//! Tests of block queries: ordered, unordered and unknown blocks, and ranges.

use serde_json::{Value, json};

use super::{TIMEOUT, hash, replay, responding_with, with_generic_errors};
use crate::testing::{Exchange, Reply, assert_contains, exchange, recorded, unreachable_url};
use crate::{ChainError, ChainReader, DaemonClient, Hash, Network, PayoutDaemon};

#[tokio::test]
async fn every_recorded_block_is_read_ordered_or_not() -> anyhow::Result<()> {
    let (mut ordered, mut unordered) = (0, 0);
    for recorded in recorded() {
        if !recorded.method().starts_with("get_block") || recorded.response["error"].is_object() {
            continue;
        }
        let result = &recorded.response["result"];
        let list = result.as_array().cloned().unwrap_or_else(|| vec![result.clone()]);
        for block in list.iter().filter(|block| block["block_type"].is_string()) {
            let response = json!({"result": block});
            let (_endpoint, client) =
                replay(&[&Exchange::synthetic("get_block_by_hash", response)]).await;
            let requested = hash(block["hash"].as_str().unwrap_or_default());
            let read = client.block(requested).await?.expect("it is there");
            assert_eq!(
                (read.hash, read.height),
                (requested, block["height"].as_u64().unwrap_or(0))
            );
            assert_eq!(read.miner, block["miner"]);
            assert_eq!(read.timestamp_ms, block["timestamp"]);
            assert_eq!(read.ordered.is_some(), block["block_type"] != "Orphaned");
            match read.ordered {
                None => unordered += 1,
                Some(order) => {
                    ordered += 1;
                    assert_eq!(order.topoheight, block["topoheight"]);
                    assert_eq!(order.miner_reward_atomic, block["miner_reward"]);
                    assert_eq!(order.total_fees_atomic, block["total_fees"]);
                }
            }
        }
    }
    assert!(ordered > 10 && unordered > 2, "{ordered} ordered, {unordered} not");
    Ok(())
}

#[tokio::test]
async fn only_the_unknown_block_is_none() -> anyhow::Result<()> {
    let unknown = exchange("daemon", "get_block_by_hash", "unknown block");
    let top = exchange("daemon", "get_block_by_hash", "");
    let mut info = exchange("daemon", "get_info", "");
    info.response["result"]["top_block_hash"] = top.response["result"]["hash"].clone();
    for response in [unknown.response.clone(), with_generic_errors(&unknown.response)] {
        let unknown = Exchange { response, ..unknown.clone() };
        let (_endpoint, client) = replay(&[&unknown, &info, &top]).await;
        assert_eq!(client.block(Hash([0; 32])).await?, None);
        // The top block is not found either, so the daemon rejects the request format rather than
        // the block.
        let (_endpoint, client) = replay(&[&unknown, &info, &unknown]).await;
        assert!(client.block(Hash([0; 32])).await.is_err());
    }

    let malformed = exchange("daemon", "get_block_by_hash", "malformed hash").reply();
    let unexpected = exchange(
        "daemon",
        "get_info",
        "an empty object as parameters of a method without parameters",
    );
    for reply in [
        malformed,
        unexpected.reply(),
        Reply::error(-32603, "INTERNAL", "Data not found on disk"),
        Reply::error(-32004, "UNSPECIFIED", "block not found"),
        Reply::Raw(500, b"not found".to_vec()),
        Reply::Raw(404, b"not found".to_vec()),
        Reply::result(Value::Null),
    ] {
        let (_endpoint, client) = responding_with(reply).await;
        assert!(client.block(Hash([0; 32])).await.is_err());
    }
    let unreachable = DaemonClient::new(&unreachable_url(), Network::Devnet, TIMEOUT)?;
    assert!(unreachable.block(Hash([0; 32])).await.is_err());
    Ok(())
}

#[tokio::test]
async fn inconsistent_blocks_are_rejected() {
    let recorded = exchange("daemon", "get_block_by_hash", "").response["result"].clone();
    let requested = hash(recorded["hash"].as_str().unwrap_or_default());
    let without = |field: &str| {
        let mut block = recorded.clone();
        block[field] = Value::Null;
        block
    };
    let mut orphaned = recorded.clone();
    orphaned["block_type"] = json!("Orphaned");
    for (response, requested, problem) in [
        (without("topoheight"), requested, "missing field `topoheight`"),
        (without("miner_reward"), requested, "missing field `miner_reward`"),
        (without("total_fees"), requested, "missing field `total_fees`"),
        (orphaned, requested, "both orphaned and ordered"),
        (recorded, Hash([1; 32]), "received block"),
    ] {
        let (_endpoint, client) = responding_with(Reply::result(response)).await;
        let error = client.block(requested).await.expect_err(problem);
        assert_contains(&error, problem);
    }
}

#[tokio::test]
async fn recorded_blocks_of_a_range_are_read_in_order() -> anyhow::Result<()> {
    let recorded = exchange("daemon", "get_blocks_range_by_topoheight", "");
    let (endpoint, client) = replay(&[&recorded]).await;
    let blocks = client.ordered_blocks(0, 3).await?;
    let expected = &recorded.response["result"];
    for (topoheight, block) in blocks.iter().enumerate() {
        let (expected, ordered) = (&expected[topoheight], block.ordered.expect("ordered"));
        assert_eq!(expected["hash"], block.hash.to_string());
        assert_eq!(expected["height"], block.height);
        assert_eq!(expected["miner"], block.miner);
        assert_eq!(expected["topoheight"], ordered.topoheight);
        assert_eq!(expected["miner_reward"], ordered.miner_reward_atomic);
        assert_eq!(expected["total_fees"], ordered.total_fees_atomic);
    }
    assert_eq!(blocks.len(), 4);
    assert_eq!(endpoint.requests()[0]["params"], recorded.request["params"]);
    Ok(())
}

#[tokio::test]
async fn range_with_unexpected_blocks_is_rejected() {
    let good = exchange("daemon", "get_blocks_range_by_topoheight", "").response["result"].clone();
    let (mut swapped, mut unordered, mut short) = (good.clone(), good.clone(), good.clone());
    swapped.as_array_mut().expect("a list").swap(1, 2);
    for field in ["topoheight", "miner_reward", "total_fees"] {
        unordered[3].as_object_mut().expect("a block").remove(field);
    }
    short.as_array_mut().expect("a list").pop();
    for (response, problem) in [
        (swapped, "is not ordered at topoheight 1"),
        (unordered, "is not ordered at topoheight 3"),
        (short, "3 blocks from 0 to 3"),
    ] {
        let (_endpoint, client) = responding_with(Reply::result(response)).await;
        let error = client.ordered_blocks(0, 3).await.expect_err(problem);
        assert_contains(&error, problem);
    }
    let rejection = exchange("daemon", "get_blocks_range_by_height", "range too large");
    let (_endpoint, client) = responding_with(rejection.reply()).await;
    let error = client.ordered_blocks(0, 99).await.expect_err("too many");
    assert!(matches!(error, ChainError::Rpc { .. }), "{error}");
}
