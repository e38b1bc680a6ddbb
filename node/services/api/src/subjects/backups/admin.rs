//! Creates a backup of this node's ledger.

use axum::Json;
use axum::extract::State;

use crate::backups::CreatedBackup;
use crate::foundation::admin::{Admin, AdminResult};
use crate::foundation::problem::{self, Problem};

pub(crate) async fn create(State(admin): State<Admin>) -> AdminResult<Json<CreatedBackup>> {
    let result = admin.backups.back_up().await;
    result.map(Json).map_err(|error| Problem::new(problem::NO_BACKUP, error))
}
