//! Addresses and proofs of their ownership.

/// The addresses of one coin on one network. Errors are messages for the person who entered the text.
pub trait Addresses: Send + Sync + 'static {
    /// The one spelling under which the ledger knows an address.
    ///
    /// # Errors
    /// When the text is not an address of this network.
    fn canonical(&self, text: &str) -> Result<String, String>;

    /// Checks that a canonical address may be credited. One that fails can still be read and debited.
    ///
    /// # Errors
    /// When no wallet can pay it, or it has the keys of `pool_address`.
    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String>;

    /// Checks that the key of an address has signed a text. `signature` is what the coin's wallet prints.
    ///
    /// # Errors
    /// When the signature is malformed or does not match.
    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String>;

    /// Checks that a text has the form of a signature, if the coin reports that apart from a mismatch.
    ///
    /// # Errors
    /// When it has not.
    fn check_signature_form(&self, _signature: &str) -> Result<(), String> {
        Ok(())
    }
}
