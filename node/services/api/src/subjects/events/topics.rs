//! Topic selection for an event stream.

use raftpool_ledger::settings::ADDRESS_BYTES_MAX;
use utoipa::openapi::Object;

use super::digests::Scope;
use crate::foundation::input::{is_address, shorten};
use crate::foundation::{Cursor, ParamValue, Problem};

/// Maximum number of miners that one stream can watch.
const MINERS_MAX: usize = 4;
const HASH_BYTES: usize = 32;
/// The length of a list with every topic and the longest addresses.
const LENGTH_MAX: usize = "pool,blocks,payouts,nodes,subjects,account:".len()
    + 2 * HASH_BYTES
    + MINERS_MAX * (",miner:".len() + ADDRESS_BYTES_MAX);

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Topics {
    pub(crate) pool: bool,
    pub(crate) blocks: bool,
    pub(crate) payouts: bool,
    pub(crate) nodes: bool,
    pub(crate) subjects: bool,
    pub(crate) miners: Vec<String>,
    /// The hash of a credential.
    account: Option<[u8; HASH_BYTES]>,
}

/// Returns the topic of the account that has the credential with this hash.
///
/// A browser's stream cannot send a bearer token, nor a cookie to another node. The hash cannot be
/// guessed, authenticates no request, and stops working with its credential.
pub(crate) fn account_topic(hash: &[u8; HASH_BYTES]) -> String {
    format!("account:{}", hex::encode(hash))
}

impl Topics {
    /// Returns the scopes whose subjects the stream reports.
    pub(super) fn scopes(&self) -> Vec<Scope> {
        if !self.subjects {
            return Vec::new();
        }
        let miners = self.miners.iter().cloned().map(Scope::Miner);
        let account =
            self.account.iter().flat_map(|&it| [Scope::Account(it), Scope::Addresses(it)]);
        miners.chain(account).chain([Scope::Pool]).collect()
    }
}

impl Default for Topics {
    fn default() -> Self {
        Self {
            pool: true,
            blocks: true,
            payouts: true,
            nodes: false,
            subjects: false,
            miners: Vec::new(),
            account: None,
        }
    }
}

/// Parsed from a comma-separated list.
impl ParamValue for Topics {
    fn param_schema() -> Object {
        let mut schema = Cursor::param_schema();
        schema.max_length = Some(LENGTH_MAX);
        schema
    }

    fn read(name: &str, text: &str) -> Result<Self, Problem> {
        if text.len() > LENGTH_MAX {
            let detail = format!("too long: expected at most {LENGTH_MAX} characters");
            return Err(Problem::parameter(name, detail));
        }
        let mut topics = Self { pool: false, blocks: false, payouts: false, ..Self::default() };
        for topic in text.split(',') {
            match topic {
                "pool" => topics.pool = true,
                "blocks" => topics.blocks = true,
                "payouts" => topics.payouts = true,
                "nodes" => topics.nodes = true,
                "subjects" => topics.subjects = true,
                _ if topics.account.is_none() && topic.starts_with("account:") => {
                    topics.account = Some(account_hash(topic).ok_or_else(|| unknown(name, topic))?);
                }
                _ => match topic.strip_prefix("miner:").filter(|text| is_address(text)) {
                    Some(address) => topics.miners.push(address.to_owned()),
                    None => return Err(unknown(name, topic)),
                },
            }
        }
        topics.miners.sort_unstable();
        topics.miners.dedup();
        if topics.miners.len() > MINERS_MAX {
            let detail =
                format!("lists {} miners; the maximum is {MINERS_MAX}", topics.miners.len());
            return Err(Problem::parameter(name, detail));
        }
        Ok(topics)
    }
}

fn account_hash(topic: &str) -> Option<[u8; HASH_BYTES]> {
    hex::decode(topic.strip_prefix("account:")?).ok()?.try_into().ok()
}

fn unknown(name: &str, topic: &str) -> Problem {
    let detail = format!(
        "unknown topic \"{}\": expected pool, blocks, payouts, nodes, subjects, miner:<address> or \
         one account's topic",
        shorten(topic)
    );
    Problem::parameter(name, detail)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_known_topics_and_rejects_others() {
        let read = |text| Topics::read("topics", text);
        let topics = read("blocks,miner:xel:b,miner:xel:a,miner:xel:b").unwrap();
        assert!(topics.blocks && !topics.pool && !topics.payouts && !topics.nodes);
        assert_eq!(topics.miners, ["xel:a", "xel:b"]);
        let defaults = Topics::default();
        assert!(defaults.pool && defaults.blocks && defaults.payouts && !defaults.nodes);
        for invalid in
            ["", "block", "pool,", "miner:", "miner:a b", "pool;blocks", "POOL", "account:1f"]
        {
            assert!(read(invalid).is_err(), "{invalid}");
        }
        let many = "miner:a,miner:b,miner:c,miner:d,miner:e";
        assert!(read(many).is_err());
    }
}
