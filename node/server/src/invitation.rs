//! The invitation that `cluster invite` prints, and the messages with which `cluster join` redeems
//! it.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_raft::{Inviter, PeerName};
use serde::{Deserialize, Serialize};

use crate::config::SharedConfig;

const PREFIX: &str = "raftpool1-";
const CHECKSUM_BYTES: usize = 4;

pub type Secret = [u8; 16];

/// Lets one node join a cluster. It has no `Debug`, so that its secret stays out of logs.
#[derive(Clone, PartialEq, Eq)]
pub struct Invitation {
    pub inviter: Inviter,
    pub secret: Secret,
}

#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "invalid invitation: it is mistyped or incomplete; copy the whole word that starts with \
     `{PREFIX}`"
)]
pub struct InvalidInvitation;

#[derive(Serialize, Deserialize)]
pub struct JoinRequest {
    pub secret: Secret,
    /// Known only to the joining process, so that nobody else can pose as its retry.
    pub nonce: Secret,
    /// The new node's public key, as DER.
    pub public_key: Vec<u8>,
    /// The new node's peer address.
    pub address: String,
    /// The newest command version that the new node supports.
    pub command_version: u32,
    /// What the new host sends to whoever connects to `address`.
    pub greeting: Vec<u8>,
}

pub type JoinResponse = Result<Admission, JoinError>;

/// Everything that a new node needs to start. Certificates and keys are PEM.
#[derive(Serialize, Deserialize)]
pub struct Admission {
    pub node_id: u64,
    pub certificate: String,
    pub authority: String,
    pub authority_key: Option<String>,
    /// The addresses of the other members.
    pub peers: Vec<String>,
    pub config: SharedConfig,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum JoinError {
    Rejected(String),
    /// The same request may succeed later.
    Unavailable(String),
}

/// Returns the hash under which the ledger knows an invitation.
pub fn hash_of(secret: &Secret) -> [u8; 32] {
    blake3::hash(secret).into()
}

impl fmt::Display for Invitation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Inviter { address, name, authority_fingerprint } = &self.inviter;
        let node_id = name.node_id.to_be_bytes();
        let parts: [&[u8]; 5] =
            [&self.secret, authority_fingerprint, &name.cluster_id, &node_id, address.as_bytes()];
        let mut bytes = parts.concat();
        bytes.extend(checksum(&bytes));
        write!(f, "{PREFIX}{}", URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl FromStr for Invitation {
    type Err = InvalidInvitation;

    /// Ignores whitespace, which terminals and mail programs insert into long words.
    fn from_str(text: &str) -> Result<Self, InvalidInvitation> {
        decode(&text.split_whitespace().collect::<String>()).ok_or(InvalidInvitation)
    }
}

fn decode(text: &str) -> Option<Invitation> {
    let bytes = URL_SAFE_NO_PAD.decode(text.strip_prefix(PREFIX)?).ok()?;
    let (rest, expected) = bytes.split_last_chunk()?;
    if checksum(rest) != *expected {
        return None;
    }
    let (secret, rest) = rest.split_first_chunk()?;
    let (fingerprint, rest) = rest.split_first_chunk()?;
    let (cluster_id, rest) = rest.split_first_chunk()?;
    let (node_id, address) = rest.split_first_chunk()?;
    let inviter = Inviter {
        address: String::from_utf8(address.to_vec()).ok()?,
        name: PeerName { cluster_id: *cluster_id, node_id: u64::from_be_bytes(*node_id) },
        authority_fingerprint: *fingerprint,
    };
    Some(Invitation { inviter, secret: *secret })
}

fn checksum(bytes: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = blake3::hash(bytes);
    std::array::from_fn(|position| hash.as_bytes()[position])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_typo_and_truncation_is_detected() {
        let inviter = Inviter {
            address: "node-1.pool.example:5078".into(),
            name: PeerName { cluster_id: [3; 16], node_id: 7 },
            authority_fingerprint: [4; 32],
        };
        let invitation = Invitation { inviter, secret: [5; 16] };
        let text = invitation.to_string();
        let wrapped = format!(" {}\n  {}\n", &text[..80], &text[80..]);
        assert!(wrapped.parse() == Ok(invitation));
        for position in 0..text.len() {
            let (before, after) = text.split_at(position);
            let typo = if after.starts_with('x') { 'y' } else { 'x' };
            let rest = &after[1..];
            for wrong in [before.into(), format!("{before}{typo}{rest}"), format!("{before}{rest}")]
            {
                assert!(wrong.parse::<Invitation>().is_err(), "{wrong}");
            }
        }
    }
}
