//! `POST /admin/v1/backups`: creates a backup of this node's ledger.

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};

use crate::admin::body::AdminResult;
use crate::admin::changes::Admin;
use crate::backups::CreatedBackup;
use crate::http::problem::{self, Problem};
use crate::paths;

pub(crate) fn router() -> Router<Admin> {
    Router::new().route(paths::BACK_UP.path(), post(create))
}

async fn create(State(admin): State<Admin>) -> AdminResult<BackupResponse> {
    let result = admin.backups.back_up().await;
    result.map(Json).map_err(|error| Problem::new(problem::NO_BACKUP, error))
}

type BackupResponse = Json<CreatedBackup>;
