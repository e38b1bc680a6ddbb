//! Randomness and address validation for tokens.

use std::sync::Arc;

use raftpool_api::TokenIssuer;
use raftpool_api::input::trimmed;

use super::coin::NodeCoin;

/// Provides OS-seeded randomness, and parses the addresses of one coin.
pub(super) struct Issuer(pub(super) Arc<NodeCoin>);

impl TokenIssuer for Issuer {
    fn random(&self) -> [u8; 32] {
        rand::random()
    }

    fn canonical_address(&self, text: &str) -> Result<String, String> {
        self.0.addresses()?.canonical_input(trimmed(text))
    }

    fn pool_address(&self, network: &str, text: &str) -> Result<(String, String), String> {
        let network = self.0.kind.network(network)?;
        let address = self.0.kind.pool_address(&network, trimmed(text))?;
        Ok((network, address))
    }

    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String> {
        self.0.addresses()?.check_payee(address, pool_address)
    }

    fn check_signature_format(&self, signature: &str) -> Result<(), String> {
        self.0.addresses()?.check_signature_format(signature)
    }

    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String> {
        let addresses = self.0.addresses()?;
        addresses.check_signature(address, text, signature)
    }
}
