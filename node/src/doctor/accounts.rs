//! Checks the key and credential files for accounts and notifications. Sends nothing.

use super::finding::{Finding, chain_of};
use crate::config::RawConfig;

pub(super) fn examine(config: &RawConfig) -> Vec<Finding> {
    let advice = "run `raftpool config reference` for a description of every key";
    let doubts = config.doubts_about_accounts().into_iter();
    let doubts = doubts.map(|doubt| Finding::warning("configuration", doubt, advice));
    let mut findings: Vec<_> = doubts.collect();
    let Some(section) = &config.accounts else {
        return findings;
    };
    findings.push(match section.read_keys() {
        Ok(keys) => {
            let ids: Vec<_> = keys.ids().iter().map(u32::to_string).collect();
            Finding::fine("accounts.key_file", format!("contains key {}", ids.join(", ")))
        }
        Err(error) => Finding::problem(
            "accounts",
            chain_of(error),
            "copy the key file from another node, and run this command as a user who can read it; \
             for a new pool, generate it with `raftpool account create-key`",
        ),
    });
    findings.push(match config.ways().map(|ways| ways.offered()) {
        Ok(ways) if ways.is_empty() => {
            Finding::fine("notifications", "no notification channel is configured")
        }
        Ok(ways) => {
            let names: Vec<_> = ways.iter().map(|way| way.name()).collect();
            let seen = format!(
                "configured channels: {}; test one with `raftpool notification test`",
                names.join(", ")
            );
            Finding::fine("notifications", seen)
        }
        Err(error) => Finding::problem(
            "notifications",
            chain_of(error),
            "correct the configuration, and run this command as a user who can read the \
             credential files",
        ),
    });
    findings
}
