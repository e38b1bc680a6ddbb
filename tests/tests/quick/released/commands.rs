//! Compatibility of the command line and the configuration file.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use raftpool_testkit::is_updating;
use raftpool_tests::account::create_key_file;
use raftpool_tests::command::run_cli;
use raftpool_tests::files::{read, repository};
use raftpool_tests::remote::write_passphrase;
use raftpool_tests::upgrade::Release;

use super::list::{Surface, add, compare, released};

/// Parses the command reference, which is generated from the help text, into commands with their
/// flags and positional arguments.
///
/// `--output=` denotes a flag that takes a value, `--output=json` one of its values, and `$1` a
/// positional argument.
fn commands(page: &str) -> Surface {
    let mut commands = Surface::new();
    let (mut command, mut arguments) = (None, 0);
    for line in page.lines().flat_map(|line| expand_common_arguments(page, line)) {
        let heading = line.trim_start_matches('#').trim().strip_prefix("`raftpool ");
        if let Some(name) = heading.filter(|_| line.starts_with('#')) {
            let name = format!("command raftpool {}", name.trim_end_matches('`'));
            (command, arguments) = (Some(commands.entry(name).or_default()), 0);
        }
        let row = line.strip_prefix("| `").and_then(|row| row.split_once("` | "));
        let Some((form, help_text)) = row else {
            continue;
        };
        let argument = match form.split_once(' ') {
            Some((flag, _)) if flag.starts_with("--") => format!("{flag}="),
            None if form.starts_with("--") => form.to_owned(),
            _ => {
                arguments += 1;
                format!("${arguments}")
            }
        };
        if let Some(forms) = &mut command {
            forms.extend(with_choices(&argument, help_text.trim_end_matches(" |")));
        }
    }
    commands
}

/// Replaces a list of common arguments with their rows from the page's introduction.
fn expand_common_arguments<'a>(page: &'a str, line: &'a str) -> Vec<&'a str> {
    let Some(forms) = line.strip_prefix("Common arguments: ") else {
        return vec![line];
    };
    forms
        .split(", ")
        .filter_map(|form| page.lines().find(|row| row.starts_with(&format!("| {form} | "))))
        .collect()
}

/// Returns a flag or argument, alone and with every value listed in its description.
fn with_choices(argument: &str, description: &str) -> Vec<String> {
    let name = argument.trim_end_matches('=');
    description
        .split("; ")
        .filter(|part| part.starts_with('`') && part.ends_with('`'))
        .flat_map(|part| part.split(", "))
        .map(|choice| format!("{name}={}", choice.trim_matches('`')))
        .chain([argument.to_owned()])
        .collect()
}

#[test]
fn released_commands_and_flags_are_preserved() -> Result<()> {
    compare("command", commands(&read("docs/reference/commands.md")?))
}

/// Returns the text of each configuration file of the previous release, by file name.
fn configurations() -> Result<BTreeMap<String, String>> {
    let mut files = BTreeMap::new();
    let directory = repository().join("tests/testdata/released");
    for entry in std::fs::read_dir(directory.join(Release::Previous.version()))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.ends_with(".toml") {
            files.insert(name, std::fs::read_to_string(entry.path())?);
        }
    }
    ensure!(!files.is_empty(), "no configuration files");
    Ok(files)
}

/// Returns the keys of each section in the configuration reference.
fn documented_keys(page: &str) -> Surface {
    let (mut keys, mut section) = (Surface::new(), "");
    for line in page.lines() {
        if let Some(heading) = line.strip_prefix("## ") {
            section = heading.trim_matches(['`', '[', ']']);
        }
        if let Some((key, _)) = line.strip_prefix("| `").and_then(|row| row.split_once('`')) {
            let keys = keys.entry(format!("config {section}")).or_default();
            keys.insert(key.to_owned());
        }
    }
    keys
}

fn collect_keys(section: &str, value: &toml::Value, keys: &mut Surface) {
    for item in value.as_array().into_iter().flatten() {
        collect_keys(section, item, keys);
    }
    for (key, value) in value.as_table().into_iter().flatten() {
        let found = keys.entry(format!("config {section}")).or_default();
        found.insert(key.clone());
        let inner = format!("{section}.{key}");
        collect_keys(inner.trim_start_matches('.'), value, keys);
    }
}

/// Some keys are mutually exclusive, so a release has several files.
#[test]
fn the_released_configurations_together_set_every_released_key() -> Result<()> {
    if is_updating() {
        add(documented_keys(&read("docs/reference/configuration.md")?))?;
    }
    let mut set = Surface::new();
    for text in configurations()?.values() {
        collect_keys("", &toml::from_str::<toml::Table>(text)?.into(), &mut set);
    }
    for (section, keys) in released("config")? {
        let missing = &keys - set.entry(section.clone()).or_default();
        ensure!(missing.is_empty(), "no file sets {section}: {missing:?}");
    }
    Ok(())
}

#[test]
fn released_configurations_are_accepted() -> Result<()> {
    for (name, text) in configurations()? {
        let directory = tempfile::tempdir()?;
        let file = directory.path().join("raftpool.toml");
        // The only step that the upgrade guide requires.
        let passphrase = write_passphrase(directory.path())?;
        std::fs::write(&file, text.replace(".remote]\n", &format!(".remote]\n{passphrase}")))?;
        for secret in [
            "wallet-password",
            "mail-password",
            "sms-secret",
            "telegram-token",
            "bucket-secret",
            "paypal-secret",
            "stripe-secret",
            "monero-wallet-password",
            "monero-daemon-password",
        ] {
            std::fs::write(directory.path().join(secret), format!("1:{secret}\n"))?;
        }
        std::fs::write(directory.path().join("acme-key"), "c2VjcmV0\n")?;
        let key = rcgen::generate_simple_self_signed(["pool.example".to_owned()])?;
        std::fs::write(directory.path().join("authority.pem"), key.cert.pem())?;
        create_key_file(directory.path())?;
        run_cli(&["config".as_ref(), "check".as_ref(), file.as_os_str()]).context(name)?;
    }
    Ok(())
}

#[test]
fn help_and_short_flags_keep_their_meaning() -> Result<()> {
    let help = run_cli(&["help", "cluster", "add"])?;
    ensure!(run_cli(&["cluster", "help", "add"])? == help);
    ensure!(run_cli(&["cluster", "add", "-h"])?.contains(" cluster add [OPTIONS] [CONFIG] <NODE>"));
    ensure!(run_cli(&["-V"])? == run_cli(&["--version"])?);
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("raftpool.toml").display().to_string();
    let address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
    run_cli(&["config", "init", "single", "--pool-address", address, "-o", &file])?;
    run_cli(&["config", "check", &file])?;
    Ok(())
}
