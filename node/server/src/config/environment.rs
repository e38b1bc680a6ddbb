//! Overrides from the environment: `RAFTPOOL__SECTION__KEY=value`, with a further `__` for each level.

use toml::de::DeValue;

use super::ConfigError;
use super::document::ParseError;

const PREFIX: &str = "RAFTPOOL__";

/// Returns the environment variables that override the configuration. Fails if the value of one is
/// not UTF-8. All other variables are ignored, and need not be UTF-8.
pub fn environment() -> Result<Vec<(String, String)>, ConfigError> {
    let variables = std::env::vars_os().filter_map(|(name, value)| {
        let name = name.into_string().ok()?;
        name.starts_with(PREFIX).then_some((name, value))
    });
    variables
        .map(|(variable, value)| match value.into_string() {
            Ok(value) => Ok((variable, value)),
            Err(_) => Err(ConfigError::Environment {
                variable,
                message: "the value is not valid UTF-8".to_owned(),
            }),
        })
        .collect()
}

/// An environment variable that overrides a key.
pub(super) struct Override {
    pub(super) variable: String,
    /// The section names followed by the key.
    names: Vec<String>,
    pub(super) value: String,
}

/// Extracts the overrides from `environment`, sorted by path, so that a whole section precedes the
/// keys in it.
pub(super) fn overrides(environment: impl IntoIterator<Item = (String, String)>) -> Vec<Override> {
    let mut overrides: Vec<Override> = environment
        .into_iter()
        .filter_map(|(variable, value)| {
            let path = variable.strip_prefix(PREFIX)?.to_lowercase();
            Some(Override { names: path.split("__").map(str::to_owned).collect(), variable, value })
        })
        .collect();
    overrides.sort_by(|a, b| (&a.names, &a.variable).cmp(&(&b.names, &b.variable)));
    overrides
}

impl Override {
    /// Returns the sections, outermost first, and the key.
    pub(super) fn path(&self) -> Result<(&[String], &str), ParseError> {
        match self.names.split_last() {
            Some((key, sections)) if !sections.is_empty() && !key.is_empty() => Ok((sections, key)),
            _ => Err(self.error(format!("invalid name: expected {PREFIX}SECTION__KEY"))),
        }
    }

    /// Returns whether this variable overrides `key`, which is a full dotted path.
    pub(super) fn sets_key(&self, key: &str) -> bool {
        key.split('.').eq(&self.names)
    }

    /// Parses the value as TOML (number, boolean or list), falling back to a plain string.
    pub(super) fn typed_value(&self) -> DeValue<'_> {
        let text = self.value.trim();
        if let Ok(value) = DeValue::parse(text) {
            return value.into_inner();
        }
        match text.to_lowercase().as_str() {
            "true" => DeValue::Boolean(true),
            "false" => DeValue::Boolean(false),
            _ => DeValue::String(self.value.as_str().into()),
        }
    }

    /// Creates an error attributed to this variable.
    pub(super) fn error(&self, message: String) -> ParseError {
        ParseError::InVariable { variable: self.variable.clone(), message }
    }
}
