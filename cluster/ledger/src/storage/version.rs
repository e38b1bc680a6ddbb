//! Command versions and their finalization.
//!
//! During an upgrade, two software versions apply the same log, and a node stops at a command that
//! it does not know. Each new command or behaviour is therefore a [`Rule`], which applies only
//! after its version is finalized. Finalization is itself a command, proposed once every
//! member has announced support. The finalized version is stored in the ledger, so new nodes learn
//! it from the log. It is never lowered.

mod rules;
pub(crate) mod supported;

pub use raftpool_proto::ledger::FinalizedVersion;
pub use rules::Rule;
pub use supported::{
    COMMAND_FORMAT, COMMAND_VERSION, FIRST_COMMAND_VERSION, NotFinalized, check_finalized,
};

use crate::storage::key;
use crate::storage::reader::{LedgerView, Result as ViewResult};
use crate::storage::record::load;

/// Version queries.
impl LedgerView<'_> {
    /// Returns the highest command version that may be used, which is the first version until a
    /// command raises it.
    pub fn finalized_version(&self) -> ViewResult<FinalizedVersion> {
        let first = || FinalizedVersion { version: FIRST_COMMAND_VERSION, ..Default::default() };
        Ok(load(self.state, &key::finalized_version())?.unwrap_or_else(first))
    }

    /// Returns whether the cluster has finalized the rule's version.
    ///
    /// A rule applies only from then, so earlier entries keep their meaning, and every member
    /// supports it.
    pub fn has_rule(&self, rule: Rule) -> ViewResult<bool> {
        Ok(rule.applies_at(self.finalized_version()?.version))
    }
}
