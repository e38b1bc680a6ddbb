//! Root runs commands while the node's user plants links to a directory that only root can open.

use std::fs::{self, Permissions};
use std::os::unix::fs::{MetadataExt, PermissionsExt, lchown, symlink};
use std::path::{Path, PathBuf};
use std::process::Stdio;

use anyhow::{Context, Result, ensure};
use raftpool_tests::command::{ensure_contains, run, run_cli};
use raftpool_tests::environment::cannot_run;
use raftpool_tests::processes::Pool;
use raftpool_tests::remote::{files_in, write_passphrase};
use raftpool_tests::wait;
use rustix::fs::{CWD, FileType, Mode, mknodat};

use super::{UNPRIVILEGED_UID, file_metadata, for_unprivileged_user, stopped_pool};

/// Gives a directory and its contents to the node's user.
fn give(directory: &Path) -> Result<()> {
    for path in file_metadata(&[directory])?.keys() {
        lchown(path, Some(UNPRIVILEGED_UID), Some(UNPRIVILEGED_UID))?;
    }
    Ok(())
}

fn plant(link: &Path, target: &Path) -> Result<()> {
    symlink(target, link)?;
    give(link)
}

/// Creates root's directory, and lets the user reach the pool's.
fn private_directory(pool: &Pool) -> Result<PathBuf> {
    fs::set_permissions(pool.directory(), Permissions::from_mode(0o755))?;
    let private = pool.directory().join("private");
    fs::create_dir(&private)?;
    fs::set_permissions(&private, Permissions::from_mode(0o700))?;
    Ok(private)
}

#[tokio::test(flavor = "multi_thread")]
async fn root_writes_nothing_through_the_links_of_the_nodes_user() -> Result<()> {
    if !rustix::process::geteuid().is_root() {
        return cannot_run("it requires root");
    }
    let (pool, ..) = stopped_pool().await?;
    let created = pool.node.run_cli(&["backup", "create"], &[])?;
    let backup = created.split(':').next().context("no name")?;
    let (private, home) = (private_directory(&pool)?, pool.directory().join("home"));
    fs::create_dir(&home)?;
    give(&home)?;
    plant(&home.join("link"), &private)?;
    let authority = pool.directory().join("authority").display().to_string();
    run_cli(&["cluster", "ca", "init", &authority])?;
    let config = pool.config_file().display().to_string();
    let address = &pool.network.addresses.pool_address;
    let init = format!("config init single --network devnet --pool-address {address}");
    let mut written = Vec::new();
    let mut attempt = |name: &str, command: &mut dyn FnMut() -> Result<()>| {
        let before = file_metadata(&[&private])?;
        command()?;
        if file_metadata(&[&private])? != before {
            written.push(name.to_owned());
            fs::remove_dir_all(&private)?;
            private_directory(&pool)?;
        }
        anyhow::Ok(())
    };

    for line in [
        format!("ledger export {config} --output OUT/export"),
        format!("support-dump {config} --without-log --output OUT/dump"),
        format!("{init} --output OUT/pool.toml"),
        format!("cluster issue 1 --ca {authority} --out OUT/issued"),
        "cluster ca init OUT".to_owned(),
        "account create-key OUT/key".to_owned(),
    ] {
        let to = |out: PathBuf| line.replace("OUT", &out.display().to_string());
        attempt(&line, &mut || run(&Vec::from_iter(to(home.join("link")).split(' '))).map(drop))?;
        // The user's directory itself is as usable as any other.
        run_cli(&Vec::from_iter(to(home.clone()).split(' ')))?;
    }
    let remote = "[backup.remote]\ndirectory = \"home/link\"\n";
    pool.node.append_to_config(&(remote.to_owned() + &write_passphrase(pool.directory())?))?;
    let text = fs::read_to_string(pool.config_file())?;
    for data in ["home/link", "home/link/data"] {
        let keys = format!("id = 2\ndata_directory = {data:?}");
        fs::write(pool.config_file(), text.replace("data_directory = \"data\"", &keys))?;
        attempt("doctor", &mut || run(&["doctor", &config]).map(drop))?;
        attempt("backup restore", &mut || {
            for_unprivileged_user(&pool, ["backup", "restore"], &[backup])?.output()?;
            Ok(())
        })?;
    }
    ensure!(written.is_empty(), "root followed the link in {written:#?}");

    // The user could swap a directory of root for a link during the restore.
    fs::create_dir(home.join("empty"))?;
    pool.node.replace_in_config("home/link/data", "home/empty")?;
    let error = pool.node.cli_error(&["backup", "restore"], &[backup])?;
    ensure_contains(&error, "as root, because another user may change")
}

#[tokio::test(flavor = "multi_thread")]
async fn root_downloads_a_backup_as_the_nodes_user() -> Result<()> {
    if !rustix::process::geteuid().is_root() {
        return cannot_run("it requires root");
    }
    let (mut pool, data, backups) = stopped_pool().await?;
    fs::set_permissions(pool.directory(), Permissions::from_mode(0o755))?;
    let remote = pool.directory().join("remote");
    fs::create_dir(&remote)?;
    pool.node.append_to_config("[backup.remote]\ndirectory = \"remote\"\n")?;
    pool.node.append_to_config(&write_passphrase(pool.directory())?)?;
    pool.start_node(&[]).await?;
    pool.node.wait_for_metric("raftpool_backup_copied_timestamp_seconds", |it| it > 0.0).await?;
    pool.stop_node().await;
    give(&data)?;
    give(&backups)?;
    let index = files_in(&remote, "backups")?.pop().context("no index")?;
    let name = index.file_stem().context("no name")?.display().to_string();
    let options = [name.as_str(), "--remote", "--full"];
    let mut verify = for_unprivileged_user(&pool, ["backup", "verify"], &options)?;
    let output = verify.output()?;
    ensure!(output.status.success(), "{output:?}");

    // A pipe in the place of each file holds the download, as long as the user would need to swap it.
    for file in files_in(&remote, "files")? {
        fs::remove_file(&file)?;
        mknodat(CWD, &file, FileType::Fifo, Mode::RWXU, 0)?;
    }
    let mut child = tokio::process::Command::from(verify);
    let child = child.stderr(Stdio::null()).kill_on_drop(true).spawn()?;
    let scratch = wait::until_ok("the download has started", || async {
        let entries = fs::read_dir(&backups)?.flatten().map(|entry| entry.path());
        let mut scratch = entries.filter(|it| it.display().to_string().contains(".downloading-"));
        scratch.find(|it| it.join(&name).exists()).context("no download")
    })
    .await?;
    let downloader = fs::metadata(&scratch)?.uid();
    drop(child);
    ensure!(downloader == UNPRIVILEGED_UID, "user {downloader} downloads into {scratch:?}");
    Ok(())
}
