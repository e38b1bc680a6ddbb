//! Checks whether this node's keys can decrypt the secrets in the ledger.

use std::collections::BTreeSet;

use raftpool_api::is_key_correct;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_secrets::Keyring;

/// Number of accounts whose secrets are test-decrypted in each check.
const SAMPLE_USERS: usize = 32;

/// The result of the key check. The default means unknown: no alarm is raised and nothing is sent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::node) struct KeyStatus {
    /// The problem and its fix.
    pub(in crate::node) problem: Option<String>,
    /// Whether notifications may be sent. One valid key is enough, so that newer accounts still get
    /// notifications after a key is permanently lost.
    pub(in crate::node) may_send: bool,
}

impl KeyStatus {
    /// Checks `keys` against the ledger. A learner never sends, and may deliberately have no keys.
    pub(in crate::node) fn of(
        view: &LedgerView<'_>,
        keys: Option<&Keyring>,
        is_voter: bool,
    ) -> Result<Self, StateError> {
        let counts = view.user_totals()?.sealing_keys.into_iter();
        let used = counts.filter_map(|(id, values)| (values > 0).then_some(id));
        let used: BTreeSet<u32> = used.collect();
        let Some(keys) = keys else {
            let problem = "the ledger contains accounts, but accounts.key_file is not configured: \
                           login is unavailable on this node, and no notifications are sent while \
                           it is the leader";
            return Ok(Self {
                problem: (is_voter && !used.is_empty()).then(|| problem.into()),
                may_send: false,
            });
        };
        let mut valid = BTreeSet::new();
        for id in keys.ids() {
            if is_key_correct(view, keys, id, SAMPLE_USERS)? != Some(false) {
                valid.insert(id);
            }
        }
        let missing: Vec<String> = used.difference(&valid).map(u32::to_string).collect();
        let problem = (!missing.is_empty()).then(|| {
            format!(
                "accounts are encrypted with key {}, which is missing from this node's \
                 accounts.key_file: copy the key file from another node",
                missing.join(", ")
            )
        });
        Ok(Self { may_send: problem.is_none() || missing.len() < used.len(), problem })
    }
}
