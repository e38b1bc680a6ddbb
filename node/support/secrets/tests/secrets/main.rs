//! Tests keys, passwords and codes against RFC vectors and values computed by OpenSSL (through
//! Python's `cryptography`). These also pin the stored formats, which must stay readable.

mod passkeys;

use raftpool_secrets::password::{self, Hasher, Weakness};
use raftpool_secrets::{Keyring, KeyringError, OpenError, Purpose, key_id_of, recovery, totp};

fn keyring(keys: &[(u32, u8)]) -> Keyring {
    let lines = keys.iter().map(|(id, byte)| Keyring::line(*id, &[*byte; 32]) + "\n");
    Keyring::parse(&lines.collect::<String>()).expect("lines of keys")
}

#[test]
fn sealed_values_and_keyed_hashes_match_reference() {
    let keys = keyring(&[(258, 7)]);
    let sealed = keys.seal(Purpose::CONTACT, b"user", b"a@example.org", [9; 32]);
    let text = "4ba4d40fb37557cfd0c5d2ce2dd10c2efa9b937932a5dc7260763bdd63";
    assert_eq!(hex::encode(sealed), format!("00000102{}{text}", "09".repeat(32)));
    assert_eq!(
        hex::encode(keys.hash(Purpose::NETWORK, &[b"a", b"bc"])),
        "9afee65bb29ca45ac94818c420be30533a408c547de2090e6406c62d337e1dfa"
    );
}

#[test]
fn sealed_value_opens_only_unmodified_and_in_its_context() {
    let keys = keyring(&[(1, 7)]);
    let sealed = keys.seal(Purpose::TOTP, b"user", b"secret", [9; 32]);
    assert_eq!(keys.open(Purpose::TOTP, b"user", &sealed).unwrap(), b"secret");
    let damaged = Err(OpenError::Corrupt);
    assert_eq!(keys.open(Purpose::TOTP, b"other", &sealed), damaged);
    assert_eq!(keys.open(Purpose::CONTACT, b"user", &sealed), damaged);
    assert_eq!(keyring(&[(1, 8)]).open(Purpose::TOTP, b"user", &sealed), damaged);
    for position in 0..sealed.len() {
        let mut changed = sealed.clone();
        changed[position] ^= 1;
        assert!(keys.open(Purpose::TOTP, b"user", &changed).is_err());
        assert_eq!(keys.open(Purpose::TOTP, b"user", &sealed[..position]), damaged);
    }
}

#[test]
fn rotated_keyring_seals_with_new_key_and_opens_with_old() {
    let (old, both) = (keyring(&[(1, 7)]), keyring(&[(2, 8), (1, 7)]));
    let before = old.seal(Purpose::TOTP, b"user", b"secret", [9; 32]);
    assert_eq!(both.open(Purpose::TOTP, b"user", &before).unwrap(), b"secret");
    let after = both.seal(Purpose::TOTP, b"user", b"secret", [9; 32]);
    assert_eq!(key_id_of(&after), Some(2));
    assert_eq!(old.open(Purpose::TOTP, b"user", &after), Err(OpenError::UnknownKey(2)));

    let hash = old.hash(Purpose::NETWORK, &[b"a", b"bc"]);
    for length in 0..=32 {
        let is_hash = both.verify_hash(Purpose::NETWORK, &[b"a", b"bc"], &hash[..length]);
        assert_eq!(is_hash, length >= 16, "{length}");
    }
    assert!(!both.verify_hash(Purpose::NETWORK, &[b"ab", b"c"], &hash));
    assert!(!both.verify_hash(Purpose::CONTACT, &[b"a", b"bc"], &hash));
}

#[test]
fn key_file_tolerates_editor_formatting_and_reports_bad_lines() {
    let key = "aB".repeat(32);
    let edited = format!("# keys\r\n\r\n 7 : {key}  # new\r\n3:{key}");
    assert_eq!(format!("{:?}", Keyring::parse(&edited).unwrap()), "Keyring([7, 3])");
    for (text, error) in [
        ("# none\n".to_owned(), KeyringError::Empty),
        (format!("\n{key}"), KeyringError::Id(2)),
        (format!("0:{key}"), KeyringError::Id(1)),
        (format!("1:{}", &key[2..]), KeyringError::Key(1)),
        (format!("1:{key}\n1:{key}"), KeyringError::DuplicateId(1)),
        ((1..=17).map(|id| format!("{id}:{key}\n")).collect(), KeyringError::TooMany),
    ] {
        assert_eq!(Keyring::parse(&text).unwrap_err(), error);
    }
}

