//! The 32-byte extra nonce, which makes each connection's work unique within the pool.
//!
//! An extra nonce is never issued twice, because it contains the node's ID, the process's epoch and
//! the connection's number. A share can therefore be repeated only on the same connection, so
//! duplicates are detected without consulting the cluster.
//!
//! | bytes | what |
//! |---|---|
//! | 0..8 | MAC over the rest, under a key of this process |
//! | 8..12 | node id |
//! | 12..20 | epoch |
//! | 20..28 | number, counted over all connections |
//! | 28..32 | zero: free for the miner |
//!
//! A stratum connection has one extra nonce. A getwork connection gets a new one with every job.
//!
//! The MAC comes first because at least one GPU miner derives its starting nonce from the first
//! eight bytes. In getwork, where miners return the extra nonce, the MAC distinguishes issued
//! numbers from forged ones.

use raftpool_stratum::StratumError;

pub(crate) const EXTRA_NONCE_SIZE: usize = 32;

/// Number of leading bytes that a miner must not change.
pub(crate) const FIXED_SIZE: usize = 28;

const MAC_SIZE: usize = 8;

/// Returns the number that an extra nonce claims, without verifying the MAC.
pub(crate) fn number_in(extra_nonce: &[u8; EXTRA_NONCE_SIZE]) -> u64 {
    let mut number = [0; 8];
    number.copy_from_slice(&extra_nonce[20..FIXED_SIZE]);
    u64::from_be_bytes(number)
}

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

    /// Returns a byte for a connection's job that no miner can predict.
    pub(crate) fn secret_byte(&self, connection: u64, job: u64) -> u8 {
        let input = [connection.to_be_bytes(), job.to_be_bytes()];
        blake3::keyed_hash(&self.key, input.as_flattened()).as_bytes()[0]
    }

    /// Returns the extra nonce for `number`.
    pub(crate) fn numbered(&self, number: u64) -> [u8; EXTRA_NONCE_SIZE] {
        let mut bytes = [0; EXTRA_NONCE_SIZE];
        bytes[8..12].copy_from_slice(&self.node_id.to_be_bytes());
        bytes[12..20].copy_from_slice(&self.epoch.to_be_bytes());
        bytes[20..28].copy_from_slice(&number.to_be_bytes());
        let mac = blake3::keyed_hash(&self.key, &bytes[MAC_SIZE..FIXED_SIZE]);
        bytes[..MAC_SIZE].copy_from_slice(&mac.as_bytes()[..MAC_SIZE]);
        bytes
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
                let bytes = nonces.numbered(number);
                assert_eq!(bytes[28..], [0; 4], "the last four bytes are the miner's");
                assert_eq!(number_in(&bytes), number);
                whole.insert(bytes);
                heads.insert(bytes[..8].to_vec());
            }
        }
        assert_eq!(whole.len(), 300);
        assert_eq!(heads.len(), 300);
    }

    #[test]
    fn oversized_node_id_is_rejected() {
        assert!(ExtraNonces::new([0; 32], 1 << 32, 1).is_err());
    }
}
