//! Removes secrets from a support archive.
//!
//! A configuration is redacted according to the meaning of its keys. An unknown key may be a
//! misspelt password key, so its value is removed. Only the program name of a command line is kept.
//! Removed values may also appear in logs or error messages, so every other file is searched for
//! them.

use std::collections::BTreeSet;
use std::path::Path;

use raftpool_api::ACCOUNT_SECRET_PREFIXES;
use raftpool_ledger::owners::SESSION_PREFIX;
use raftpool_ledger::tokens::TOKEN_PREFIX;
use raftpool_server::config::{EXAMPLE, RawConfig};
use reqwest::Url;
use schemars::schema_for;
use serde_json::Value as Json;
use toml::Value;

/// The placeholder that replaces a secret.
pub(super) const REMOVED: &str = "(removed)";

/// Substrings of a key's name that mark its value as a secret, unless the value is the path of a
/// secret file.
const SECRET_KEY_PARTS: [&str; 5] = ["password", "secret", "token", "passphrase", "key_id"];
/// Keys of command lines, whose arguments may be credentials.
const COMMAND_KEYS: [&str; 1] = ["copy_command"];
/// Keys of the request templates for a gateway, which may contain a credential even though a secret
/// file is supported. Their contents are too generic to search for in other files.
const TEMPLATE_KEYS: [&str; 2] = ["headers", "body"];
/// Shorter strings are not searched for in other files, because they would match everywhere.
const SECRET_BYTES_MIN: usize = 4;

/// Redacts configurations, and remembers the removed values.
pub(super) struct Redactor {
    /// Names of all valid keys and sections.
    known: BTreeSet<String>,
    /// Tables whose keys are chosen by the operator.
    free_form_tables: BTreeSet<String>,
    secrets: BTreeSet<String>,
}

impl Redactor {
    pub(super) fn new() -> Self {
        let mut redactor = Self {
            known: BTreeSet::new(),
            free_form_tables: BTreeSet::new(),
            secrets: BTreeSet::new(),
        };
        redactor.collect_keys(&schema_for!(RawConfig).to_value());
        redactor
    }

    fn collect_keys(&mut self, schema: &Json) {
        let parts: Vec<&Json> = match schema {
            Json::Object(fields) => fields.values().collect(),
            Json::Array(items) => items.iter().collect(),
            _ => return,
        };
        if let Some(Json::Object(properties)) = schema.get("properties") {
            let is_free_form = |schema: &Json| {
                let items = schema.get("additionalProperties");
                items.is_some_and(Json::is_object)
            };
            let free_form = properties.iter().filter(|(_, schema)| is_free_form(schema));
            self.free_form_tables.extend(free_form.map(|(name, _)| name.clone()));
            self.known.extend(properties.keys().cloned());
        }
        parts.into_iter().for_each(|part| self.collect_keys(part));
    }

    /// Returns the configuration without secrets, and without comments, which may contain anything.
    /// `path` is the location of the file.
    ///
    /// Fails if the text is not valid TOML. The error does not quote any of it.
    pub(super) fn configuration(&mut self, path: &Path, text: &str) -> anyhow::Result<String> {
        let parsed: Result<toml::Table, _> = toml::from_str(text);
        let mut table = parsed.map_err(|_| anyhow::anyhow!("the file is not valid TOML"))?;
        for (key, value) in &mut table {
            self.clean(path, key, value);
        }
        Ok(toml::to_string(&table)?)
    }

    /// Formats an environment variable that overrides a key, with secrets removed.
    pub(super) fn variable(&mut self, path: &Path, name: &str, text: &str) -> String {
        let key = name.rsplit("__").next().unwrap_or(name).to_lowercase();
        // Parse it as the configuration does: as a list, a number or plain text.
        let parsed: Option<toml::Table> = toml::from_str(&format!("value = {text}")).ok();
        let parsed = parsed.and_then(|mut table| table.remove("value"));
        let mut value = parsed.unwrap_or_else(|| Value::String(text.to_owned()));
        self.clean(path, &key, &mut value);
        match value {
            Value::String(text) => format!("{name}={text}\n"),
            other => format!("{name}={other}\n"),
        }
    }

