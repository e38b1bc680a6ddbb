//! Makes CONFIG optional for every command whose first positional argument is named `config`.
//!
//! The commands declare it as required, and the default is inserted before clap parses the line.
//! In doubt, the first argument is CONFIG: a mistyped path must fail, not reach the installed pool.

use std::ffi::{OsStr, OsString};
use std::io::IsTerminal;
use std::path::{Path, PathBuf};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, Command, CommandFactory, Parser, ValueHint};
use raftpool_api::input::trimmed;
use raftpool_ledger::bans::IpNetwork;
use raftpool_server::config::renaming_advice;
use raftpool_server::host::service::CONFIG_FILE;
use raftpool_server::terminal::output;

use super::pool::is_setting;
use super::{Cli, coin_argument};

const VARIABLE: &str = "RAFTPOOL_CONFIG";

/// Length of a hash in hexadecimal. Monero's addresses are longer.
const HASH_CHARS: usize = 64;
/// Length of the log index with which a backup's name begins.
const BACKUP_INDEX_CHARS: usize = 20;

/// Returns the file that the environment names, or else that of an installed host. It need not
/// exist, because `cluster join` creates it.
pub(super) fn default_file() -> Option<PathBuf> {
    let named = std::env::var_os(VARIABLE).filter(|file| !file.is_empty());
    let installed = Path::new(CONFIG_FILE);
    let is_installed = installed.parent().is_some_and(Path::is_dir);
    named.map(PathBuf::from).or(is_installed.then(|| installed.to_owned()))
}

/// Parses a command line, with `default` in place of an omitted CONFIG.
pub(super) fn parse(args: &[OsString], default: Option<&Path>) -> Result<Cli, clap::Error> {
    let root = Cli::command();
    let line = Line::read(&root, args);
    let omitted_at = line.omitted_at();
    let mut complete = args.to_vec();
    if let Some(index) = omitted_at {
        complete.insert(index, default.unwrap_or(Path::new(CONFIG_FILE)).into());
    }
    let cli = Cli::try_parse_from(complete).map_err(|error| line.describe(error, args))?;
    if omitted_at.is_some() && default.is_none() {
        let message = format!(
            "this host has no {CONFIG_FILE}: pass the node's configuration file as CONFIG, or set \
             {VARIABLE}"
        );
        return Err(line.documented().error(ErrorKind::MissingRequiredArgument, message));
    }
    // Ignoring the option would suggest that a restore, for example, leaves the other coins alone.
    if cli.coin.is_some() && !coin_argument::applies_to(&line.names) {
        let message = "--coin does not apply to this command; see `raftpool help coins`";
        return Err(line.documented().error(ErrorKind::ArgumentConflict, message));
    }
    Ok(cli)
}

/// Returns the commands as the help, the man pages and the completions show them. This tree must
/// not parse arguments.
pub(super) fn documented() -> Command {
    with_optional_config(coin_argument::documented(Cli::command()))
}

/// Tells an operator who passed another file that the suggested commands need it too. Scripts are
/// told only if those commands would reach another node.
pub(super) fn note_other_file(args: &[OsString], default: Option<&Path>) {
    if (default.is_some() || std::io::stderr().is_terminal())
        && let Some(note) = other_file_note(args, default, &output::suggested_commands())
    {
        eprintln!("{note}");
    }
}

fn other_file_note(
    args: &[OsString],
    default: Option<&Path>,
    suggested: &[String],
) -> Option<String> {
    let root = Cli::command();
    let file = Path::new(Line::read(&root, args).passed_file()?);
    let resolved = |file: &Path| file.canonicalize().unwrap_or_else(|_| file.to_owned());
    if default.is_some_and(|default| resolved(default) == resolved(file)) {
        return None;
    }
    let example = suggested.iter().find_map(|command| {
        let mut words = Vec::from_iter(command.split_whitespace().map(OsString::from));
        let index = Line::read(&root, &words).omitted_at()?;
        words.insert(index, file.into());
        Some(words.join(OsStr::new(" ")))
    })?;
    Some(format!(
        "note: pass this node's file to the suggested commands, as in `{}`, or set {VARIABLE}",
        example.display()
    ))
}

fn with_optional_config(command: Command) -> Command {
    let has_config = takes_config(&command);
    let command = command.mut_args(|arg| {
        let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
        let help = format!("{help}; defaults to ${VARIABLE}, or to {CONFIG_FILE}");
        if has_config && arg.get_id() == "config" {
            arg.required(false).help(help)
        } else if is_config_option(&arg) {
            arg.num_args(0..=1).help(help)
        } else {
            arg
        }
    });
    command.allow_missing_positional(has_config).mut_subcommands(with_optional_config)
}

fn takes_config(command: &Command) -> bool {
    command.get_positionals().next().is_some_and(|first| first.get_id() == "config")
}

fn is_config_option(arg: &Arg) -> bool {
    !arg.is_positional() && arg.get_value_names().is_some_and(|names| names == ["CONFIG"])
}

/// A command line, split as clap will split it.
struct Line<'a> {
    command: &'a Command,
    /// The names that lead to the command.
    names: Vec<&'a str>,
    /// The index after the command's name.
    start: usize,
    /// The positional arguments.
    operands: Vec<&'a OsStr>,
    /// The index after an option that takes CONFIG and has no value.
    empty_option_end: Option<usize>,
}

