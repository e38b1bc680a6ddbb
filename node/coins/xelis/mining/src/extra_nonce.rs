//! The 32-byte extra nonce, which makes each connection's work unique within the pool.
//!
//! An extra nonce is never issued twice, because it contains the node's ID, the process's epoch and
//! the connection's number. A share can therefore be repeated only on the same connection, so
//! duplicates are detected without consulting the cluster.
//!
//! | bytes | what |
//! |---|---|
//! | 0..8 | MAC over the rest and the connection's number, under a key of this process |
//! | 8..12 | node id |
//! | 12..20 | epoch |
//! | 20..28 | number, counted over all connections |
//! | 28..32 | zero: free for the miner |
//!
//! A stratum connection has one extra nonce. A getwork connection gets a new one with every job.
//!
//! The MAC comes first because at least one GPU miner derives its starting nonce from the first
//! eight bytes. In getwork, where miners return the extra nonce, the MAC distinguishes the
//! connection's own numbers from all others, however long ago they were issued.

use raftpool_stratum::StratumError;

pub(crate) const EXTRA_NONCE_SIZE: usize = 32;

/// Number of leading bytes that a miner must not change.
const FIXED_SIZE: usize = 28;

const MAC_SIZE: usize = 8;

/// Creates a process's extra nonces from the server's unique numbers.
pub(crate) struct ExtraNonces {
    key: [u8; 32],
    node_id: u32,
    epoch: u64,
}

impl ExtraNonces {
    pub(crate) fn new(key: [u8; 32], node_id: u64, epoch: u64) -> Result<Self, StratumError> {
        let node_id = u32::try_from(node_id).map_err(|_| StratumError::NodeIdTooLarge(node_id))?;
        Ok(Self { key, node_id, epoch })
    }

    /// Returns a byte for a connection's draw that no miner can predict.
    pub(crate) fn secret_byte(&self, connection: u64, draw: u64) -> u8 {
        let input = [connection.to_be_bytes(), draw.to_be_bytes()];
        blake3::keyed_hash(&self.key, input.as_flattened()).as_bytes()[0]
    }

    /// Returns the extra nonce for `number` on a connection.
    pub(crate) fn numbered(&self, connection: u64, number: u64) -> [u8; EXTRA_NONCE_SIZE] {
        let mut bytes = [0; EXTRA_NONCE_SIZE];
        bytes[8..12].copy_from_slice(&self.node_id.to_be_bytes());
        bytes[12..20].copy_from_slice(&self.epoch.to_be_bytes());
        bytes[20..28].copy_from_slice(&number.to_be_bytes());
        // The connection's number takes the place of the MAC in its input.
        bytes[..MAC_SIZE].copy_from_slice(&connection.to_be_bytes());
        let mac = blake3::keyed_hash(&self.key, &bytes[..FIXED_SIZE]);
        bytes[..MAC_SIZE].copy_from_slice(&mac.as_bytes()[..MAC_SIZE]);
        bytes
    }

    /// Returns the number of an extra nonce, if it was issued on this connection.
    pub(crate) fn number_of(
        &self,
        connection: u64,
        extra_nonce: &[u8; EXTRA_NONCE_SIZE],
    ) -> Option<u64> {
        let number = u64::from_be_bytes(*extra_nonce[..FIXED_SIZE].last_chunk()?);
        let issued = self.numbered(connection, number);
        (issued[..FIXED_SIZE] == extra_nonce[..FIXED_SIZE]).then_some(number)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn extra_nonces_and_their_first_eight_bytes_are_unique() {
        let mut whole = HashSet::new();
        let mut heads = HashSet::new();
        for (node, epoch) in [(1, 1), (1, 2), (2, 1)] {
            let nonces = ExtraNonces::new([7; 32], node, epoch).unwrap();
            for number in 0..100 {
                let bytes = nonces.numbered(5, number);
                assert_eq!(bytes[28..], [0; 4], "the last four bytes are the miner's");
                assert_eq!(nonces.number_of(5, &bytes), Some(number));
                assert_eq!(nonces.number_of(6, &bytes), None, "another connection");
                whole.insert(bytes);
                heads.insert(bytes[..8].to_vec());
            }
        }
        assert_eq!(whole.len(), 300);
        assert_eq!(heads.len(), 300);
    }

    #[test]
    fn only_the_last_four_bytes_may_change() {
        let nonces = ExtraNonces::new([7; 32], 1, 1).unwrap();
        for byte in 0..EXTRA_NONCE_SIZE {
            let mut changed = nonces.numbered(5, 9);
            changed[byte] ^= 1;
            assert_eq!(nonces.number_of(5, &changed), (byte >= 28).then_some(9), "byte {byte}");
        }
    }

    #[test]
    fn oversized_node_id_is_rejected() {
        assert!(ExtraNonces::new([0; 32], 1 << 32, 1).is_err());
    }
}
