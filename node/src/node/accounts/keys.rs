//! Whether this node's keys open what the books have sealed.

use std::collections::BTreeSet;

use raftpool_api::is_key_right;
use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_secrets::Keyring;

/// The name of the fault of a node that lacks a key.
pub(crate) const KEY_FAULT: &str = "accounts_key";

/// Accounts among which secrets are opened on trial, at every look.
const TRIAL_USERS: usize = 32;

/// How the keys fit. By default nothing is known: no alarm, and nothing is sent.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::node) struct KeyFit {
    /// What is wrong, and what would help.
    pub(in crate::node) trouble: Option<String>,
    /// One key of the books is enough: after a key is lost for good, newer accounts still get notices.
    pub(in crate::node) may_send: bool,
}

impl KeyFit {
    /// Compares. A node without a vote never sends, and may be kept without keys on purpose.
    pub(in crate::node) fn of(
        view: &LedgerView<'_>,
        keys: Option<&Keyring>,
        is_voter: bool,
    ) -> Result<Self, StateError> {
        let counted = view.user_totals()?.sealing_keys.into_iter();
        let used = counted.filter_map(|(id, values)| (values > 0).then_some(id));
        let used: BTreeSet<u32> = used.collect();
        let Some(keys) = keys else {
            let trouble = "the ledger contains accounts, but accounts.key_file is not configured: \
                           login is unavailable on this node, and no notifications are sent while \
                           it is the leader";
            return Ok(Self {
                trouble: (is_voter && !used.is_empty()).then(|| trouble.into()),
                may_send: false,
            });
        };
        let mut good = BTreeSet::new();
        for id in keys.ids() {
            if is_key_right(view, keys, id, TRIAL_USERS)? != Some(false) {
                good.insert(id);
            }
        }
        let lacking: Vec<String> = used.difference(&good).map(u32::to_string).collect();
        let trouble = (!lacking.is_empty()).then(|| {
            format!(
                "accounts are encrypted with key {}, which is missing from this node's \
                 accounts.key_file: copy the key file from another node",
                lacking.join(", ")
            )
        });
        Ok(Self { may_send: trouble.is_none() || lacking.len() < used.len(), trouble })
    }
}
