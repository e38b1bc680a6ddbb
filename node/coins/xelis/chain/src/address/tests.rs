use proptest::prelude::*;
use serde::Deserialize;

use super::*;

#[derive(Deserialize)]
struct Vectors {
    valid: Vec<Valid>,
    integrated: Vec<Invalid>,
    invalid: Vec<Invalid>,
    pool_must_reject: Vec<Invalid>,
    same_key_on_test_networks: String,
}

#[derive(Deserialize)]
struct Valid {
    address: String,
    hrp: String,
    public_key_hex: String,
}

#[derive(Deserialize)]
struct Invalid {
    address: String,
    #[serde(default)]
    why: String,
}

fn vectors() -> Vectors {
    serde_json::from_str(include_str!("../../testdata/addresses.json"))
        .expect("the vectors are JSON")
}

#[test]
fn valid_vectors_parse_and_encode_back() -> anyhow::Result<()> {
    let vectors = vectors();
    assert!(vectors.valid.len() >= 9);
    for valid in vectors.valid {
        let (own, other) = match valid.hrp.as_str() {
            "xel" => (Network::Mainnet, Network::Testnet),
            _ => (Network::Devnet, Network::Mainnet),
        };
        let address = Address::parse(&valid.address, own)?;
        assert_eq!(hex::encode(address.public_key()), valid.public_key_hex);
        assert_eq!(Address::from_key(*address.public_key(), own)?, address);
        assert!(address.is_on(own) && !address.is_on(other));
        assert!(matches!(
            Address::parse(&valid.address, other),
            Err(AddressError::WrongNetwork { .. })
        ));
        let json = serde_json::to_string(&address)?;
        assert_eq!(json, format!("\"{}\"", valid.address));
        assert_eq!(serde_json::from_str::<Address>(&json)?, address);
    }
    Ok(())
}

#[test]
fn same_key_has_a_different_address_on_test_networks() -> anyhow::Result<()> {
    let vectors = vectors();
    let main = Address::parse(&vectors.valid[0].address, Network::Mainnet)?;
    let test = Address::from_key(*main.public_key(), Network::Stagenet)?;
    assert_eq!(test.as_str(), vectors.same_key_on_test_networks);
    Ok(())
}

#[test]
fn invalid_vectors_are_rejected_on_every_network() {
    for Invalid { address, why } in vectors().invalid {
        for network in [Network::Mainnet, Network::Testnet] {
            assert!(Address::parse(&address, network).is_err(), "{why}");
        }
        let json = serde_json::Value::String(address);
        assert!(serde_json::from_value::<Address>(json).is_err(), "{why}");
    }
}

#[test]
fn unpayable_addresses_the_official_parser_accepts_are_rejected() {
    for Invalid { address, why } in vectors().pool_must_reject {
        assert!(Address::parse(&address, Network::Mainnet).is_err(), "{why}");
    }
}

#[test]
fn error_names_the_invisible_character() {
    for stray in ['\u{200b}', '\u{feff}', ' ', '\n'] {
        let text = format!("{stray}{}", vectors().valid[0].address);
        let result = Address::parse(&text, Network::Mainnet);
        assert_eq!(result, Err(AddressError::StrayCharacter(stray.into())));
    }
}

#[test]
fn errors_name_their_cause() {
    use AddressError::*;
    let integrated = Address::parse(&vectors().integrated[0].address, Network::Testnet);
    assert_eq!(integrated, Err(Integrated));
    let case = |text: &str| Address::parse(text, Network::Mainnet).expect_err("refused");
    let key = "vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nq";
    let no_point = "xel:lllllllllllllllllllllllllllllllllllllllllllllllllllsq9evyz4";
    for (text, reason) in [
        (no_point.to_owned(), NotAPoint),
        (format!("xel:{key}yuu06xc"), UnknownKind(2)),
        (format!("xel:{key}qqqnf48q5"), WrongLength { bytes: 34 }),
        (format!("xel:{key}qnkdufz").to_uppercase(), UpperCase),
        (format!("{key}qnkdufz"), NoPrefix),
        (format!("btc:{key}q64kqkj"), UnknownPrefix),
        (format!("xel:{key}qnkdufq"), Checksum),
    ] {
        assert_eq!(case(&text), reason, "{text}");
    }
    assert!(matches!(case(&"x:".repeat(5000)), TooLong { .. }));
}

#[test]
fn official_integrated_address_keeps_its_key_and_data() -> anyhow::Result<()> {
    let text = &vectors().integrated[0].address;
    let address = Address::parse_payee(text, Network::Testnet)?;
    let data = serde_json::json!({
        "items": {"sword": 5},
        "hello": "world",
        "words": ["Hello", "World", "from", "XELIS"],
    });
    assert_eq!((address.as_str(), address.data_json()), (&**text, Some(data)));
    let plain = Address::from_key(*address.public_key(), Network::Testnet)?;
    assert_ne!(plain, address);
    assert_eq!(plain.key_prefix(), address.key_prefix());
    Ok(())
}

#[test]
fn longest_integrated_address_fits_and_a_longer_one_is_rejected() -> anyhow::Result<()> {
    let key = *Address::parse(&vectors().valid[0].address, Network::Mainnet)?.public_key();
    let with_blob = |total: usize| {
        let length = u16::try_from(total - 4).expect("short").to_be_bytes();
        let data = [&[0, 8][..], &length, &vec![7; total - 4]].concat();
        Address::with_data(key, data, Network::Mainnet)
    };
    let longest = with_blob(data::BYTES_MAX)?;
    assert!(longest.as_str().len() <= 512);
    assert_eq!(Address::parse_payee(longest.as_str(), Network::Mainnet)?, longest);
    assert_eq!(with_blob(data::BYTES_MAX + 1), Err(AddressError::DataTooLong));
    Ok(())
}

#[test]
fn zero_key_is_rejected() -> anyhow::Result<()> {
    assert_eq!(Address::from_key([0; 32], Network::Mainnet), Err(AddressError::ZeroKey));
    let text = bech32::encode::<Bech32>(Hrp::parse("xel")?, &[0; 33])?.replacen('1', ":", 1);
    assert_eq!(Address::parse(&text, Network::Mainnet), Err(AddressError::ZeroKey));
    Ok(())
}

proptest! {
    #![proptest_config(crate::testing::proptest_config())]

    #[test]
    fn any_text_is_rejected_or_canonical(text in "(xel:|xet:)?[a-z0-9:]{0,80}") {
        if let Ok(address) = Address::parse(&text, Network::Mainnet) {
            prop_assert_eq!(address.as_str(), &text);
        }
    }

    #[test]
    fn any_key_is_rejected_or_round_trips(key in any::<[u8; 32]>()) {
        if let Ok(address) = Address::from_key(key, Network::Testnet) {
            prop_assert_eq!(Address::parse(address.as_str(), Network::Testnet), Ok(address));
        }
    }

    #[test]
    fn single_character_change_is_detected(index in 4_usize..63, replacement in "[a-z0-9]") {
        let good = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";
        let mut changed = good.to_owned();
        changed.replace_range(index..=index, &replacement);
        prop_assert_eq!(Address::parse(&changed, Network::Mainnet).is_ok(), changed == good);
    }
}
