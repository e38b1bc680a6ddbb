//! Audits changes of the trust between nodes. They take effect in certificates and the membership,
//! which are not part of the ledger.

use raftpool_proto::command::RecordTrustChange;
use raftpool_proto::command::record_trust_change::Kind;
use raftpool_proto::ledger::audit::Change;

use crate::accounting::audits::audit;
use crate::accounting::check::{check_reason, invalid};
use crate::accounting::draft::Draft;
use crate::storage::error::CommandError;
use crate::storage::outcome::Outcome;

const FINGERPRINT_BYTES_MAX: usize = 32;

pub(crate) fn record(
    draft: &mut Draft<'_>,
    command: &RecordTrustChange,
) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    if command.kind() == Kind::Unspecified {
        return Err(invalid("kind", "is unknown").into());
    }
    if command.authority_fingerprint.len() > FINGERPRINT_BYTES_MAX {
        return Err(invalid("authority_fingerprint", "must be at most 32 bytes long").into());
    }
    audit(draft, &command.reason, Change::TrustChanged(command.clone()))?;
    Ok(Outcome::Done)
}
