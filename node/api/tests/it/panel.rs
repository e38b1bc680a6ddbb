//! The admin panel: authentication, permissions and responses.

mod changes;
mod health;
mod incentives;
mod invitations;
mod listener;
mod overview;
mod rights;
pub mod scene;
mod search;
mod settings;

use std::path::Path;

/// The panel frontend's types are generated from this document.
#[test]
fn the_committed_document_of_the_panel_is_the_one_the_program_makes() -> anyhow::Result<()> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../dashboard/panel.openapi.json");
    let present = raftpool_api::panel::openapi_json();
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::write(&path, &present)?;
    }
    assert!(
        std::fs::read_to_string(&path)? == present,
        "dashboard/panel.openapi.json is not what the program makes: run `make openapi` and commit it"
    );
    Ok(())
}
