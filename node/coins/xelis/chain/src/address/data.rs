//! The data of an integrated address: a `DataElement` in the chain's binary encoding.
//!
//! The wallet's history shows it as untagged JSON, which reconciliation uses to match payees. Data
//! without a JSON form is rejected, because one payment with it would make the history unreadable.

use serde_json::{Map, Value};

/// Maximum size of the data. It fits the longest string, and keeps an address within 512
/// characters.
pub(super) const BYTES_MAX: usize = 280;
/// Maximum nesting depth of lists and maps.
const DEPTH_MAX: usize = 8;

pub(super) const VALUE: u8 = 0;
pub(super) const ARRAY: u8 = 1;
pub(super) const FIELDS: u8 = 2;

pub(super) const BOOL: u8 = 0;
pub(super) const STRING: u8 = 1;
pub(super) const U8: u8 = 2;
const U128: u8 = 6;
const HASH: u8 = 7;
pub(super) const BLOB: u8 = 8;

/// Decodes exactly one element to JSON; `None` if the bytes are invalid or have no JSON form.
pub(super) fn to_json(mut bytes: &[u8]) -> Option<Value> {
    let json = element(&mut bytes, DEPTH_MAX, &mut false)?;
    bytes.is_empty().then_some(json)
}

/// Returns whether any value or key, at any depth, has the 128-bit type.
pub(super) fn has_u128(mut bytes: &[u8]) -> bool {
    let mut has_u128 = false;
    element(&mut bytes, DEPTH_MAX, &mut has_u128);
    has_u128
}

fn element(bytes: &mut &[u8], depth_left: usize, has_u128: &mut bool) -> Option<Value> {
    let kind = byte(bytes)?;
    if kind == VALUE {
        return value(bytes, has_u128);
    }
    let (count, depth_left) = (byte(bytes)?, depth_left.checked_sub(1)?);
    match kind {
        ARRAY => (0..count).map(|_| element(bytes, depth_left, has_u128)).collect(),
        FIELDS => {
            let mut fields = Map::new();
            for _ in 0..count {
                let key = match value(bytes, has_u128)? {
                    Value::String(text) => text,
                    Value::Array(_) => return None,
                    other => other.to_string(),
                };
                if fields.insert(key, element(bytes, depth_left, has_u128)?).is_some() {
                    return None;
                }
            }
            Some(fields.into())
        }
        _ => None,
    }
}

fn value(bytes: &mut &[u8], has_u128: &mut bool) -> Option<Value> {
    let kind = byte(bytes)?;
    *has_u128 |= kind == U128;
    Some(match kind {
        BOOL => [false, true].get(usize::from(byte(bytes)?)).copied()?.into(),
        STRING => {
            let length = byte(bytes)?.into();
            str::from_utf8(bytes.split_off(..length)?).ok()?.into()
        }
        U8..=U128 => u64::try_from(number(bytes, 1 << (kind - U8))?).ok()?.into(),
        HASH => hex::encode(bytes.split_off(..32)?).into(),
        BLOB => {
            let length = usize::try_from(number(bytes, 2)?).ok()?;
            bytes.split_off(..length)?.into()
        }
        _ => return None,
    })
}

fn number(bytes: &mut &[u8], width: usize) -> Option<u128> {
    let digits = bytes.split_off(..width)?.iter();
    Some(digits.fold(0, |number, digit| number << 8 | u128::from(*digit)))
}

fn byte(bytes: &mut &[u8]) -> Option<u8> {
    bytes.split_off_first().copied()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_kind_of_value_has_the_json_form_of_the_wallet() {
        let cases: [(&[u8], Value); 7] = [
            (&[0, 0, 1], json!(true)),
            (&[0, 1, 2, b'i', b'd'], json!("id")),
            (&[0, 2, 7], json!(7)),
            (&[0, 4, 0, 1, 0, 0], json!(65_536)),
            (&[0, 8, 0, 2, 9, 8], json!([9, 8])),
            (&[1, 2, 0, 2, 1, 1, 0], json!([1, []])),
            (&[2, 1, 3, 1, 0, 0, 0, 0], json!({"256": false})),
        ];
        for (bytes, json) in cases {
            assert_eq!(to_json(bytes), Some(json));
            assert_eq!(to_json(&bytes[..bytes.len() - 1]), None, "{bytes:?}");
            assert_eq!(to_json(&[bytes, &[0]].concat()), None, "{bytes:?}");
        }
        let hash = [&[0, 7][..], &[0xab; 32]].concat();
        assert_eq!(to_json(&hash), Some(json!("ab".repeat(32))));
    }

    #[test]
    fn the_128_bit_type_is_found_wherever_it_occurs() {
        let one = [&[U128][..], &1_u128.to_be_bytes()].concat();
        let positions: [(&[u8], &[u8]); 5] = [
            (&[VALUE], &[]),
            (&[ARRAY, 2, VALUE, U8, 1, VALUE], &[]),
            (&[FIELDS, 1, U8, 1, VALUE], &[]),
            (&[FIELDS, 1], &[VALUE, U8, 1]),
            (&[FIELDS, 1, U8, 1, ARRAY, 1, VALUE], &[]),
        ];
        for (before, after) in positions {
            let bytes = [before, &one, after].concat();
            assert!(to_json(&bytes).is_some() && has_u128(&bytes), "{bytes:?}");
            assert!(!has_u128(&[before, &[U8, U128], after].concat()));
        }
        assert!(has_u128(&[&[VALUE, U128][..], &[1; 16]].concat()));
    }

    #[test]
    fn data_that_the_history_cannot_show_is_rejected() {
        let above_64_bits = [&[0, 6][..], &[1; 16]].concat();
        let blob_as_key = vec![2, 1, 8, 0, 0, 0, 2, 1];
        let key_twice = vec![2, 2, 2, 5, 0, 2, 1, 3, 0, 5, 0, 2, 1];
        let nested = |depth| [[1, 1].repeat(depth), vec![0, 2, 1]].concat();
        assert!(to_json(&nested(DEPTH_MAX)).is_some());
        for bytes in [above_64_bits, blob_as_key, key_twice, nested(DEPTH_MAX + 1)] {
            assert_eq!(to_json(&bytes), None, "{bytes:?}");
        }
    }

    /// Tags are small numbers, so short sequences of small bytes reach every branch.
    #[test]
    fn no_input_panics_and_all_data_can_be_rebuilt() {
        let mut accepted = 0;
        for seed in 0..200_000_u32 {
            let random = *blake3::hash(&seed.to_be_bytes()).as_bytes();
            let length = usize::from(random[0] % 16);
            let bytes: Vec<u8> = random[1..=length].iter().map(|byte| byte % 10).collect();
            let Some(json) = to_json(&bytes) else {
                continue;
            };
            accepted += 1;
            let encoded = crate::address::rebuild::encode(&json).unwrap();
            assert_eq!(to_json(&encoded), Some(json), "seed {seed}");
        }
        assert!(accepted > 100, "{accepted}");
    }
}