#[test]
fn password_hashes_use_argon2id_with_stored_costs() {
    let mut hasher = Hasher::default();
    let stored = hasher.hash("plum kettle drifts nörth", &[3; 16]);
    let output = "efdd94ac00b30d7eea5492a174b3013ad311792132612a2fb524d63c56561014";
    assert_eq!(hex::encode(&stored), format!("00004c0000000002{output}{}", "03".repeat(16)));
    assert!(!hasher.matches("plum kettle drifts north", &stored));
    assert!(hasher.matches("plum kettle drifts nörth", &stored));
    let decoy = password::decoy();
    assert_eq!((&decoy[..8], decoy.len()), (&stored[..8], stored.len()));

    let output = "024ec0c1ac65d08d95f1e46fcc33801dc5dcee045470e74765b7f7381b50ecd5";
    let with = |costs| hex::decode(format!("{costs}{output}{}", hex::encode("somesalt"))).unwrap();
    assert!(hasher.matches("password", &with("0000010000000001")));
    assert!(!hasher.matches("password", &with("ffffffff00000001")));
    assert!(!hasher.matches("", &[]));
}

#[test]
fn long_passwords_are_accepted_unless_guessable() {
    let check = |typed: &str| password::check(typed, "garage-farm");
    for good in ["plum kettle drifts", "Xk3$9fLq0v!Tz7w", "839205718466031", "слива чайник север"]
    {
        assert_eq!(check(good), Ok(()), "{good}");
    }
    for filled in [
        "aaaaaaaaaaaaaaaa",
        "123456789012345",
        "PasswordPassword1!",
        "qwertyuiop0987654321",
        "Garage-Farm2027!",
        "monkeymonkeymonkey",
    ] {
        assert_eq!(check(filled), Err(Weakness::Guessable), "{filled}");
    }
    assert_eq!(check("слива чайник с"), Err(Weakness::Short(14)));
    assert_eq!(check(&"plum kettle ".repeat(22)), Err(Weakness::Long));
}

const SECRET: &[u8] = b"12345678901234567890";

#[test]
fn codes_match_rfc_6238_and_rfc_4226_vectors() {
    for (seconds, eight_digits) in [
        (59, "94287082"),
        (1_111_111_109, "07081804"),
        (1_111_111_111, "14050471"),
        (1_234_567_890, "89005924"),
        (2_000_000_000, "69279037"),
        (20_000_000_000, "65353130"),
    ] {
        assert_eq!(totp::code(SECRET, totp::step_at(seconds * 1_000)), eight_digits[2..]);
    }
    let codes: Vec<_> = (0..10).map(|step| totp::code(SECRET, step)).collect();
    assert_eq!(
        codes.join(" "),
        "755224 287082 359152 969429 338314 254676 287922 162583 399871 520489"
    );
}

#[test]
fn code_is_valid_in_adjacent_steps_and_ignores_separators() {
    for now in 0..8 {
        let step = totp::matching_step(SECRET, " 338\u{a0}314\n", now * totp::STEP_MS);
        assert_eq!(step, (3..=5).contains(&now).then_some(4), "{now}");
    }
    for wrong in ["", "33831", "3383140"] {
        assert_eq!(totp::matching_step(SECRET, wrong, 4 * totp::STEP_MS), None);
    }
}

#[test]
fn code_of_two_adjacent_steps_uses_up_both() {
    // Steps 910,737 and 910,738 of this secret have the same code.
    for now in [910_737, 910_738, 910_739] {
        assert_eq!(totp::matching_step(SECRET, "911617", now * totp::STEP_MS), Some(910_738));
    }
}

#[test]
fn totp_uri_escapes_issuer_and_secret_decodes() {
    assert_eq!(
        totp::uri(SECRET, "A&B:ö", "farm.1"),
        "otpauth://totp/A%26B%20%C3%B6:farm.1?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=A%26B%20%C3%B6"
    );
    let typed = "gezd gnbv gy3t qojq gezd gnbv gy3t qojq";
    assert_eq!(totp::decode_secret(typed).unwrap(), SECRET);
    assert_eq!(totp::decode_secret("GEZDGNBV"), None);
}

#[test]
fn recovery_code_ignores_formatting_and_is_bound_to_account() {
    let (code, hash) = recovery::generate(b"user", [0x72; 32]);
    assert_eq!(code, "ojzh-e4ts-ojzh-e4ts");
    for typed in [&code, " OJZH E4TS 0JZH E4TS\n", "ojzhe4tsojzhe4ts"] {
        assert_eq!(recovery::hash_input(b"user", typed), Some(hash), "{typed}");
    }
    assert_ne!(recovery::hash_input(b"else", &code), Some(hash));
    assert_eq!(recovery::hash_input(b"user", "234567"), None);
}
