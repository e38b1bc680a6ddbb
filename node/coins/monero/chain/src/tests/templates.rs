//! Tests for templates and difficulty.

use monero::consensus::{deserialize, serialize};

use super::{recorded, response};
use crate::template::{EXTRA_NONCE_BYTES, RawTemplate};
use crate::{BlockTemplate, Difficulty, TemplateError};

fn raw(name: &str) -> RawTemplate {
    serde_json::from_value(response(name)["result"].take()).unwrap()
}

fn with_block(block: &monero::Block) -> RawTemplate {
    RawTemplate {
        blocktemplate_blob: hex::encode(serialize(block)),
        blockhashing_blob: hex::encode(block.serialize_hashable()),
        ..raw("02/2")
    }
}

#[test]
fn block_id_matches_daemon() {
    let submitted =
        hex::decode(recorded("03/1")["request"]["params"][0].as_str().unwrap()).unwrap();
    let (mut blank, offset) = (submitted.clone(), raw("02/2").reserved_offset);
    let extra_nonce = submitted[offset..][..EXTRA_NONCE_BYTES].try_into().unwrap();
    blank[offset..][..EXTRA_NONCE_BYTES].fill(0);
    blank[39..43].fill(0);
    let template = BlockTemplate::new(&with_block(&deserialize(&blank).unwrap())).unwrap();
    let block = template.block(&extra_nonce, submitted[39..43].try_into().unwrap());
    assert_eq!((template.nonce_offset(), &block.blob), (39, &submitted));
    assert_eq!(response("03/2")["result"]["block_header"]["hash"], block.id.to_string());
}

#[test]
fn work_matches_a_full_encoding_for_any_number_of_transactions() {
    assert!(BlockTemplate::new(&raw("02/2")).is_ok());
    let blob = hex::decode(raw("02/2").blocktemplate_blob).unwrap();
    let mut block: monero::Block = deserialize(&blob).unwrap();
    for count in 0..=130 {
        let template = BlockTemplate::new(&with_block(&block)).unwrap();
        let (extra_nonce, nonce) = ([count; EXTRA_NONCE_BYTES], [1, 2, 3, count]);
        let solved = template.block(&extra_nonce, nonce);
        let full: monero::Block = deserialize(&solved.blob).unwrap();
        assert_eq!(template.work(&extra_nonce).hashing_blob(nonce), full.serialize_hashable());
        assert_eq!(solved.id.0, full.id().0);
        block.tx_hashes.push(monero::Hash([count; 32]));
    }
}

#[test]
fn unknown_versions_and_layouts_are_detected() {
    let changed = |change: fn(&mut RawTemplate)| {
        let mut raw = raw("02/2");
        change(&mut raw);
        BlockTemplate::new(&raw).unwrap_err()
    };
    let fork = changed(|raw| raw.blocktemplate_blob.replace_range(..2, "11"));
    assert_eq!(fork, TemplateError::UnsupportedFork { major_version: 17 });
    for error in [
        changed(|raw| raw.blocktemplate_blob.push_str("00")),
        changed(|raw| raw.blocktemplate_blob.truncate(100)),
        changed(|raw| raw.blocktemplate_blob.clear()),
        changed(|raw| raw.blockhashing_blob.truncate(150)),
        changed(|raw| raw.reserved_offset += 1),
        changed(|raw| raw.reserved_offset = 0),
        changed(|raw| raw.reserved_offset = usize::MAX),
        BlockTemplate::new(&raw("02/3")).unwrap_err(),
    ] {
        assert!(matches!(error, TemplateError::UnknownLayout(_)), "{error}");
    }
}

#[test]
fn hashes_are_little_endian_and_the_limit_is_exact() {
    let difficulty = |hashes| Difficulty::new(hashes).unwrap();
    let (mut below, mut at) = ([0; 32], [0; 32]);
    below[..20].fill(0xff);
    at[20] = 1;
    assert!(difficulty(1 << 96).is_met_by(&below) && !difficulty(1 << 96).is_met_by(&at));
    assert_eq!(Difficulty::from_hash(&at), difficulty((1 << 96) - 1));
    assert_eq!(Difficulty::from_hash(&[0; 32]), difficulty(u128::MAX));
    assert!(Difficulty::MIN.is_met_by(&[0xff; 32]));
    assert_eq!(hex::encode(difficulty(256).target()), "ffffff00");
}

#[test]
fn target_stands_for_exactly_its_difficulty() {
    for hashes in (1..5_000_000).step_by(997) {
        let exact = Difficulty::new(hashes).unwrap();
        let rounded = exact.rounded_for_target();
        assert!((hashes..=hashes + hashes / 1_000).contains(&rounded.get()), "{hashes}");
        assert!(hashes > 4_000_000 || rounded.target().len() == 4, "{hashes}");
        for difficulty in [exact, rounded] {
            // XMRig reads both lengths like this.
            let read = match difficulty.target()[..] {
                [a, b, c, d] => (u32::MAX / u32::from_le_bytes([a, b, c, d])).into(),
                ref long => u64::MAX / u64::from_le_bytes(long.try_into().unwrap()),
            };
            assert_eq!(u128::from(read), difficulty.get());
        }
    }
}
