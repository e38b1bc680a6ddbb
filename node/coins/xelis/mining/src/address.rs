//! XELIS addresses, and the signatures that prove their ownership.

use raftpool_coin_traits::Addresses;
use raftpool_ledger::text::is_hidden;
use raftpool_xelis_chain::signature::{SIGNATURE_BYTES, verify_text};
use raftpool_xelis_chain::{Address, Network};

/// Validates the addresses of one XELIS network.
#[derive(Debug, Clone, Copy)]
pub struct XelisAddresses {
    network: Network,
}

impl XelisAddresses {
    pub fn new(network: Network) -> Self {
        Self { network }
    }
}

impl Addresses for XelisAddresses {
    fn canonical(&self, text: &str) -> Result<String, String> {
        let text = text.trim_matches(|c: char| c.is_whitespace() || is_hidden(c));
        Ok(parse_payee(text, self.network)?.as_str().to_owned())
    }

    fn check_payee(&self, address: &str, pool_address: &str) -> Result<(), String> {
        let address = parse_payee(address, self.network)?;
        address.check_payable().map_err(|error| error.to_string())?;
        let is_own = parse_payee(pool_address, self.network)
            .is_ok_and(|pool| pool.public_key() == address.public_key());
        match (is_own, address.is_integrated()) {
            (false, _) => Ok(()),
            (true, false) => Err("the pool cannot pay its own wallet".into()),
            (true, true) => {
                Err("the pool cannot pay an integrated address of its own wallet".into())
            }
        }
    }

    fn check_signature_format(&self, signature: &str) -> Result<(), String> {
        parse_signature(signature).map(drop)
    }

    fn check_signature(&self, address: &str, text: &str, signature: &str) -> Result<(), String> {
        let bytes = parse_signature(signature)?;
        let address = parse_payee(address, self.network)?;
        verify_text(&address, text, &bytes).map_err(|error| error.to_string())
    }
}

fn parse_signature(text: &str) -> Result<[u8; SIGNATURE_BYTES], String> {
    let mut bytes = [0; SIGNATURE_BYTES];
    hex::decode_to_slice(text.trim(), &mut bytes).map_err(
        |_| "signature: expected 128 hex digits, as returned by the wallet's sign_data method",
    )?;
    Ok(bytes)
}

/// Parses a plain or integrated address. The error is a message for the user.
pub(crate) fn parse_payee(text: &str, network: Network) -> Result<Address, String> {
    Address::parse_payee(text, network).map_err(|error| error.to_string())
}

/// Returns whether `text` starts with the address prefix of any network.
pub(crate) fn begins_like_address(text: &str) -> bool {
    let prefix = text.get(..4).unwrap_or_default();
    let mut prefixes = ["xel:", "xet:"].iter();
    prefixes.any(|one| prefix.eq_ignore_ascii_case(one))
}

#[cfg(test)]
mod tests {
    use super::*;

    const ADDRESS: &str = "xet:hth3pjc4p7dppz7l7y6de6t02j37wy9frfc9yh603lh3v6hdhg8qq485q07";
    /// Signature of the text "raftpool".
    const SIGNATURE: &str = "078118e2d8291ff6978af79919c705c37e88fa775e1793fe517170655c53a005\
                             f1a88062968a7ca86ede551a5c388fd9f106a78c1dacf45375330c3c4ecff508";

    #[test]
    fn unpayable_addresses_can_be_read_but_not_credited() {
        let addresses = XelisAddresses::new(Network::Devnet);
        let wide = "xet:w6pfeud7h57j3zrtkjfyvapyef92q5wlzrcdx0vzwtpmydz6takszqqxqqqqqqqqqqqqqqqqqqqqqqq\
                    qqyvyjljx";
        let key = *parse_payee(ADDRESS, Network::Devnet).unwrap().public_key();
        let integrated = Address::with_data(key, vec![0, 2, 7], Network::Devnet).unwrap();
        for (address, expected) in
            [(wide, "128-bit"), (ADDRESS, "own wallet"), (integrated.as_str(), "own wallet")]
        {
            assert_eq!(addresses.canonical(address).as_deref(), Ok(address));
            let error = addresses.check_payee(address, ADDRESS).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
        let other = *parse_payee(wide, Network::Devnet).unwrap().public_key();
        let other = Address::from_key(other, Network::Devnet).unwrap();
        let checked = addresses.check_payee(integrated.as_str(), other.as_str());
        assert_eq!(checked, Ok(()));
    }

    #[test]
    fn addresses_and_signatures_are_accepted_as_they_are_pasted() {
        let addresses = XelisAddresses::new(Network::Devnet);
        let pasted = format!(" \u{200b}{ADDRESS}\n");
        assert_eq!(addresses.canonical(&pasted).as_deref(), Ok(ADDRESS));
        assert!(XelisAddresses::new(Network::Mainnet).canonical(ADDRESS).is_err());

        let check = |text, signature: &str| addresses.check_signature(ADDRESS, text, signature);
        let pasted = format!(" {}\n", SIGNATURE.to_uppercase());
        assert_eq!(check("raftpool", &pasted), Ok(()));
        assert!(check("another text", SIGNATURE).is_err());
        let error = check("raftpool", &SIGNATURE[2..]).unwrap_err();
        assert!(error.contains("128 hex digits"), "{error}");
    }

    #[test]
    fn login_is_not_reported_as_a_mistyped_address() {
        let addresses = XelisAddresses::new(Network::Devnet);
        assert_eq!(addresses.canonical_input(ADDRESS).as_deref(), Ok(ADDRESS));
        for suffix in [".rig1", "+5000", "/rig1", ".rig1+5000"] {
            let error = addresses.canonical_input(&format!("{ADDRESS}{suffix}")).unwrap_err();
            assert!(error.contains("worker name"), "{error}");
        }
        let mistyped = format!("{ADDRESS}q.rig1");
        assert_eq!(addresses.canonical_input(&mistyped), addresses.canonical(&mistyped));
    }
}
