//! Address validation and ownership proofs.

/// Address handling for one coin on one network. Errors are user-facing messages.
pub trait Addresses: Send + Sync + 'static {
    /// Returns the canonical form of an address, which the ledger uses as its key. Fails if `text`
    /// is not an address of this network.
    fn canonical(&self, text: &str) -> Result<String, String>;

    /// Like [`Self::canonical`], for text that a person may have copied from a miner's login. It
    /// rejects a worker name, because an action on the address would affect all of its workers.
    fn canonical_input(&self, text: &str) -> Result<String, String> {
        self.canonical(text).map_err(|error| match text.split_once(['.', '+', '/']) {
            Some((address, _)) if self.canonical(address).is_ok() => {
                "a worker name or an option follows the address; enter the address alone".into()
            }
            _ => error,
        })
    }

    /// Checks that a canonical address may be credited.
    ///
    /// Fails if no wallet can pay the address, or if it has the same keys as `pool_address`. Such
    /// an address can still be read and debited.
    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String>;

    /// Verifies that `text` was signed with the address's key. `signature` is in the format that
    /// the coin's wallet prints.
    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String>;

    /// Checks that a signature is well formed, for coins that report this separately from a
    /// mismatch.
    fn check_signature_format(&self, _signature: &str) -> Result<(), String> {
        Ok(())
    }
}
