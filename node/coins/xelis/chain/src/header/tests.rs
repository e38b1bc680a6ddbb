use proptest::{collection::vec, prelude::*};
use serde::Deserialize;

use super::*;
use crate::testing::exchanges_in;

#[derive(Deserialize)]
struct Vector {
    header_hex: Option<String>,
    work_hash_hex: Option<String>,
    miner_work_hex: String,
    block_hash_hex: Hash,
    height: Option<u64>,
    timestamp_ms: Option<u64>,
    #[serde(default)]
    tips: Vec<Hash>,
}

#[test]
fn vectors_give_their_work_and_block_hashes() -> anyhow::Result<()> {
    let vectors: Vec<Vector> =
        serde_json::from_str(include_str!("../../testdata/block-hashes.json"))?;
    assert!(vectors.len() >= 4);
    for vector in vectors {
        let mut work = [0; raftpool_xelis_pow::WORK_SIZE];
        hex::decode_to_slice(&vector.miner_work_hex, &mut work)?;
        let work = MinerWork::from_bytes(&work);
        assert_eq!(work.block_hash(), vector.block_hash_hex);
        let Some(header_hex) = vector.header_hex else {
            continue;
        };
        let bytes = hex::decode(header_hex)?;
        let header = BlockHeader::decode(&bytes)?;
        assert_eq!(header.encode(), bytes);
        assert_eq!(Some(header.height), vector.height);
        assert_eq!(Some(header.timestamp_ms), vector.timestamp_ms);
        assert_eq!(header.tips, vector.tips);
        assert_eq!(Some(header.work_hash().to_string()), vector.work_hash_hex);
        assert_eq!(header.miner_work(), work);
        assert_eq!(header.block_hash(), vector.block_hash_hex);
    }
    Ok(())
}

#[test]
fn miner_work_matches_the_daemons_for_recorded_templates() -> anyhow::Result<()> {
    let mut compared = 0;
    for exchange in exchanges_in(include_str!("../../testdata/daemon-rpc.jsonl")) {
        let (Some(template), Some(work)) = (
            exchange.request["params"]["template"].as_str(),
            exchange.response["result"]["miner_work"].as_str(),
        ) else {
            continue;
        };
        let header = BlockHeader::decode(&hex::decode(template)?)?;
        assert_eq!(hex::encode(header.miner_work().to_bytes()), work);
        compared += 1;
    }
    assert!(compared >= 2);
    Ok(())
}

#[test]
fn block_hashes_match_the_daemons_for_submitted_blocks() -> anyhow::Result<()> {
    let mut submitted = Vec::new();
    let mut seen = 0;
    for exchange in exchanges_in(include_str!("../../testdata/dag.jsonl")) {
        if let Some(template) = exchange.request["params"]["block_template"].as_str() {
            let header = BlockHeader::decode(&hex::decode(template)?)?;
            submitted.push(serde_json::json!(header.block_hash()));
        }
        for block in exchange.response["result"].as_array().into_iter().flatten() {
            seen += usize::from(submitted.contains(&block["hash"]));
        }
    }
    assert!(seen >= 3, "only {seen} of the submitted blocks were recognised");
    Ok(())
}

#[test]
fn malformed_headers_yield_specific_errors() {
    let header = example();
    let bytes = header.encode();
    let decode = |bytes: &[u8]| BlockHeader::decode(bytes).expect_err("refused");
    for (field, length) in [("version", 0), ("miner key", bytes.len() - 1)] {
        let truncated = CodecError::Truncated { field, bytes: length };
        assert_eq!(decode(&bytes[..length]), truncated);
    }
    assert_eq!(decode(&[bytes.as_slice(), &[0]].concat()), CodecError::TrailingBytes { bytes: 1 });
    let tips = (1..=4).map(|byte| Hash([byte; 32])).collect();
    let too_many = BlockHeader { tips, ..header.clone() };
    assert_eq!(decode(&too_many.encode()), CodecError::TooManyTips { count: 4, max: TIPS_MAX });
    let tip = Hash([9; 32]);
    let repeated = BlockHeader { tips: vec![tip, Hash([1; 32]), tip], ..header };
    assert_eq!(decode(&repeated.encode()), CodecError::RepeatedTip { tip });
}

#[test]
fn with_work_changes_only_miner_controlled_fields() {
    let header = example();
    let work = MinerWork {
        work_hash: header.work_hash().0,
        timestamp_ms: 5,
        nonce: u64::MAX,
        extra_nonce: [3; 32],
        miner_key: [4; 32],
    };
    let found = header.with_work(&work);
    assert_eq!(found.work_hash(), header.work_hash());
    assert_eq!(found.miner_work(), work);
    assert_eq!(found.block_hash(), work.block_hash());
    assert_ne!(found.block_hash(), header.block_hash());
}

fn example() -> BlockHeader {
    BlockHeader {
        version: 6,
        height: 9,
        timestamp_ms: 1_795_349_168_848,
        nonce: 0,
        extra_nonce: [1; 32],
        tips: vec![Hash([2; 32])],
        transactions: vec![Hash([3; 32]), Hash([4; 32])],
        miner_key: [5; 32],
    }
}

prop_compose! {
    fn any_header()(
        version in any::<u8>(),
        numbers in any::<[u64; 3]>(),
        extra_nonce in any::<[u8; 32]>(),
        tips in proptest::collection::btree_set(any::<[u8; 32]>(), 0..=TIPS_MAX),
        transactions in vec(any::<[u8; 32]>(), 0..20),
        miner_key in any::<[u8; 32]>(),
    ) -> BlockHeader {
        BlockHeader {
            version,
            height: numbers[0],
            timestamp_ms: numbers[1],
            nonce: numbers[2],
            extra_nonce,
            tips: tips.into_iter().map(Hash).collect(),
            transactions: transactions.into_iter().map(Hash).collect(),
            miner_key,
        }
    }
}

proptest! {
    #![proptest_config(crate::testing::proptest_config())]

    #[test]
    fn headers_round_trip(header in any_header()) {
        prop_assert_eq!(BlockHeader::decode(&header.encode()), Ok(header));
    }

    #[test]
    fn random_bytes_are_rejected_or_round_trip(bytes in vec(any::<u8>(), 0..400)) {
        if let Ok(header) = BlockHeader::decode(&bytes) {
            prop_assert_eq!(header.encode(), bytes);
        }
    }

    #[test]
    fn corrupted_headers_are_rejected_or_round_trip(
        header in any_header(), index in any::<prop::sample::Index>(), byte in any::<u8>(), cut in 0_usize..40,
    ) {
        let mut bytes = header.encode();
        let index = index.index(bytes.len());
        bytes[index] = byte;
        bytes.truncate(bytes.len() - cut);
        if let Ok(header) = BlockHeader::decode(&bytes) {
            prop_assert_eq!(header.encode(), bytes);
        }
    }
}