    fn clean(&mut self, path: &Path, key: &str, value: &mut Value) {
        if !self.known.contains(key) {
            self.redact(value);
            return;
        }
        match value {
            _ if TEMPLATE_KEYS.contains(&key) => *value = Value::String(REMOVED.to_owned()),
            Value::Table(table) if self.free_form_tables.contains(key) => {
                let values = table.iter_mut().map(|(_, value)| value);
                values.for_each(|value| self.clean(path, key, value));
            }
            Value::Table(table) => {
                let fields = table.iter_mut();
                fields.for_each(|(key, value)| self.clean(path, key, value));
            }
            Value::Array(args) if COMMAND_KEYS.contains(&key) => {
                args.iter_mut().skip(1).for_each(|part| self.redact(part));
            }
            Value::Array(values) => {
                let values = values.iter_mut();
                values.for_each(|value| self.clean(path, key, value));
            }
            Value::String(text) => {
                let is_misplaced = key.ends_with("_file") && !is_path(path, text);
                if is_secret(key) || is_misplaced || COMMAND_KEYS.contains(&key) {
                    self.redact(value);
                } else if let Some(cleaned) = self.without_credentials(text) {
                    *text = cleaned;
                }
            }
            _ => {}
        }
    }

    fn redact(&mut self, value: &mut Value) {
        self.remember_all(value);
        *value = Value::String(REMOVED.to_owned());
    }

    fn remember_all(&mut self, value: &Value) {
        match value {
            Value::Table(table) => table.iter().for_each(|(_, value)| self.remember_all(value)),
            Value::Array(values) => values.iter().for_each(|value| self.remember_all(value)),
            Value::String(text) => self.remember(text),
            // Numbers and booleans would match in every file.
            _ => {}
        }
    }

    /// Registers a secret for scrubbing from the other files, along with the parts of it that a
    /// program might print separately. Strings that occur in the example configuration are skipped:
    /// they are not secret, and would match everywhere.
    pub(super) fn remember(&mut self, text: &str) {
        let parts = text.split([':', '=', '@', '/', ' ', ',', '&']);
        let parts = std::iter::once(text).chain(parts).map(str::trim);
        let is_distinctive =
            |part: &&str| part.len() >= SECRET_BYTES_MIN && !EXAMPLE.contains(part);
        self.secrets.extend(parts.filter(is_distinctive).map(str::to_owned));
    }

    /// Registers each line of a secret file for scrubbing. For a line of the form `NUMBER:SECRET`,
    /// which is a key or a bot token, only the secret is registered, because alarms refer to the
    /// number.
    pub(super) fn remember_file(&mut self, text: &str) {
        let secrets = text.lines().map(|line| match line.split_once(':') {
            Some((number, secret)) if number.parse::<u64>().is_ok() => secret.trim(),
            _ => line.trim(),
        });
        let secrets = secrets.filter(|secret| secret.len() >= SECRET_BYTES_MIN);
        self.secrets.extend(secrets.map(str::to_owned));
    }

    /// Removes the registered secrets, and all tokens and session secrets, from a file.
    pub(super) fn scrub(&self, content: &[u8]) -> Vec<u8> {
        // Longest first, because a secret may contain a shorter one.
        let mut secrets: Vec<&String> = self.secrets.iter().collect();
        secrets.sort_by_key(|text| std::cmp::Reverse(text.len()));
        let mut content = content.to_vec();
        for text in secrets {
            content = replace(&content, text.as_bytes(), |_| 0);
        }
        let rest_of_token = |rest: &[u8]| {
            let is_part = |byte: &&u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
            rest.iter().take_while(is_part).count()
        };
        for prefix in [TOKEN_PREFIX, SESSION_PREFIX].iter().chain(&ACCOUNT_SECRET_PREFIXES) {
            content = replace(&content, prefix.as_bytes(), rest_of_token);
        }
        content
    }

