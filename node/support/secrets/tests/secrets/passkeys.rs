//! Tests with intact and corrupted responses recorded from Chromium's virtual authenticator
//! (`testdata/record-passkeys.mjs`).

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use raftpool_secrets::passkey::{
    self, Assertion, PasskeyError, RegisteredPasskey, RelyingParty, VerifiedResponse,
};
use serde_json::Value;

fn recorded() -> (RelyingParty, [Value; 4]) {
    let text = include_str!("../../testdata/passkeys.json");
    let mut all: Value = serde_json::from_str(text).expect("JSON");
    let site = RelyingParty {
        id: "localhost".into(),
        origin: all["origin"].as_str().expect("an origin").into(),
    };
    let passkeys = serde_json::from_value(all["passkeys"].take());
    (site, passkeys.expect("four passkeys"))
}

fn bytes(text: &Value) -> Vec<u8> {
    let text = text.as_str().expect("text");
    URL_SAFE_NO_PAD.decode(text).expect("base64url")
}

fn register(site: &RelyingParty, passkey: &Value) -> Result<RegisteredPasskey, PasskeyError> {
    let [client, object] =
        ["clientDataJSON", "attestationObject"].map(|name| bytes(&passkey["made"][name]));
    passkey::register(site, &client, &object)
}

fn parts(response: &Value) -> [Vec<u8>; 3] {
    ["clientDataJSON", "authenticatorData", "signature"].map(|name| bytes(&response[name]))
}

fn verify(
    site: &RelyingParty,
    key: &[u8],
    parts: &[Vec<u8>; 3],
) -> Result<VerifiedResponse, PasskeyError> {
    let [client_data_json, authenticator_data, signature] = parts;
    let assertion = Assertion { client_data_json, authenticator_data, signature };
    passkey::verify(site, key, assertion)
}

#[test]
fn verified_chromium_passkeys_are_accepted_for_each_algorithm() {
    let (site, passkeys) = recorded();
    for passkey in &passkeys {
        let registered = register(&site, passkey).unwrap();
        assert_eq!(registered.id, bytes(&passkey["id"]));
        assert_eq!(registered.algorithm, passkey["alg"]);
        assert_eq!(registered.response.challenge, b"the challenge to create");
        let response = |assertion| verify(&site, &registered.public_key, &parts(assertion));
        let used = response(&passkey["used"]).unwrap();
        assert_eq!(used.challenge, b"the challenge to get");
        assert_eq!((registered.response.sign_count, used.sign_count), (1, 2));
        assert_eq!(response(&passkey["unverified"]), Err(PasskeyError::NotVerified));
        for other in passkeys.iter().filter(|other| *other != passkey) {
            assert_eq!(response(&other["used"]), Err(PasskeyError::Signature));
        }
    }
}

#[test]
fn response_is_bound_to_site_and_ceremony() {
    let (site, [passkey, ..]) = recorded();
    let key = register(&site, &passkey).unwrap().public_key;
    for (id, origin) in [("pool.example", &*site.origin), ("localhost", "http://localhost")] {
        let other = RelyingParty { id: id.into(), origin: origin.into() };
        assert_eq!(register(&other, &passkey), Err(PasskeyError::OtherSite));
        assert_eq!(verify(&other, &key, &parts(&passkey["used"])), Err(PasskeyError::OtherSite));
    }
    let client = String::from_utf8(bytes(&passkey["made"]["clientDataJSON"])).unwrap();
    let object = bytes(&passkey["made"]["attestationObject"]);
    let with = |old, new| passkey::register(&site, client.replace(old, new).as_bytes(), &object);
    assert_eq!(with(":false", ":true"), Err(PasskeyError::OtherSite), "in a frame");
    assert_eq!(with(".create", ".get"), Err(PasskeyError::Malformed("client data")));
}

#[test]
fn modified_or_truncated_assertion_is_rejected() {
    let (site, passkeys) = recorded();
    for passkey in &passkeys {
        let key = register(&site, passkey).unwrap().public_key;
        let whole = parts(&passkey["used"]);
        for (part, bytes) in whole.iter().enumerate() {
            for position in 0..bytes.len() {
                let mut changed = whole.clone();
                changed[part][position] ^= 1;
                assert!(verify(&site, &key, &changed).is_err(), "{part} {position}");
                changed[part].truncate(position);
                assert!(verify(&site, &key, &changed).is_err(), "{part} {position}");
            }
        }
    }
}

#[test]
fn corrupt_attestation_is_rejected_or_yields_bounded_key() {
    let (site, passkeys) = recorded();
    for passkey in &passkeys {
        let client = bytes(&passkey["made"]["clientDataJSON"]);
        let whole = bytes(&passkey["made"]["attestationObject"]);
        let read = |object: &[u8]| passkey::register(&site, &client, object);
        for position in 0..whole.len() {
            assert!(read(&whole[..position]).is_err(), "{position}");
            // CBOR initial bytes, including 64-bit lengths, an indefinite length and a tag.
            for head in [0x00, 0x3b, 0x5b, 0x7b, 0x9b, 0xbb, 0xbf, 0xc0, 0xff] {
                let mut changed = whole.clone();
                changed[position] = head;
                assert!(!read(&changed).is_ok_and(|registered| registered.public_key.len() > 632));
            }
        }
        assert!(read(&vec![0x81; 1_000_000]).is_err(), "arrays in arrays");
        assert!(read(&vec![0xc0; 1_000_000]).is_err(), "tags on tags");
    }
}

#[test]
fn attestation_is_rejected_if_deeply_nested_or_ambiguous() {
    let (site, [passkey, ..]) = recorded();
    let client = bytes(&passkey["made"]["clientDataJSON"]);
    let with_entry = |key: &[u8], value: &[u8]| {
        let mut object = [&bytes(&passkey["made"]["attestationObject"]), key, value].concat();
        // The first byte counts the map's entries.
        object[0] += 1;
        passkey::register(&site, &client, &object).map(drop)
    };
    let arrays = |depth: usize| [vec![0x81; depth], vec![0]].concat();
    let malformed = Err(PasskeyError::Malformed("attestation object"));
    assert_eq!(with_entry(b"\x61x", &arrays(7)), Ok(()));
    assert_eq!(with_entry(b"\x61x", &arrays(8)), malformed);
    assert_eq!(with_entry(b"\x68authData", b"\x40"), malformed);
}

#[test]
fn passkey_that_is_backed_up_must_be_eligible_for_backup() {
    const FLAGS_OFFSET: usize = 32;
    let (site, [passkey, ..]) = recorded();
    let key = register(&site, &passkey).unwrap().public_key;
    let mut used = parts(&passkey["used"]);
    // Present, verified and backed up.
    used[1][FLAGS_OFFSET] = 0x15;
    assert_eq!(verify(&site, &key, &used), Err(PasskeyError::Malformed("authenticator data")));
}
