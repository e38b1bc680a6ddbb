//! The command line and the configuration file.

use anyhow::{Result, ensure};
use raftpool_tests::command::tell;

use super::list::{Surface, compare, read};

/// Commands with their flags (`--output=` takes a value, `--output=json` is one) and arguments (`$1`),
/// from the page that is made of the program's help.
fn commands(page: &str) -> Surface {
    let mut commands = Surface::new();
    let (mut command, mut arguments) = (String::new(), 0);
    for line in page.lines() {
        let heading = line
            .trim_start_matches('#')
            .trim()
            .strip_prefix("`raftpool ");
        if let Some(name) = heading.filter(|_| line.starts_with('#')) {
            command = format!("command raftpool {}", name.trim_end_matches('`'));
            arguments = 0;
            commands.entry(command.clone()).or_default();
        }
        let row = line
            .strip_prefix("| `")
            .and_then(|row| row.split_once("` | "));
        let Some((form, about)) = row else {
            continue;
        };
        let word = match form.split_once(' ') {
            Some((flag, _)) if flag.starts_with("--") => format!("{flag}="),
            None if form.starts_with("--") => form.to_owned(),
            _ => {
                arguments += 1;
                format!("${arguments}")
            }
        };
        let words = commands.entry(command.clone()).or_default();
        let choices = about.trim_end_matches(" |").split("; ");
        let choices = choices.filter(|part| part.starts_with('`') && part.ends_with('`'));
        for choice in choices.flat_map(|part| part.split(", ")) {
            let flag = word.trim_end_matches('=');
            words.insert(format!("{flag}={}", choice.trim_matches('`')));
        }
        words.insert(word);
    }
    commands
}

#[test]
fn every_command_and_flag_that_was_released_is_still_there() -> Result<()> {
    compare("command", commands(&read("docs/commands.md")?))
}

/// Every key stands in it, each as the example of its time showed it.
#[test]
fn a_configuration_with_every_key_that_was_released_is_accepted() -> Result<()> {
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("raftpool.toml");
    std::fs::write(&file, read("tests/testdata/released/raftpool.toml")?)?;
    std::fs::write(directory.path().join("wallet-password"), "secret\n")?;
    tell(&["config".as_ref(), "check".as_ref(), file.as_os_str()])?;
    Ok(())
}

#[test]
fn help_and_short_flags_are_understood_as_they_were() -> Result<()> {
    let help = tell(&["help", "cluster", "add"])?;
    ensure!(tell(&["cluster", "help", "add"])? == help);
    ensure!(tell(&["cluster", "add", "-h"])?.contains(" cluster add <CONFIG>"));
    ensure!(tell(&["-V"])? == tell(&["--version"])?);
    let directory = tempfile::tempdir()?;
    let file = directory.path().join("raftpool.toml").display().to_string();
    let address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
    tell(&[
        "config",
        "init",
        "single",
        "--pool-address",
        address,
        "-o",
        &file,
    ])?;
    tell(&["config", "check", &file])?;
    Ok(())
}
