//! Tests of the `branding` commands.

use std::fs;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::processes::{Pool, PoolOptions};

const SET: &[&str] = &["branding", "set"];
const SHOW: &[&str] = &["branding", "show"];

#[tokio::test(flavor = "multi_thread")]
async fn the_branding_is_set_shown_and_cleared() -> Result<()> {
    let pool = Pool::start(PoolOptions::default()).await?;
    let (node, file) = (&pool.node, pool.directory().join("logo.png"));
    let logo = format!("--logo={}", file.display());
    for (image, cause) in [
        (b"<svg/>".to_vec(), "must be a PNG, JPEG or WebP image"),
        (vec![0; 65_537], "is larger than 64 KiB"),
    ] {
        fs::write(&file, image)?;
        let error = node.run_cli(SET, &[logo.as_str()]).err().context(cause)?;
        ensure_contains(&error.to_string(), cause)?;
    }

    fs::write(&file, b"\x89PNG\r\n\x1a\n")?;
    let link = "--link=Chat=chat.example/?room=1";
    node.run_cli(SET, &["--name=Acme Hash", logo.as_str(), link])?;
    ensure!(pool.api("/api/v1/branding").await?["name"] == "Acme Hash");
    let shown = node.run_cli(SHOW, &[])?;
    ensure_contains(&shown, "logo           image/png\n")?;
    ensure_contains(&shown, "Chat=https://chat.example/?room=1\n")?;

    node.run_cli(SET, &["--clear=logo,links"])?;
    let shown = node.run_cli(SHOW, &[])?;
    ensure_contains(&shown, "name           Acme Hash\nlogo           (not set)\n")?;
    ensure_contains(&shown, "links          (not set)\n")?;
    Ok(())
}
