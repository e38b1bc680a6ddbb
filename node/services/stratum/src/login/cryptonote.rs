//! The login conventions of CryptoNote pools, where the password or a word after a plus names the
//! worker, and a hexadecimal suffix is the payment ID of an exchange's customer.

use std::borrow::Cow;

use raftpool_ledger::command::NameSource;
use raftpool_ledger::tokens::TOKEN_PREFIX;

use crate::login::username::{self, DEFAULT_WORKER, Login};
use crate::login::worker_name::{CHARS_MAX, strip_emails};
use crate::protocol::rejection::RejectionKind;

/// The response to a new worker whose login seems to have a payment ID. Ignoring the ID would send
/// the customer's earnings to the exchange without a way to credit them.
pub(crate) const PAYMENT_ID_ADVICE: &str = "the text after the address looks like a payment ID, \
    which this pool does not support: use your exchange's integrated address or subaddress, or \
    choose another worker name";

/// Passwords that miners and guides use when a pool needs none.
const PLACEHOLDERS: [&str; 4] = ["x", "pass", "password", "none"];

/// Like [`username::parse`], with these conventions.
pub(crate) fn parse(
    user: &str,
    worker: Option<&str>,
    password: Option<&str>,
) -> Result<Login, (RejectionKind, String)> {
    let user = &*with_dot_before_secret(user);
    let mut login = username::parse(user, worker, password)?;
    let (_, suffix) = username::split_user(username::split_scheme(user).1);
    let suffix = strip_emails(suffix);
    let mut name_source = NameSource::Login;
    if login.worker == DEFAULT_WORKER && worker.is_none_or(|name| name.trim().is_empty()) {
        if let Some(name) = suffix.split('+').skip(1).find(|option| is_name(option)) {
            let user = user.replacen(&format!("+{name}"), "", 1);
            login = username::parse(&user, Some(name), password)?;
        } else if login.token_hash.is_none()
            && let Some(name) = password.and_then(|password| name_in(password, &login.address))
        {
            // Remarks are logged, and one about the name would quote it.
            login =
                Login { remarks: login.remarks, ..username::parse(user, Some(name), password)? };
            if login.worker != DEFAULT_WORKER {
                name_source = NameSource::Password;
            }
        }
    }
    login.name_source = name_source;
    login.has_payment_id = suffix.split(['.', '/', '+']).any(is_payment_id);
    Ok(login)
}

/// Rewrites `ADDRESS+RIG/SECRET`, in which the secret would otherwise be taken for the name.
fn with_dot_before_secret(user: &str) -> Cow<'_, str> {
    let (_, suffix) = username::split_user(username::split_scheme(user).1);
    match suffix.strip_prefix('+').and_then(|rest| rest.split_once('/')) {
        Some((rig, _)) if is_name(rig) && !rig.contains(['.', '+']) => {
            user.replacen('+', ".", 1).into()
        }
        _ => user.into(),
    }
}

/// Returns whether the text after a plus is neither a difficulty nor another option.
fn is_name(option: &str) -> bool {
    is_payment_id(option) || (option.starts_with(char::is_alphabetic) && !option.contains('='))
}

fn is_payment_id(part: &str) -> bool {
    matches!(part.trim().len(), 16 | 64) && part.trim().bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Returns the worker name at the start of a password such as `rig1`, `rig1:EMAIL` or `rig1~rx/0`.
/// The ledger stores the name, so nothing that resembles a token or an email address is used.
fn name_in<'a>(password: &'a str, address: &str) -> Option<&'a str> {
    let name = password.split([':', ',', ';', '~']).next()?.trim();
    let lower = name.to_ascii_lowercase();
    let is_private = lower.contains(TOKEN_PREFIX) || name.contains('@') || name.len() > CHARS_MAX;
    let is_option = name.contains('=')
        || username::is_difficulty(name)
        || username::parse(address, None, Some(name)) != username::parse(address, None, None);
    (!is_private && !is_option && !PLACEHOLDERS.contains(&lower.as_str())).then_some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn worker_is_named_as_at_other_pools() {
        let long = "k".repeat(CHARS_MAX + 1);
        for (user, worker, password, expected) in [
            ("4abc", None, "rig1", "rig1"),
            ("4abc+5000", Some(" "), " rig1:anna@mail.example", "rig1"),
            ("4abc", None, "rig1~rx/0", "rig1"),
            ("4abc", None, "rig1,d=5000", "rig1"),
            ("4abc+rig1", None, "other", "rig1"),
            ("4abc+5k+rig1", None, "x", "rig1"),
            ("4abc.rig1+other", None, "other", "rig1"),
            ("4abc+other", Some("rig1"), "other", "rig1"),
            ("4abc.rig7/Hunter2024", None, "other", "rig7"),
            ("4abc/rig7/Hunter2024", None, "x", "rig7"),
            ("4abc+rig7/Hunter2024", None, "x", "rig7"),
            ("4abc+5000/rig7", None, "x", "rig7"),
            ("4abc+ref=CODE", None, "X", "default"),
            ("4abc+anna@mail.example", None, "", "default"),
            ("4abc", None, "anna@mail.example", "default"),
            ("4abc", None, "x:anna@mail.example", "default"),
            ("4abc", None, "solo", "default"),
            ("4abc", None, "d:5000", "default"),
            ("4abc", None, "c=XMR", "default"),
            ("4abc", None, "RPT_mistyped", "default"),
            ("4abc", None, "rig1,rpt_secret", "default"),
            ("4abc", None, &long, "default"),
        ] {
            let login = parse(user, worker, Some(password)).unwrap();
            assert_eq!(login.worker, expected, "{user} {password}");
        }
        let login = parse("4abc+rig1+5k", None, Some("solo")).unwrap();
        assert_eq!(login, parse("4abc.rig1+5k", None, Some("solo")).unwrap());
    }

    #[test]
    fn only_a_name_from_the_password_is_marked() {
        for (user, worker, password, expected) in [
            ("4abc", None, "Tr0ub4dor&3", NameSource::Password),
            ("4abc+5000", Some(" "), "rig1:anna@mail.example", NameSource::Password),
            ("4abc.rig1", None, "rig1", NameSource::Login),
            ("4abc+rig1", None, "rig1", NameSource::Login),
            ("4abc", Some("rig1"), "rig1", NameSource::Login),
            ("4abc", None, "x", NameSource::Login),
            ("4abc", None, "default", NameSource::Login),
        ] {
            let login = parse(user, worker, Some(password)).unwrap();
            assert_eq!(login.name_source, expected, "{user} {password}");
            assert!(login.remarks.is_empty(), "{:?}", login.remarks);
        }
    }

    #[test]
    fn payment_id_is_recognized_after_any_separator() {
        let has_id = |suffix: String| parse(&format!("4abc{suffix}"), None, None).unwrap();
        for id in ["0123456789abcDEF".to_owned(), "a1".repeat(32)] {
            for form in [".ID", "+ID", ".ID.rig1", ".ID+5000", "+ID.5000", ".rig1+ID"] {
                assert!(has_id(form.replace("ID", &id)).has_payment_id, "{form}");
            }
        }
        for suffix in ["", ".rig1", "+5000", ".0123456789abcde", ".0123456789abcdeg"] {
            assert!(!has_id(suffix.to_owned()).has_payment_id, "{suffix}");
        }
    }
}
