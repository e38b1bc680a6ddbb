//! The admin panel: authentication, permissions and responses.

mod changes;
pub mod fixture;
mod health;
mod incentives;
mod invitations;
mod listener;
mod overview;
mod permissions;
mod search;
mod settings;

use std::path::Path;

/// The panel frontend's types are generated from this document.
#[test]
fn committed_panel_openapi_document_is_up_to_date() -> anyhow::Result<()> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dashboard/panel.openapi.json");
    let generated = raftpool_api::panel::openapi_json();
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::write(&path, &generated)?;
    }
    assert!(
        std::fs::read_to_string(&path)? == generated,
        "dashboard/panel.openapi.json is not what the program makes: run `make openapi` and commit it"
    );
    Ok(())
}
