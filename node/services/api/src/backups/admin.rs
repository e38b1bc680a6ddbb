//! Creates a backup of this node's ledger.

use axum::Json;
use axum::extract::State;

use crate::admin::body::AdminResult;
use crate::admin::changes::Admin;
use crate::backups::CreatedBackup;
use crate::http::problem::{self, Problem};

pub(crate) async fn create(State(admin): State<Admin>) -> AdminResult<Json<CreatedBackup>> {
    let result = admin.backups.back_up().await;
    result.map(Json).map_err(|error| Problem::new(problem::NO_BACKUP, error))
}
