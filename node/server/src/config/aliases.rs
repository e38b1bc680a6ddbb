//! Former names of keys and sections. They are replaced with the current names while the file and the
//! environment are read, so the rest of the node sees only current names.

use serde_json::{Map, Value, json};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// Each entry has the section (by its current name; empty at the top level), the alias and the
/// current name.
pub(super) const ALIASES: [(&str, &str, &str); 11] = [
    ("", "notices", "notifications"),
    ("notifications", "refused_networks", "denied_networks"),
    ("notifications", "trust", "ca_file"),
    ("cluster", "authority", "ca_directory"),
    ("api", "listen_also", "additional_listen"),
    ("api.tls.acme", "proof", "challenge"),
    ("api.tls.acme", "trust", "ca_file"),
    ("stratum.bans", "bad_percent", "invalid_percent"),
    ("stratum.bans", "garbage_per_ip", "malformed_per_ip"),
    ("payout", "sighting_gap_ms", "observation_interval_ms"),
    ("dns", "answers_per_second_max", "responses_per_second_max"),
];

/// A table that sets one key under both of its names.
pub(super) struct Conflict {
    /// Byte offset of the alias.
    pub(super) offset: usize,
    pub(super) message: String,
}

/// Returns the dotted path of a key or subsection.
pub(super) fn dotted(section: &str, name: &str) -> String {
    match section {
        "" => name.to_owned(),
        _ => format!("{section}.{name}"),
    }
}

/// Returns the aliases in one section, each with its current name. `[coins.NAME.SECTION]` has the
/// same aliases as `[SECTION]`.
fn aliases_in(section: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let coin_section = section.strip_prefix("coins.");
    let coin_section = coin_section.and_then(|rest| rest.split_once('.'));
    let section = coin_section.map_or(section, |(_, section)| section);
    let aliases = ALIASES.into_iter().filter(move |(parent, ..)| *parent == section);
    aliases.map(|(_, alias, current)| (alias, current))
}

/// Returns the alias of a key or subsection, if it has one.
pub(super) fn alias_of(section: &str, name: &str) -> Option<&'static str> {
    aliases_in(section).find_map(|(alias, current)| (current == name).then_some(alias))
}

/// Replaces the aliases in a path of sections and a key.
pub(super) fn current_path<'a>(path: impl IntoIterator<Item = &'a str>) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for name in path {
        let found = aliases_in(&names.join(".")).find(|(alias, _)| *alias == name);
        names.push(found.map_or(name, |(_, current)| current).to_owned());
    }
    names
}

/// Replaces the aliases in `table`, whose path is `section`, and in its subsections. Keys keep
/// their spans, so later errors still point at the right line.
pub(super) fn rename(table: &mut DeTable<'_>, section: &str) -> Result<(), Conflict> {
    for (alias, current) in aliases_in(section) {
        let Some((key, value)) = table.remove_entry(alias) else {
            continue;
        };
        if table.contains_key(current) {
            let (alias, current) = (dotted(section, alias), dotted(section, current));
            return Err(Conflict {
                offset: key.span().start,
                message: format!(
                    "`{alias}` is an alias of `{current}`, and both are set; use only `{current}`"
                ),
            });
        }
        table.insert(Spanned::new(key.span(), current.into()), value);
    }
    for (key, value) in table.iter_mut() {
        if let DeValue::Table(inner) = value.get_mut() {
            rename(inner, &dotted(section, key.get_ref()))?;
        }
    }
    Ok(())
}

/// Returns the aliases as a fragment of the configuration schema. A support dump takes the valid
/// key names from that schema, and removes the value of any other key as a possible secret.
pub(super) fn schema() -> Value {
    let aliases = ALIASES.map(|(_, alias, _)| (alias.to_owned(), json!({ "deprecated": true })));
    json!({ "properties": Map::from_iter(aliases) })
}
