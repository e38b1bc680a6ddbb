//! Tests for addresses, signatures and the coin definition.

use curve25519_dalek::{EdwardsPoint, Scalar};
use raftpool_coin_traits::Addresses;
use raftpool_ledger::coin::Coin;
use serde_json::Value;

use super::recorded;
use crate::hash::keccak;
use crate::{Address, AddressError, AddressKind, MoneroAddresses, Network, SignatureError};
use crate::{regtest, verify_signature};

fn text(name: &str) -> String {
    recorded(name)["request"]["params"]["address"].as_str().unwrap().to_owned()
}

fn encoded(prefix: u8, spend: &[u8], view: &[u8]) -> String {
    let checksum = keccak(&[&[prefix], spend, view]);
    base58_monero::encode(&[&[prefix], spend, view, &checksum[..4]].concat()).unwrap()
}

#[test]
fn all_address_kinds_are_valid_payees() {
    let addresses = MoneroAddresses::new(Network::Regtest);
    for (name, kind) in [
        ("10/7", AddressKind::Standard),
        ("10/8", AddressKind::Subaddress),
        ("10/9", AddressKind::Integrated),
    ] {
        let text = text(name);
        assert_eq!(Address::parse(&text, Network::Mainnet).unwrap().kind(), kind);
        let expected = Ok(text.clone());
        assert_eq!(addresses.canonical(&format!(" monero:{text}\n")), expected);
    }
}

#[test]
fn address_errors_identify_the_cause() {
    let good = regtest::address(1);
    let (text, spend, view) = (good.as_str(), &good.spend_key, &good.view_key);
    let other = if &text[50..51] == "2" { '3' } else { '2' };
    let (found, expected) = (Network::Stagenet, Network::Mainnet);
    let identity = EdwardsPoint::default().compress().0;
    for (text, error) in [
        (String::new(), AddressError::Length(0)),
        (text[..94].to_owned(), AddressError::Length(94)),
        (format!("{}é", &text[..94]), AddressError::Character('é')),
        (format!("{}{other}{}", &text[..50], &text[51..]), AddressError::Checksum),
        ("XEL:abc".to_owned(), AddressError::OtherCoin("a XELIS")),
        (encoded(7, spend, view), AddressError::OtherCoin("another coin's")),
        (encoded(24, spend, view), AddressError::WrongNetwork { found, expected }),
        (encoded(19, spend, view), AddressError::Length(95)),
        (encoded(18, &identity, view), AddressError::InvalidKey),
        (encoded(18, spend, &[0; 32]), AddressError::InvalidKey),
    ] {
        assert_eq!(Address::parse(&text, expected), Err(error), "{text}");
    }
}

#[test]
fn only_the_spend_key_proves_ownership() {
    let cases = include_str!("../../testdata/signatures.json");
    for case in serde_json::from_str::<Vec<Value>>(cases).unwrap() {
        let field = |name: &str| case[name].as_str().unwrap();
        let address = Address::parse(field("address"), Network::Mainnet).unwrap();
        let (message, signature) = (field("text").as_bytes(), field("signature"));
        let expected = match field("key") {
            "spend" => Ok(()),
            _ => Err(SignatureError::ViewKey),
        };
        let wrapped = format!("{}\n {}", &signature[..40], &signature[40..]);
        assert_eq!(verify_signature(&address, message, &wrapped), expected);
        if address.kind() == AddressKind::Standard {
            let integrated = regtest::integrated_address(&address, 7);
            assert_eq!(verify_signature(&integrated, message, signature), expected);
        }
        let mismatch = Err(SignatureError::Mismatch);
        assert!(SignatureError::Mismatch.to_string().contains("Trezor cannot sign"));
        assert_eq!(verify_signature(&address, b"other", signature), mismatch);
        assert_eq!(verify_signature(&regtest::address(1), message, signature), mismatch);
        let malformed = Err(SignatureError::Malformed);
        assert_eq!(verify_signature(&address, message, &signature[..92]), malformed);
    }
    let params = &recorded("14/18")["request"]["params"];
    let field = |name: &str| params[name].as_str().unwrap();
    let addresses = MoneroAddresses::new(Network::Mainnet);
    let result = addresses.check_signature(field("address"), field("data"), field("signature"));
    assert_eq!(result, Ok(()));
}

/// No current wallet creates version 1 signatures, so the test mirrors
/// `crypto::generate_signature`.
#[test]
fn version_1_signs_the_plain_hash() {
    let (secret, nonce) = (Scalar::from(7_u8), Scalar::from(11_u8));
    let point = |scalar| EdwardsPoint::mul_base(&scalar).compress().0;
    let address = encoded(18, &point(secret), &point(Scalar::from(3_u8)));
    let address = Address::parse(&address, Network::Mainnet).unwrap();
    let challenge = keccak(&[&keccak(&[b"text"]), &point(secret), &point(nonce)]);
    let c = Scalar::from_bytes_mod_order(challenge);
    let bytes = [c.to_bytes(), (nonce - c * secret).to_bytes()].concat();
    let body = base58_monero::encode(&bytes).unwrap();
    assert_eq!(verify_signature(&address, b"text", &format!("SigV1{body}")), Ok(()));
    assert!(verify_signature(&address, b"text", &format!("SigV2{body}")).is_err());
}

#[test]
fn coin_definition_round_trips() {
    let coin = crate::coin();
    assert_eq!(coin.params.currency.amount(600_000_000_000_u64).to_string(), "0.6 XMR");
    assert_eq!(Coin::from_definition(&coin.to_definition()), Some(coin));
}