    /// Removes the username, password and query from a URL. Returns `None` if there is nothing to
    /// remove.
    fn without_credentials(&mut self, text: &str) -> Option<String> {
        let is_url = text.contains("://");
        let has_user = text.split_once('@').is_some_and(|(user, _)| user.contains(':'));
        if !is_url && !has_user {
            return None;
        }
        let Some(mut url) = Url::parse(text).ok().filter(|_| is_url) else {
            // Another parser might still accept it as a URL with credentials.
            self.remember(text);
            return Some(REMOVED.to_owned());
        };
        let (password, query) = (url.password(), url.query());
        if url.username().is_empty() && password.is_none() && query.is_none() {
            return None;
        }
        let secrets = [password, query].map(|secret| secret.unwrap_or_default().to_owned());
        secrets.iter().for_each(|secret| self.remember(secret));
        let are_removed = url.set_username("").and_then(|()| url.set_password(None));
        if are_removed.is_err() {
            return Some(REMOVED.to_owned());
        }
        url.set_query(None);
        Some(url.into())
    }
}

fn is_secret(key: &str) -> bool {
    let is_path = key.ends_with("_file");
    !is_path && SECRET_KEY_PARTS.iter().any(|part| key.contains(part))
}

/// Returns whether a value that should be a file path is one. Users sometimes put the secret itself
/// there.
fn is_path(configuration: &Path, text: &str) -> bool {
    let directory = configuration.parent().unwrap_or(Path::new(""));
    text.starts_with('/') || EXAMPLE.contains(text) || directory.join(text).exists()
}

/// Replaces each occurrence of `needle`, and the following `extra_len(rest)` bytes, with
/// [`REMOVED`].
fn replace(content: &[u8], needle: &[u8], extra_len: impl Fn(&[u8]) -> usize) -> Vec<u8> {
    let mut replaced = Vec::with_capacity(content.len());
    let mut rest = content;
    while let Some(first) = rest.first() {
        match rest.strip_prefix(needle) {
            Some(tail) => {
                replaced.extend_from_slice(REMOVED.as_bytes());
                rest = &tail[extra_len(tail)..];
            }
            None => {
                replaced.push(*first);
                rest = &rest[1..];
            }
        }
    }
    replaced
}

#[cfg(test)]
mod tests {
    use super::*;

    fn configuration(text: &str) -> anyhow::Result<String> {
        Redactor::new().configuration(Path::new("raftpool.toml"), text)
    }

    #[test]
    fn bucket_credentials_are_redacted() {
        let text = "[backup.remote]\nbucket = \"pool\"\nkey_id = \"AKIA123\"\n\
                    secret_key_file = \"hunter2\"\n";
        let cleaned = configuration(text).unwrap();
        assert!(cleaned.contains("bucket = \"pool\""), "{cleaned}");
        assert!(!cleaned.contains("AKIA123") && !cleaned.contains("hunter2"));
    }

    #[test]
    fn all_credentials_are_removed_from_configuration() {
        let text = r#"
# the password is hunter1
[wallet]
url = "http://pool:hunter2@127.0.0.1:8081/json_rpc?key=hunter3"
username = "pool"
password_file = "secrets/wallet-password"
pasword = "hunter9"
[daemon]
urls = ["http://127.0.0.1:8080", "https://u:hunter4@daemon.example/rpc", "http://[hunter5"]
[later]
api_token = "hunter6"
webhooks = [{ url = "https://chat.example/send?secret=hunter7", password = "hunter8" }]
[backup]
directory = "/var/backups/raftpool"
copy_command = ["curl", "--user", "backup:hunter10", "--upload-file", "{path}", "ftp://b/"]
[dns.nodes]
1 = ["192.0.2.1"]
[notifications.mail]
password = "hunter11"
[notifications.telegram]
token_file = "123:hunter12"
[notifications.sms.gateway]
url = "https://sms.example/send?key=hunter13&to={to}"
headers = { Authorization = "Bearer hunter14" }
body = "key=hunter15&text={text}"
"#;
        let text = text.replace("secrets/wallet-password", "/etc/raftpool/secrets/wallet-password");
        let cleaned = configuration(&text).expect("TOML");
        assert!(!cleaned.contains("hunter"), "{cleaned}");
        let kept = [
            "password_file = \"/etc/raftpool/secrets/wallet-password\"",
            "username = \"pool\"",
            "127.0.0.1:8081/json_rpc",
            "http://127.0.0.1:8080",
            "https://daemon.example/rpc",
            "copy_command = [\"curl\", ",
            "192.0.2.1",
        ];
        for part in kept {
            assert!(cleaned.contains(part), "`{part}` is not in {cleaned}");
        }
    }