impl<'a> Line<'a> {
    fn read(root: &'a Command, args: &'a [OsString]) -> Self {
        let (names, operands) = (Vec::new(), Vec::new());
        let mut line = Self { command: root, names, start: 1, operands, empty_option_end: None };
        let is_flag = |arg: &OsStr| arg.len() > 1 && arg.as_encoded_bytes().starts_with(b"-");
        let mut rest = args.iter().map(OsString::as_os_str).enumerate().skip(1).peekable();
        while let Some((index, arg)) = rest.next() {
            if arg == "--" {
                line.operands.extend(rest.by_ref().map(|(_, arg)| arg));
            } else if is_flag(arg) {
                let mut options = line.command.get_arguments().chain(root.get_arguments());
                if let Some(option) = options.find(|option| expects_value(option, arg))
                    && rest.next_if(|(_, value)| !is_flag(value)).is_none()
                    && is_config_option(option)
                {
                    line.empty_option_end = Some(index + 1);
                }
            } else if let Some(command) = line.command.find_subcommand(arg) {
                line.names.push(command.get_name());
                (line.command, line.start) = (command, index + 1);
            } else {
                line.operands.push(arg);
            }
        }
        line
    }

    /// Returns the index at which CONFIG is missing.
    fn omitted_at(&self) -> Option<usize> {
        let is_omitted = takes_config(self.command) && self.passed_file().is_none();
        if is_omitted { Some(self.start) } else { self.empty_option_end }
    }

    /// Returns the first operand, unless it is certainly the argument after CONFIG.
    fn passed_file(&self) -> Option<&'a OsStr> {
        let first = *self.operands.first().filter(|_| takes_config(self.command))?;
        let (path, text) = (Path::new(first), first.to_string_lossy());
        let others = Vec::from_iter(self.command.get_positionals().skip(1));
        let count = self.operands.len();
        let is_unlimited = others.iter().any(|arg| matches!(arg.get_action(), ArgAction::Append));
        let Some(next) = others.first().filter(|_| is_unlimited || count <= others.len()) else {
            return Some(first);
        };
        let is_needed = count <= others.iter().filter(|arg| arg.is_required_set()).count();
        let is_next = if path.extension().is_some_and(|it| it.eq_ignore_ascii_case("toml")) {
            false
        } else if next.get_value_hint() == ValueHint::AnyPath
            && (is_needed || path.join(raftpool_store::BACKUP_MANIFEST).is_file())
        {
            true
        } else if path.is_file() {
            false
        } else if is_needed && !text.contains('/') {
            true
        } else if let ("key", Some(second)) = (next.get_id().as_str(), self.operands.get(1)) {
            let second = second.to_string_lossy();
            (is_setting(&text) && !is_setting(&second)) || second.starts_with(char::is_numeric)
        } else {
            is_identifier(trimmed(&text))
        };
        (!is_next).then_some(first)
    }

    fn documented(&self) -> Command {
        let mut root = documented();
        root.build();
        let found = self.names.iter().try_fold(&root, |it, name| it.find_subcommand(name));
        found.unwrap_or(&root).clone()
    }

    /// Shows CONFIG as optional in the help and in the usage of an error, and names the replacement
    /// of a removed command or flag.
    fn describe(&self, mut error: clap::Error, args: &[OsString]) -> clap::Error {
        let flags = args.iter().take_while(|arg| *arg != "--");
        if let Some(flag) =
            flags.filter_map(|it| it.to_str()).find(|it| ["-h", "--help"].contains(it))
            && (error.kind() == ErrorKind::DisplayHelp || takes_config(self.command))
        {
            let request = [&["raftpool"], self.names.as_slice(), &[flag]].concat();
            return documented().try_get_matches_from(request).err().unwrap_or(error);
        }
        let is_valid = |name: &str| match name.strip_prefix("--") {
            Some(long) => self.command.get_arguments().any(|arg| arg.get_long() == Some(long)),
            None => self.command.find_subcommand(name).is_some(),
        };
        let unknown =
            error.get(ContextKind::InvalidSubcommand).or(error.get(ContextKind::InvalidArg));
        if let Some(advice) = unknown.and_then(|name| renaming_advice(&name.to_string(), is_valid))
        {
            error.remove(ContextKind::SuggestedSubcommand);
            error.remove(ContextKind::SuggestedArg);
            error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![advice.into()]));
        }
        if takes_config(self.command) && error.get(ContextKind::Usage).is_some() {
            let usage = self.documented().render_usage();
            error.insert(ContextKind::Usage, ContextValue::StyledStr(usage));
        }
        error
    }
}

/// Returns whether `flag` names this option, and its value is the next argument.
fn expects_value(option: &Arg, flag: &OsStr) -> bool {
    let long = option.get_long().map(|long| format!("--{long}"));
    let short = option.get_short().map(|short| format!("-{short}"));
    let mut spellings = long.into_iter().chain(short);
    option.get_action().takes_values() && spellings.any(|spelling| flag == spelling.as_str())
}

/// Returns whether `text` is an ID, a hash, an address, a network or a backup.
fn is_identifier(text: &str) -> bool {
    let is_word = |text: &str| !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric());
    let name = text.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let backup_index = name.strip_prefix("backup-").and_then(|rest| rest.get(..BACKUP_INDEX_CHARS));
    text.parse::<u64>().is_ok()
        || (is_word(text) && text.len() >= HASH_CHARS)
        || text.split_once(':').is_some_and(|(prefix, rest)| is_word(prefix) && is_word(rest))
        || text.parse::<IpNetwork>().is_ok()
        || backup_index.is_some_and(|index| index.parse::<u64>().is_ok())
}

/// Parses a command line as an installed host would.
#[cfg(test)]
pub(super) fn parse_installed<T: Into<OsString>>(
    args: impl IntoIterator<Item = T>,
) -> Result<Cli, clap::Error> {
    parse(&Vec::from_iter(args.into_iter().map(Into::into)), Some(Path::new(CONFIG_FILE)))
}

#[cfg(test)]
mod tests;
