//! Verifies tokens against their IDs and the per-address counts.

use std::collections::BTreeMap;

use raftpool_proto::ledger as row;

use crate::mining::tokens::{TOKEN_ID_BYTES, TOKENS_PER_MINER_MAX};
use crate::storage::key;
use crate::storage::record::{damaged, text};
use crate::storage::scan::Scan;
use crate::storage::state::StateError;

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    let mut misplaced = Vec::new();
    scan.each(key::tokens(), |key, token| {
        let owner = key::leading_address(key).ok_or_else(|| damaged("token key"))?;
        let owner = text(owner)?;
        let id = token.hash.get(..TOKEN_ID_BYTES);
        if token.hash.len() != 32 || id.is_none_or(|id| key::token(&owner, id).as_bytes() != key) {
            misplaced.push(owner.clone());
        }
        *counts.entry(owner).or_default() += 1;
        Ok(())
    })?;
    for owner in misplaced {
        scan.report("L10", format!("a token of {owner} is stored under the wrong ID"));
    }
    let mut rules = Vec::new();
    scan.each(key::token_rules_after(None), |key, rule| {
        rules.push((text(key::text_after_kind(key))?, rule));
        Ok(())
    })?;
    let head = scan.load(key::tokens_head())?;
    if head.changed_index == 0 && !rules.is_empty() {
        scan.report("L10", "the latest token change is not recorded".into());
    }
    for (owner, rule) in rules {
        let found = counts.remove(&owner).unwrap_or_default();
        scan.check_equal("L10", || format!("tokens of {owner}"), rule.tokens, found);
        if rule == row::TokenRule::default() || rule.tokens > TOKENS_PER_MINER_MAX {
            scan.report("L10", format!("invalid token rule for {owner}"));
        }
    }
    for owner in counts.into_keys() {
        scan.report("L10", format!("tokens of {owner} have no token rule"));
    }
    Ok(())
}
