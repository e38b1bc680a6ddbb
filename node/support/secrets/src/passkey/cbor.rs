//! The subset of CBOR (RFC 8949) that authenticators produce: definite lengths and no tags (CTAP 2,
//! "canonical CBOR encoding form").

/// CTAP allows four levels; this leaves some headroom.
const DEPTH_MAX: usize = 8;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Item<'a> {
    Integer(i128),
    Bytes(&'a [u8]),
    Text(&'a [u8]),
    Map(Vec<(Item<'a>, Item<'a>)>),
    /// An array, a float or a simple value. Its content is skipped.
    Other,
}

/// Parses the first value and returns it with the remaining bytes.
pub(super) fn read(mut bytes: &[u8]) -> Option<(Item<'_>, &[u8])> {
    let item = read_item(&mut bytes, DEPTH_MAX)?;
    Some((item, bytes))
}

impl<'a> Item<'a> {
    /// Returns the byte string stored under `key` in a map.
    pub(super) fn get_bytes(&self, key: &Item<'_>) -> Option<&'a [u8]> {
        match self.get(key)? {
            Item::Bytes(bytes) => Some(bytes),
            _ => None,
        }
    }

    /// Returns the integer stored under `key` in a map.
    pub(super) fn get_integer(&self, key: &Item<'_>) -> Option<i128> {
        match self.get(key)? {
            Item::Integer(number) => Some(*number),
            _ => None,
        }
    }

    /// Returns `None` if the key is missing or duplicated.
    fn get(&self, key: &Item<'_>) -> Option<&Self> {
        let Item::Map(entries) = self else {
            return None;
        };
        let mut found = entries.iter().filter(|(known, _)| known == key);
        let (_, value) = found.next()?;
        found.next().is_none().then_some(value)
    }
}

/// Every value consumes at least one byte, so the work is bounded by the input size regardless of
/// any claimed length.
fn read_item<'a>(bytes: &mut &'a [u8], depth: usize) -> Option<Item<'a>> {
    let depth = depth.checked_sub(1)?;
    let head = *bytes.split_off_first()?;
    let argument = match head & 0x1f {
        small @ 0..24 => u64::from(small),
        size @ 24..28 => {
            let digits = bytes.split_off(..1_usize << (size - 24))?.iter();
            digits.fold(0, |number, byte| number << 8 | u64::from(*byte))
        }
        _ => return None,
    };
    Some(match head >> 5 {
        0 => Item::Integer(argument.into()),
        1 => Item::Integer(-1 - i128::from(argument)),
        2 => Item::Bytes(bytes.split_off(..usize::try_from(argument).ok()?)?),
        3 => Item::Text(bytes.split_off(..usize::try_from(argument).ok()?)?),
        4 => {
            for _ in 0..argument {
                read_item(bytes, depth)?;
            }
            Item::Other
        }
        5 => {
            let mut entries = Vec::new();
            for _ in 0..argument {
                entries.push((read_item(bytes, depth)?, read_item(bytes, depth)?));
            }
            Item::Map(entries)
        }
        7 => Item::Other,
        _ => return None,
    })
}
