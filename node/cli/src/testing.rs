//! Fixtures for the tests of several commands.

use raftpool_server::config::EXAMPLE;

const POOL: &str = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
pub(crate) const MINER: &str = "xel:2samc3f3ghrzsts6ql2gn3uxgher9w92rcmcmtlywtnjngjtudvsqaawa6l";

/// Returns the example configuration with a pool address.
pub(crate) fn config_text() -> String {
    EXAMPLE.replacen("address = \"\"", &format!("address = \"{POOL}\""), 1)
}