    #[test]
    fn coin_sections_are_redacted_like_top_level() {
        let text = "[coins.xelis.wallet]\nurl = \"http://u:hunter1@127.0.0.1:1\"\n\
                    pasword = \"hunter2\"\n[coins.xelis.options]\nkey2 = \"hunter3\"\n\
                    [coins.unknown.wallet]\nusername = \"hunter4\"\n";
        let cleaned = configuration(text).expect("TOML");
        assert!(!cleaned.contains("hunter"), "{cleaned}");
        assert!(cleaned.contains("http://127.0.0.1:1"), "{cleaned}");
    }

    #[test]
    fn password_in_place_of_file_path_is_redacted() {
        let cleaned = configuration("[wallet]\npassword_file = \"hunter2\"").expect("TOML");
        assert!(!cleaned.contains("hunter"), "{cleaned}");
        // Every key of the example is known, and none of its values is a secret.
        let uncommented = EXAMPLE.replace("\n#", "\n");
        let lines = uncommented.lines().filter(|line| {
            line.starts_with('[')
                || line.split_once(" = ").is_some_and(|(key, _)| !key.contains(' '))
        });
        let whole = lines.collect::<Vec<_>>().join("\n");
        let shown = configuration(&whole).unwrap_or_else(|_| panic!("no TOML: {whole}"));
        assert_eq!(shown.matches(REMOVED).count(), 7, "arguments, templates and key IDs: {shown}");
    }

    #[test]
    fn account_keys_credentials_and_tokens_are_scrubbed_from_log() {
        let mut redactor = Redactor::new();
        redactor.remember_file("# keys\n40711:00ff00ff\n");
        redactor.remember_file("hunter:2\r\n");
        let scrubbed = redactor.scrub(b"key 40711 00ff00ff hunter:2 rpa_x-1 rpl_y");
        let expected = format!("key 40711 {}", [REMOVED; 4].join(" "));
        assert_eq!(String::from_utf8_lossy(&scrubbed), expected);
    }

    #[test]
    fn invalid_toml_is_not_quoted_in_error() {
        let error = configuration("password = hunter1").expect_err("no TOML");
        assert!(!error.to_string().contains("hunter"), "{error}");
    }

    #[test]
    fn variables_are_redacted_like_the_keys_they_override() {
        let mut redactor = Redactor::new();
        let path = Path::new("raftpool.toml");
        for (name, text, shown) in [
            ("WALLET__URL", "\"http://a:hunter@host/\"", "http://host/"),
            ("X__API_TOKEN", "hunter", REMOVED),
            ("NODE__ID", "2", "2"),
            ("LOG__FILTER", "info", "info"),
            (
                "BACKUP__COPY_COMMAND",
                r#"["curl", "--user", "b:hunter2"]"#,
                r#"["curl", "(removed)", "(removed)"]"#,
            ),
            ("BACKUP__COPY_COMMAND", "curl --user b:hunter2", REMOVED),
        ] {
            let name = format!("RAFTPOOL__{name}");
            let found = redactor.variable(path, &name, text);
            assert_eq!(found, format!("{name}={shown}\n"));
        }
    }

    #[test]
    fn redacted_values_are_scrubbed_from_other_files() {
        let mut redactor = Redactor::new();
        let text =
            r#"backup = { copy_command = ["curl", "--user", "raftpool:hunter2", "{path}"] }"#;
        redactor.configuration(Path::new("raftpool.toml"), text).expect("TOML");
        redactor.remember("correct horse");
        let log =
            b"\xffcurl: no access for raftpool with hunter2; correct horse; rpt_a-B_1, rps_2-3.";
        let scrubbed = redactor.scrub(log);
        let expected =
            b"\xffcurl: no access for raftpool with (removed); (removed); (removed), (removed).";
        assert_eq!(String::from_utf8_lossy(&scrubbed), String::from_utf8_lossy(expected));
    }
}
