//! Tests for directory and bucket locations, using `[backup.remote]`.

use std::path::Path;

use super::{Config, ConfigError, MINIMAL, check_error};

const BUCKET: &str = r#"url = " https://s3.example.org/"
bucket = "pool"
prefix = "/main/backups/"
key_id = "AKIA1"
secret_key_file = "s3-secret"
"#;

fn with(keys: &str) -> String {
    format!("{MINIMAL}[backup.remote]\n{keys}")
}

fn parse(text: &str) -> Result<Config, ConfigError> {
    Config::parse_without_secrets(Path::new("/etc/raftpool/raftpool.toml"), text, [])
}

#[test]
fn location_is_normalized_and_paths_are_resolved() {
    let raw = parse(&with(BUCKET)).unwrap().raw;
    let secret = Path::new("/etc/raftpool/s3-secret").to_owned();
    assert_eq!(raw.secret_files(), [("backup.remote.secret_key_file", secret)]);
    let remote = raw.backup.remote.unwrap();
    assert_eq!(remote.url.unwrap(), "https://s3.example.org");
    assert_eq!(remote.prefix.unwrap(), "main/backups");

    let remote = parse(&with("directory = \"mount\"")).unwrap().raw.backup.remote.unwrap();
    assert_eq!(remote.directory.unwrap(), Path::new("/etc/raftpool/mount"));
}

#[test]
fn location_errors_name_the_key() {
    for (good, bad, expected) in [
        ("key_id = \"AKIA1\"", "", "key_id: is required"),
        ("AKIA1", "AKIA 1", "key_id: invalid"),
        ("prefix", "directory", "url: cannot be set together"),
        ("https://", "s3://", "url: invalid"),
        ("https://", "https://id:secret@", "url: invalid"),
        (".org/", ".org/pool", "url: invalid"),
        ("\"pool\"", "\"pool/main\"", "bucket: invalid"),
        ("/main/", "../", "prefix: invalid"),
    ] {
        let text = with(&BUCKET.replace(good, bad));
        check_error(&text, &[], &format!("backup.remote.{expected}"));
    }
}

#[test]
fn a_bucket_is_not_opened_without_its_secret() {
    let directory = tempfile::tempdir().unwrap();
    let text = with(&BUCKET.replace("https://s3.example.org", "http://127.0.0.1"));
    let text = text + "passphrase_file = \"passphrase\"\n";
    std::fs::write(directory.path().join("passphrase"), "fifteen or more characters\n").unwrap();
    let config = Config::parse(&directory.path().join("pool.toml"), &text, []).unwrap();
    let error = config.open_backup_remote().unwrap_err().to_string();
    assert!(error.contains("secret_key_file: cannot read"), "{error}");
    std::fs::write(directory.path().join("s3-secret"), "hunter2\n").unwrap();
    let storage = config.open_backup_remote().unwrap().unwrap();
    assert_eq!(storage.to_string(), "s3://pool/main/backups");

    // The provider knows the secret key.
    std::fs::write(directory.path().join("s3-secret"), "fifteen or more characters").unwrap();
    let error = config.open_backup_remote().unwrap_err().to_string();
    assert!(error.contains("the same secret as backup.remote.passphrase_file"), "{error}");
}

#[test]
fn a_node_needs_a_long_passphrase_for_each_location() {
    let directory = tempfile::tempdir().unwrap();
    std::fs::write(directory.path().join("short"), "hunter2").unwrap();
    for section in ["backup.remote", "archive.remote"] {
        for (line, expected) in [
            ("", "is required"),
            ("passphrase_file = \"absent\"", "cannot read"),
            ("passphrase_file = \"short\"", "wrong or weak passphrase"),
        ] {
            let text = format!("{MINIMAL}[{section}]\ndirectory = \"mount\"\n{line}");
            let error = Config::parse(&directory.path().join("pool.toml"), &text, []).unwrap_err();
            let expected = format!("{section}.passphrase_file: {expected}");
            assert!(error.to_string().starts_with(&expected), "{error}");
        }
    }
}

#[test]
fn virtual_hosting_requires_a_host_name() {
    let keys = format!("{BUCKET}virtual_hosted = true\nobject_lock = true\n");
    parse(&with(&keys)).unwrap();
    let error = parse(&with(&keys.replace("s3.example.org", "127.0.0.1"))).unwrap_err();
    assert!(error.to_string().starts_with("backup.remote.virtual_hosted: requires a host name"));
}
