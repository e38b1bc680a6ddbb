//! The manual's configuration examples work, and no shipped file names a mainnet payee.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use raftpool_monero_chain::regtest;
use raftpool_tests::account::{KEY_FILE, create_key_file};
use raftpool_tests::command::run_cli;
use raftpool_tests::files::{files_under, read, repository};
use raftpool_tests::processes::MINERS;
use raftpool_tests::tls;
use toml::{Table, Value};

#[test]
fn no_shipped_file_has_a_mainnet_address() -> Result<()> {
    let is_address = |word: &&str| {
        let is_xelis = word.starts_with("xel:") && word.len() > 60;
        is_xelis || (word.starts_with(['4', '8']) && [95, 106].contains(&word.len()))
    };
    let mut files = super::pages()?;
    for folder in ["ops", "docker"] {
        files.extend(files_under(&repository().join(folder), |_| false)?);
    }
    for file in files {
        let text = std::fs::read_to_string(&file)?;
        let found = text.split(|c: char| !c.is_ascii_alphanumeric() && c != ':').find(is_address);
        ensure!(found.is_none(), "{}: {found:?}", file.display());
    }
    Ok(())
}

#[test]
fn every_toml_example_passes_config_check_without_a_warning() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let root = directory.path();
    create_keys(root)?;
    let init = ["config", "init", "single", "--network=testnet", "--wallet=http://127.0.0.1:8081"];
    let initial: Table = run_cli(&[&init[..], &["--pool-address", MINERS[0]]].concat())?.parse()?;
    let (mut checked, mut failures) = (0, Vec::new());
    for page in super::pages()? {
        let page = page.strip_prefix(repository())?.display().to_string();
        for example in examples(&page)? {
            if let Err(error) = check(&page, example, initial.clone(), root) {
                failures.push(format!("{page}: {error:#}"));
            }
            checked += 1;
        }
    }
    ensure!(failures.is_empty(), "{}", failures.join("\n"));
    ensure!(checked > 17, "only {checked} examples were found");
    Ok(())
}

#[test]
fn feature_guides_and_runbooks_change_settings_with_pool_set() -> Result<()> {
    for folder in ["docs/features", "ops/runbooks"] {
        for page in files_under(&repository().join(folder), |_| false)? {
            let text = std::fs::read_to_string(&page)?;
            ensure!(
                !text.contains("pool apply") && !text.contains("[settings"),
                "{}",
                page.display()
            );
        }
    }
    Ok(())
}

/// Returns the pages whose first example a reader of `page` has already applied.
fn prerequisites(page: &str) -> &'static [&'static str] {
    if page.starts_with("docs/features/gateway") {
        &["docs/setup/public.md", "docs/features/prices.md"]
    } else if page.starts_with("docs/features/") {
        &["docs/setup/public.md"]
    } else {
        &[]
    }
}

fn examples(page: &str) -> Result<Vec<Table>> {
    read(page)?
        .replace("PRIMARY ADDRESS OF THE WALLET", &regtest::address(1).to_string())
        .split("```")
        .filter_map(|block| block.strip_prefix("toml"))
        .map(|block| block.parse().context(page.to_owned()))
        .collect()
}

/// Adds an example to `config`, and checks the result with `root` in place of `/etc/raftpool`.
fn check(page: &str, example: Table, mut config: Table, root: &Path) -> Result<()> {
    for file in secret_files(&example) {
        let is_loaded = file.starts_with("/etc/raftpool/secrets/");
        ensure!(is_loaded, "{file} is not among the service's secrets");
    }
    for earlier in prerequisites(page) {
        merge(&mut config, examples(earlier)?.remove(0));
    }
    merge(&mut config, example);
    let text =
        config.to_string().replace("/etc/raftpool/secrets/", "").replace("/etc/raftpool/tls/", "");
    for name in secret_files(&text.parse()?).into_iter().filter(|name| *name != KEY_FILE) {
        std::fs::write(root.join(name), name)?;
        std::fs::set_permissions(root.join(name), Permissions::from_mode(0o600))?;
    }
    let file = root.join("raftpool.toml");
    std::fs::write(&file, text)?;
    let report = run_cli(&["config", "check", &file.display().to_string()])?;
    ensure!(!report.contains("warning:") && !report.contains("critical:"), "{report}");
    Ok(())
}

fn create_keys(root: &Path) -> Result<()> {
    tls::write_certificate(root)?;
    for (file, name) in tls::paths(root).iter().zip(["fullchain.pem", "privkey.pem"]) {
        std::fs::set_permissions(file, Permissions::from_mode(0o600))?;
        std::fs::rename(file, root.join(name))?;
    }
    create_key_file(root)
}

fn secret_files(table: &Table) -> Vec<&str> {
    table
        .iter()
        .flat_map(|(key, value)| match value {
            Value::Table(inner) => secret_files(inner),
            Value::String(file) if key.ends_with("_file") => vec![file.as_str()],
            _ => Vec::new(),
        })
        .collect()
}

fn merge(table: &mut Table, added: Table) {
    for (key, value) in added {
        match (table.get_mut(&key), value) {
            (Some(Value::Table(inner)), Value::Table(added)) => merge(inner, added),
            (_, value) => {
                table.insert(key, value);
            }
        }
    }
}
