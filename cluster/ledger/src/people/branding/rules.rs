//! Validation of the branding. These rules affect command outcomes, so changing one requires a new
//! command version.

use raftpool_proto::command::{BrandLink, SetBranding};

use crate::accounting::check::invalid;
use crate::storage::outcome::Rejection;
use crate::storage::text::is_plain;

pub const LOGO_BYTES_MAX: usize = 64 * 1024;

const NAME_CHARS_MAX: usize = 48;
const HEADLINE_CHARS_MAX: usize = 120;
const ANNOUNCEMENT_CHARS_MAX: usize = 300;
const TERMS_CHARS_MAX: usize = 20_000;
const LINKS_MAX: usize = 8;
const LABEL_CHARS_MAX: usize = 32;
const URL_CHARS_MAX: usize = 300;

pub(super) fn check(command: &SetBranding) -> Result<(), Rejection> {
    for (field, text, chars_max) in [
        ("name", &command.name, NAME_CHARS_MAX),
        ("headline", &command.headline, HEADLINE_CHARS_MAX),
        ("announcement", &command.announcement, ANNOUNCEMENT_CHARS_MAX),
    ] {
        check_line(field, text.as_deref().unwrap_or_default(), chars_max)?;
    }
    let terms = command.terms.as_deref().unwrap_or_default();
    check_line("terms", &terms.replace('\n', " "), TERMS_CHARS_MAX)?;
    let colour = command.accent_colour.as_deref().unwrap_or_default();
    if !colour.is_empty() && parse_colour(colour).is_none() {
        return Err(invalid("accent_colour", "must be a hex colour such as #1d4ed8"));
    }
    if let Some(links) = &command.links {
        if links.items.len() > LINKS_MAX {
            return Err(invalid("links", format!("must be at most {LINKS_MAX}")));
        }
        links.items.iter().try_for_each(check_link)?;
    }
    let logo = command.logo.as_deref().unwrap_or_default();
    if logo.len() > LOGO_BYTES_MAX {
        return Err(invalid("logo", "must be at most 64 KiB"));
    }
    if !logo.is_empty() && image_type(logo).is_none() {
        return Err(invalid("logo", "must be a PNG, JPEG or WebP image"));
    }
    Ok(())
}

fn check_line(field: &'static str, text: &str, chars_max: usize) -> Result<(), Rejection> {
    if text.chars().count() > chars_max {
        return Err(invalid(field, format!("must be at most {chars_max} characters long")));
    }
    if is_plain(text) {
        Ok(())
    } else {
        Err(invalid(field, "must not contain control or invisible characters"))
    }
}

fn check_link(link: &BrandLink) -> Result<(), Rejection> {
    check_line("link label", &link.label, LABEL_CHARS_MAX)?;
    check_line("link URL", &link.url, URL_CHARS_MAX)?;
    if link.label.trim().is_empty() {
        return Err(invalid("link label", "must not be empty"));
    }
    if !is_allowed_url(&link.url) {
        let problem = format!("must be an https:// or mailto: URL, not \"{}\"", link.url);
        return Err(invalid("link URL", problem));
    }
    Ok(())
}

fn is_allowed_url(url: &str) -> bool {
    if url.contains(char::is_whitespace) || url.contains('\\') {
        return false;
    }
    if let Some(rest) = url.strip_prefix("https://") {
        let host = rest.split(['/', '?', '#']).next().unwrap_or_default();
        // A username can make a URL appear to lead to another host.
        return !host.is_empty() && !host.contains('@');
    }
    let mailbox = url.strip_prefix("mailto:");
    mailbox
        .and_then(|mailbox| mailbox.split_once('@'))
        .is_some_and(|(user, host)| !user.is_empty() && !host.is_empty())
}

/// Parses a lower-case `#rrggbb` colour into red, green and blue.
pub fn parse_colour(text: &str) -> Option<[u8; 3]> {
    let digits = text.strip_prefix('#')?;
    let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
    if digits.len() != 6 || !digits.bytes().all(is_digit) {
        return None;
    }
    let [_, red, green, blue] = u32::from_str_radix(digits, 16).ok()?.to_be_bytes();
    Some([red, green, blue])
}

/// Detects the media type of a raster image from its first bytes. SVG is excluded because it can
/// contain scripts.
pub fn image_type(image: &[u8]) -> Option<&'static str> {
    if image.starts_with(b"\x89PNG\r\n\x1a\n") {
        Some("image/png")
    } else if image.starts_with(b"\xff\xd8\xff") {
        Some("image/jpeg")
    } else if image.starts_with(b"RIFF") && image.get(8..12) == Some(b"WEBP".as_slice()) {
        Some("image/webp")
    } else {
        None
    }
}
