//! The files that accounts and notices need. Nothing is sent.

use super::finding::{Finding, chain_of};
use crate::config::RawConfig;

pub(super) fn examine(config: &RawConfig) -> Vec<Finding> {
    let advice = "`raftpool config reference` has every key";
    let doubts = config.doubts_about_accounts().into_iter();
    let doubts = doubts.map(|doubt| Finding::warning("configuration", doubt, advice));
    let mut findings: Vec<_> = doubts.collect();
    let Some(section) = &config.accounts else {
        return findings;
    };
    findings.push(match section.read_keys() {
        Ok(keys) => {
            let ids: Vec<_> = keys.ids().iter().map(u32::to_string).collect();
            Finding::fine("accounts.key_file", format!("has key {}", ids.join(", ")))
        }
        Err(error) => Finding::problem(
            "accounts",
            chain_of(error),
            "copy the file of the other nodes there, and run this as who may read it; \
             `raftpool account key` makes a pool's first one",
        ),
    });
    findings.push(match config.ways().map(|ways| ways.offered()) {
        Ok(ways) if ways.is_empty() => Finding::fine("notices", "no way is set up"),
        Ok(ways) => {
            let names: Vec<_> = ways.iter().map(|way| way.name()).collect();
            let seen = format!(
                "set up for {}; `raftpool notice test` tries one",
                names.join(", ")
            );
            Finding::fine("notices", seen)
        }
        Err(error) => Finding::problem(
            "notices",
            chain_of(error),
            "correct it, and run this as who may read the credentials",
        ),
    });
    findings
}
