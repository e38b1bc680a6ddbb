//! Creates a backup of this node's ledger.

use std::sync::Arc;

use axum::Json;
use axum::extract::State;

use crate::backups::{BackupControl, CreatedBackup};
use crate::foundation::admin::AdminResult;
use crate::foundation::{Problem, problem};

pub(crate) async fn create(
    State(backups): State<Arc<dyn BackupControl>>,
) -> AdminResult<Json<CreatedBackup>> {
    let result = backups.back_up().await;
    result.map(Json).map_err(|error| Problem::new(problem::NO_BACKUP, error))
}
