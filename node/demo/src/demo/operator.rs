//! The operator account for the demo's admin panel.

use std::io::Write;
use std::path::Path;

use anyhow::Context;
use raftpool_api::accounts::admin_types::CreateUserRequest;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;
use raftpool_server::host::files::AtomicFile;
use raftpool_server::system::user_name;
use serde::{Deserialize, Serialize};

use super::new_password;

const NAME: &str = "admin";
const REASON: &str = "demo setup";

/// An account with the owner role, and its initial password.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Operator {
    pub(super) name: String,
    pub(super) password: String,
}

impl Operator {
    /// Loads the account of an earlier run, or creates one and saves it to `file` as soon as it can
    /// log in.
    pub(super) async fn load_or_create(client: &AdminClient, file: &Path) -> anyhow::Result<Self> {
        if let Ok(text) = std::fs::read(file) {
            return serde_json::from_slice(&text)
                .with_context(|| format!("cannot read {}", file.display()));
        }
        // An earlier attempt may have created its account without receiving the response.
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
        let mut written = AtomicFile::private(file)?;
        written.write_all(&serde_json::to_vec(&operator)?)?;
        written.finish()?;
        Ok(operator)
    }
}
