//! Field validation for user commands.

use crate::accounting::check::{invalid, require};
use crate::storage::outcome::Rejection;
use crate::storage::outcome::user::UserRejection;
use crate::storage::text::is_plain;

/// Maximum length of a user-chosen label.
pub const LABEL_BYTES_MAX: usize = 64;
pub const SEALED_BYTES_MAX: usize = 4_096;

/// Trims and lowercases a user name, and validates the result.
pub fn normalize_user_name(input: &str) -> Result<String, Rejection> {
    let name = input.trim().to_ascii_lowercase();
    check_name(&name)?;
    Ok(name)
}

pub(crate) fn check_name(name: &str) -> Result<(), Rejection> {
    let is_alphanumeric = |each: char| each.is_ascii_lowercase() || each.is_ascii_digit();
    let is_valid = (3..=32).contains(&name.len())
        && name.starts_with(is_alphanumeric)
        && name.chars().all(|each| is_alphanumeric(each) || "._-".contains(each));
    let problem = "must be 3 to 32 characters from a-z, 0-9, '.', '_' and '-', starting with a \
        letter or digit";
    require(is_valid, "name", problem)
}

pub(crate) fn check_id(field: &'static str, id: u64) -> Result<(), Rejection> {
    require(id > 0, field, "must be above 0")
}

pub(crate) fn check_label(field: &'static str, label: &str) -> Result<(), Rejection> {
    let problem = "must be a single line of at most 64 bytes, without invisible characters";
    require(label.len() <= LABEL_BYTES_MAX && is_plain(label), field, problem)
}

pub(crate) fn check_bytes(field: &'static str, bytes: &[u8], max: usize) -> Result<(), Rejection> {
    if (1..=max).contains(&bytes.len()) {
        Ok(())
    } else {
        Err(invalid(field, format!("must be 1 to {max} bytes long")))
    }
}

pub(crate) fn check_sealed(field: &'static str, sealed: &[u8]) -> Result<(), Rejection> {
    check_bytes(field, sealed, SEALED_BYTES_MAX)
}

/// Rejects a `count` above `max`.
pub(crate) fn check_count(
    what: &'static str,
    count: usize,
    max: usize,
) -> Result<(), UserRejection> {
    check_total(what, count as u64, max as u64)
}

/// Like [`check_count`], for `u64` counters.
pub(crate) fn check_total(what: &'static str, count: u64, max: u64) -> Result<(), UserRejection> {
    (count <= max).then_some(()).ok_or(UserRejection::TooMany { what, max })
}
