//! Recognizes configurations whose pool address nobody has chosen.

use super::CoinConfig;

/// The pool address in the examples of releases up to 0.7.0, which receives XELIS's developer fee.
/// A file that has it still loads, so that an upgrade never stops a node.
const RELEASED_ADDRESS: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";

/// Describes the problem if `address` comes from an example.
pub fn example_address_problem(address: &str) -> Option<String> {
    (address == RELEASED_ADDRESS).then(|| {
        format!(
            "{address} comes from an example, so block rewards go to the XELIS developers and the \
             pool cannot pay its miners"
        )
    })
}

/// Returns whether a configuration's pool address is still that of an installed example.
pub fn has_example_address(text: &str) -> bool {
    let table = text.parse::<toml::Table>().unwrap_or_default();
    let address = table.get("pool").and_then(|pool| pool.get("address")?.as_str());
    matches!(address, Some("" | RELEASED_ADDRESS))
}

impl CoinConfig {
    pub(super) fn example_address_warning(&self) -> Option<String> {
        let problem = example_address_problem(&self.sections.pool.address)?;
        Some(format!(
            "{}: {problem}; run `raftpool doctor` for the remedy",
            self.key("pool.address")
        ))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::EXAMPLE;

    #[test]
    fn only_the_default_coins_address_identifies_an_example() {
        assert!(has_example_address(EXAMPLE));
        assert!(has_example_address(&format!("[pool]\naddress = '{RELEASED_ADDRESS}'")));
        assert!(!has_example_address("[pool]\naddress = 'own'\n[coins.monero.pool]\naddress = ''"));
        assert!(!has_example_address("not TOML"));
    }
}
