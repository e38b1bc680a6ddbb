//! `POST /admin/v1/backups`: creates a backup of this node's ledger.

use axum::extract::State;
use axum::routing::post;
use axum::{Json, Router};

use super::body::Answer;
use super::changes::Admin;
use crate::backups::BackupMade;
use crate::paths;
use crate::problem::{self, Problem};

pub(super) fn router() -> Router<Admin> {
    Router::new().route(paths::BACK_UP.path(), post(make))
}

async fn make(State(admin): State<Admin>) -> Answer<BackupMadeAnswer> {
    let made = admin.backups.back_up().await;
    made.map(Json).map_err(|error| Problem::new(problem::NO_BACKUP, error))
}

type BackupMadeAnswer = Json<BackupMade>;
