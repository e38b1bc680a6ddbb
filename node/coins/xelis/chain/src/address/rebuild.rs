//! Rebuilds the data of an integrated address from the untagged JSON in the wallet's history.
//!
//! JSON preserves neither the width of a number nor the type of a map key, and does not distinguish
//! a blob from a list of bytes or a hash from its hexadecimal string. The official wallet uses the
//! first type that fits, so making the same choice here yields the same address.

use serde_json::Value;

use super::data::{ARRAY, BLOB, BOOL, FIELDS, STRING, U8, VALUE};

/// Encodes `json` as the official wallet does, with map keys in sorted order; `None` if it has no
/// encoding.
pub(super) fn encode(json: &Value) -> Option<Vec<u8>> {
    match json {
        Value::Null => None,
        Value::Bool(is_true) => Some(vec![VALUE, BOOL, u8::from(*is_true)]),
        Value::Number(number) => Some([vec![VALUE], smallest(number.as_u64()?)].concat()),
        Value::String(string) => Some([vec![VALUE], text(string)?].concat()),
        Value::Array(items) => blob(items).or_else(|| {
            let mut bytes = vec![ARRAY, u8::try_from(items.len()).ok()?];
            for item in items {
                bytes.extend(encode(item)?);
            }
            Some(bytes)
        }),
        Value::Object(fields) => {
            let mut bytes = vec![FIELDS, u8::try_from(fields.len()).ok()?];
            for (key, field) in fields {
                bytes.extend(text(key)?);
                bytes.extend(encode(field)?);
            }
            Some(bytes)
        }
    }
}

/// Returns whether `json` is a boolean, or a string that cannot be a hash. No other data has the
/// same JSON form as these.
pub(super) fn has_one_encoding(json: &Value) -> bool {
    let is_hash = |text: &str| hex::decode(text).is_ok_and(|bytes| bytes.len() == 32);
    json.is_boolean() || json.as_str().is_some_and(|text| !is_hash(text))
}

/// Encodes a number in the smallest type that fits. The tags for 8, 16, 32 and 64 bits are
/// consecutive.
fn smallest(number: u64) -> Vec<u8> {
    let doublings: u8 = match number {
        0..=0xff => 0,
        0x100..=0xffff => 1,
        0x1_0000..=0xffff_ffff => 2,
        _ => 3,
    };
    let digits = number.to_be_bytes();
    [&[U8 + doublings], &digits[8 - (1 << doublings)..]].concat()
}

fn text(text: &str) -> Option<Vec<u8>> {
    Some([&[STRING, u8::try_from(text.len()).ok()?], text.as_bytes()].concat())
}

fn blob(items: &[Value]) -> Option<Vec<u8>> {
    let mut bytes = vec![VALUE, BLOB];
    bytes.extend(u16::try_from(items.len()).ok()?.to_be_bytes());
    for item in items {
        bytes.push(u8::try_from(item.as_u64()?).ok()?);
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::data::to_json;
    use super::*;

    #[test]
    fn data_is_rebuilt_with_the_first_type_that_fits() {
        let cases: [(Value, &[u8]); 11] = [
            (json!(true), &[0, 0, 1]),
            (json!("id"), &[0, 1, 2, b'i', b'd']),
            (json!(255), &[0, 2, 255]),
            (json!(256), &[0, 3, 1, 0]),
            (json!(65_535), &[0, 3, 255, 255]),
            (json!(65_536), &[0, 4, 0, 1, 0, 0]),
            (json!(u32::MAX), &[0, 4, 255, 255, 255, 255]),
            (json!(1_u64 << 32), &[0, 5, 0, 0, 0, 1, 0, 0, 0, 0]),
            (json!([9, 8]), &[0, 8, 0, 2, 9, 8]),
            (json!([9, 256]), &[1, 2, 0, 2, 9, 0, 3, 1, 0]),
            (json!({"id": 9}), &[2, 1, 1, 2, b'i', b'd', 0, 2, 9]),
        ];
        for (json, bytes) in cases {
            assert_eq!(encode(&json).as_deref(), Some(bytes), "{json}");
            assert_eq!(to_json(bytes), Some(json));
        }
    }

    #[test]
    fn json_without_an_encoding_is_not_rebuilt() {
        let too_long = json!("x".repeat(256));
        for json in [json!(null), json!(-1), json!([1.5]), too_long] {
            assert_eq!(encode(&json), None, "{json}");
        }
    }

    #[test]
    fn only_booleans_and_ordinary_texts_have_one_encoding() {
        assert!([json!(false), json!("4711")].iter().all(has_one_encoding));
        let others = [json!(7), json!("ab".repeat(32)), json!([]), json!({"1": "a"})];
        assert!(!others.iter().any(has_one_encoding));
    }
}
