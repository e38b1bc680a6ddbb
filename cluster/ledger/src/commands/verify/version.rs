//! Verifies the record of the finalized command version.

use crate::storage::key;
use crate::storage::record::load;
use crate::storage::scan::Scan;
use crate::storage::state::StateError;
use crate::storage::version::supported::{COMMAND_VERSION, FIRST_COMMAND_VERSION};

pub(crate) fn check(scan: &mut Scan<'_>) -> Result<(), StateError> {
    let record = load(scan.state, &key::finalized_version())?;
    let head = scan.load(key::head())?;
    let Some(record) = record else {
        return Ok(());
    };
    let version = record.version;
    let index = record.index;
    if version <= FIRST_COMMAND_VERSION || version > COMMAND_VERSION || index > head.index {
        scan.report("L12", format!("version {version} was finalized at index {index}"));
    }
    Ok(())
}
