//! Whether this node's keys open what the books have sealed.

use std::collections::BTreeSet;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;
use raftpool_secrets::{Keyring, Purpose, key_id_of};

/// The name of the fault of a node that lacks a key.
pub(crate) const KEY_FAULT: &str = "accounts_key";

/// Accounts whose passwords are opened on trial: a key that was written by hand, or mistyped, has the
/// number of another one.
const TRIALS: usize = 8;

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
            let trouble = "the books have accounts, and it has no [accounts] key_file: nobody logs in \
                           here, and no notice is sent while it leads";
            return Ok(Self {
                trouble: (is_voter && !used.is_empty()).then(|| trouble.into()),
                may_send: false,
            });
        };
        let mut good: BTreeSet<u32> = keys.ids().into_iter().collect();
        let mut opens_one = false;
        for user in view.users("", None, TRIALS)? {
            let sealed = &user.sealed_password;
            let opened = keys.open(Purpose::PASSWORD, &user.id.to_be_bytes(), sealed);
            opens_one |= opened.is_ok();
            if let (Err(_), Some(id)) = (opened, key_id_of(sealed)) {
                good.remove(&id);
            }
        }
        let lacking: Vec<String> = used.difference(&good).map(u32::to_string).collect();
        let trouble = (!lacking.is_empty()).then(|| {
            format!(
                "accounts are sealed with key {}, which its accounts.key_file does not have: give it \
                 the file of the other nodes",
                lacking.join(", ")
            )
        });
        Ok(Self {
            may_send: trouble.is_none() || opens_one || lacking.len() < used.len(),
            trouble,
        })
    }
}
