//! Finds a node's admin socket in a file that may have errors, so that a typo never keeps an
//! operator from a running node.

use std::path::{Path, PathBuf};

use raftpool_base::text::decode_lossy;
use raftpool_config::forms;
use toml::de::{DeTable, DeValue};
use toml::{Table, Value};

use super::environment::{self, Override};
use super::{ADMIN_SOCKET, Config, ConfigError, PoolSection, coin_defaults, paths};
use crate::coins::{self, CoinKind};

const KEY: &str = "node.data_directory";
const NAME: &str = "data_directory";

/// What a command needs to reach a node.
#[derive(Debug)]
pub struct NodeContact {
    pub socket: PathBuf,
    /// The default coin, until the node has listed its coins.
    pub kind: &'static dyn CoinKind,
}

impl NodeContact {
    /// Reads only the data directory and the default coin.
    ///
    /// # Errors
    /// Fails like [`Config::load`] if the data directory is in any doubt, because a guess could
    /// reach another node.
    pub fn read(file: &Path, variables: Vec<(String, String)>) -> Result<Self, ConfigError> {
        match Self::find(file, &environment::overrides(variables.clone())) {
            Some(contact) => Ok(contact),
            None => Ok(Config::load_without_secrets(file, variables)?.contact()),
        }
    }

    fn find(file: &Path, overrides: &[Override]) -> Option<Self> {
        let text = decode_lossy(&std::fs::read(file).ok()?);
        if overrides.iter().any(may_mean_data_directory) {
            return None;
        }
        let variable = |key| overrides.iter().rfind(|entry| entry.sets_key(key)).map(text_of);
        let directory = variable(KEY).or_else(|| data_directory(&text))?;
        if directory.contains(char::REPLACEMENT_CHARACTER) {
            return None;
        }
        let socket = paths::resolved(file, KEY, Path::new(&directory)).ok()?.join(ADMIN_SOCKET);
        let coin = variable("pool.coin").unwrap_or_else(|| {
            coin_defaults::default_coin(DeTable::parse_recoverable(&text).0.get_ref()).1
        });
        let kinds = coins::of_pool(&forms::name(&coin))
            .or_else(|| coins::of_pool(&PoolSection::default_coin()))?;
        Some(Self { socket, kind: kinds[0] })
    }
}

impl Config {
    /// Returns what a command needs to reach this node.
    pub fn contact(&self) -> NodeContact {
        NodeContact { socket: self.admin_socket(), kind: self.raw.default_kind() }
    }
}

/// A parser guesses where it recovers from an error. In a damaged file, the value therefore counts
/// only if a single line names the key, and that line is valid by itself.
fn data_directory(text: &str) -> Option<String> {
    let value_in = |text: &str| {
        let table: Table = text.parse().ok()?;
        let value = table.get("node").and_then(|node| node.get(NAME)).or_else(|| table.get(NAME));
        value.and_then(Value::as_str).map(str::to_owned)
    };
    value_in(text).or_else(|| {
        let code = text.lines().filter(|line| !line.trim_start().starts_with('#'));
        match Vec::from_iter(code.filter(|line| line.contains(NAME))).as_slice() {
            [line] => value_in(line),
            _ => None,
        }
    })
}

/// Returns whether a variable is a misspelt attempt to select another node than the file's.
fn may_mean_data_directory(entry: &Override) -> bool {
    let name = entry.variable.to_lowercase();
    let is_near = strsim::levenshtein(&name, "raftpool__node__data_directory") <= 3;
    !entry.sets_key(KEY) && (is_near || name.contains("_data") || entry.value.contains(NAME))
}

fn text_of(entry: &Override) -> String {
    match entry.typed_value() {
        DeValue::String(text) => text.into_owned(),
        _ => entry.value.clone(),
    }
}
