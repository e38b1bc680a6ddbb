//! The account with which the demo's panel is entered.

use std::io::Write;
use std::path::Path;

use anyhow::Context;
use raftpool_api::dto::cluster::MemberChange;
use raftpool_api::dto::panel::CreateUserRequest;
use raftpool_api::paths;
use serde::{Deserialize, Serialize};

use super::new_password;
use crate::admin_client::AdminClient;
use crate::files::WholeFile;
use crate::system::user_name;

const NAME: &str = "admin";
const REASON: &str = "demo setup";

/// An owner, with the password that it was made with.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Operator {
    pub(super) name: String,
    pub(super) password: String,
}

impl Operator {
    /// The one of an earlier run, or a new one, which `file` has as soon as it can log in.
    pub(super) async fn of(client: &AdminClient, file: &Path) -> anyhow::Result<Self> {
        if let Ok(text) = std::fs::read(file) {
            return serde_json::from_slice(&text)
                .with_context(|| format!("cannot read {}", file.display()));
        }
        // The books of an earlier release's demo know no accounts yet.
        let finalize = MemberChange::Finalize { is_check: false, reason: REASON.into() };
        client.change_members(finalize, |_| {}).await?;
        // An earlier try may have made its account and never heard of it.
        let earlier = client.get(paths::USERS.with("search", NAME)).await?;
        let operator = Self {
            name: match earlier.value.users.items.len() {
                0 => NAME.into(),
                taken => format!("{NAME}{}", taken + 1),
            },
            password: new_password(),
        };
        let request = CreateUserRequest {
            author: user_name(),
            reason: REASON.into(),
            name: operator.name.clone(),
            password: operator.password.clone(),
            role: Some("owner".into()),
        };
        client.post(paths::CREATE_USER, &request).await?;
        let mut written = WholeFile::private(file)?;
        written.write_all(&serde_json::to_vec(&operator)?)?;
        written.finish()?;
        Ok(operator)
    }
}
