//! The name under which a miner's rig is booked and shown to everybody.
//!
//! People name rigs in their own language, with signs, and at length; what is shown anywhere without
//! escaping is less than that. A name that loses something gets a mark made of all of it, so that
//! two rigs never share a record, a difficulty or a ban for looking alike afterwards.

use std::borrow::Cow;

use raftpool_ledger::text::{is_hidden, is_of_worker};

pub(crate) use raftpool_ledger::text::WORKER_CHARS_MAX as CHARS_MAX;

/// What is read of a text; what is longer than that was not written by hand.
const TEXT_CHARS_MAX: usize = 512;

const MARK_CHARS: usize = 6;
/// Without those that are taken for each other.
const MARK_ALPHABET: &[u8; 32] = b"23456789abcdefghijkmnpqrstuvwxyz";

/// What ends the name of a rig where a mail address follows; a dot or a plus may do so as well.
const SEPARATORS: &[char] = &['/', '\\', ',', ';', '|', ':', '#', '&', '?', '='];
/// Ends of names in local networks, which no mail address has.
const LOCAL_DOMAINS: [&str; 6] = ["local", "localdomain", "lan", "home", "internal", "corp"];

/// The name of a rig as its miner wrote it, in the form that is booked: at most 32 letters, digits
/// and any of `-_.:@`. A name that consists of them is its own form; blanks and what nobody sees are
/// left out; empty when there is nothing to tell a rig by. A mail address is no part of it.
pub fn worker_name(written: &str) -> String {
    let seen = |c: &char| c.is_whitespace() || !is_hidden(*c);
    let written: String = written.chars().take(TEXT_CHARS_MAX).filter(seen).collect();
    // Blanks, which addresses on the web write as a plus, set a mail address apart, but they may also
    // stand in it.
    let is_blank = |c: char| c.is_whitespace() || c == '+';
    let written = without_mail(&written).replace(is_blank, "");
    let written = without_mail(&written);
    let written = written.trim_matches(['/', '\\', ',', ';', '|']);
    let name: String = written.chars().filter(is_allowed).collect();
    if name.len() == written.len() && name.len() <= CHARS_MAX {
        return name;
    }
    let name = without_mail(&name);
    let kept = &name[..name.len().min(CHARS_MAX - MARK_CHARS - 1)];
    let kept = match kept.trim_end_matches(|c: char| !c.is_ascii_alphanumeric()) {
        "" => "rig",
        kept => kept,
    };
    format!("{kept}-{}", mark_of(written))
}

/// The form that names had before they got marks: workers of that time are known under it.
pub(crate) fn former_name(written: &str) -> String {
    let allowed = written.trim().chars().filter(is_allowed);
    allowed.take(CHARS_MAX).collect()
}

/// Leaves out mail addresses, with what sets them apart: other pools take them behind the name of
/// the rig, and here everybody would read them. What begins with a separator, as behind the address
/// that is paid, still does afterwards, unless nothing is left.
pub(crate) fn without_mail(text: &str) -> Cow<'_, str> {
    const SIGNS: [&str; 4] = ["@", "%40", "\u{ff20}", "\u{fe6b}"];
    if !SIGNS.iter().any(|sign| text.contains(sign)) {
        return text.into();
    }
    let mut rest: String = text.chars().take(TEXT_CHARS_MAX).collect();
    for sign in &SIGNS[1..] {
        rest = rest.replace(sign, SIGNS[0]);
    }
    while let Some(mail) = rest.match_indices('@').find_map(|(at, _)| mail_around(&rest, at)) {
        rest.replace_range(mail, "");
    }
    rest.into()
}

/// Where the mail address with its sign at `at` lies, and the separator before it.
fn mail_around(text: &str, at: usize) -> Option<std::ops::Range<usize>> {
    let is_of_domain = |c: char| c.is_alphanumeric() || c == '-' || c == '.';
    let behind = &text[at + 1..];
    let domain = &behind[..behind.find(|c| !is_of_domain(c)).unwrap_or(behind.len())];
    let (host, top) = domain.trim_end_matches('.').rsplit_once('.')?;
    let is_word = top.chars().count() >= 2 && top.chars().all(char::is_alphabetic);
    let is_top = is_word || top.starts_with("xn--");
    if host.is_empty() || !is_top || LOCAL_DOMAINS.contains(&&*top.to_ascii_lowercase()) {
        return None;
    }
    let before = &text[..at];
    // The first separator may be the one before the name of the rig.
    let behind_name = |found: &usize| *found > 0;
    let is_separator = |c: char| c.is_whitespace() || SEPARATORS.contains(&c);
    let start = (before.rfind(is_separator).filter(behind_name))
        .or_else(|| before.rfind('.').filter(behind_name))
        .or_else(|| before.rfind('+').filter(behind_name))
        .unwrap_or(0);
    Some(start..at + 1 + domain.len())
}

fn is_allowed(c: &char) -> bool {
    is_of_worker(*c)
}

/// Thirty bits of a name: a miner's rigs differ in them.
fn mark_of(name: &str) -> String {
    let hash = blake3::hash(name.as_bytes());
    let signs = hash.as_bytes().iter().take(MARK_CHARS);
    signs.map(|byte| char::from(MARK_ALPHABET[usize::from(byte % 32)])).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use super::*;

    #[test]
    fn names_that_can_be_shown_are_their_own() {
        for name in ["rig1", "Rig.1-a_b:c", "root@rig1", "root@rig1.lan", "5", &"w".repeat(32)] {
            assert_eq!(worker_name(name), name);
            assert_eq!(former_name(name), name);
        }
        // As the official proxy names itself, and as they are copied from pages.
        for (written, name) in [
            ("rig v1.1.0", "rigv1.1.0"),
            ("rig+v1.1.0", "rigv1.1.0"),
            (" rig\t1 ", "rig1"),
            ("\u{200e}rig\u{200b}1\u{202e}\u{feff}", "rig1"),
            ("rig\u{0}\u{7}1", "rig1"),
            ("/rig1/", "rig1"),
            ("", ""),
            (" \u{202e}\u{2066} ", ""),
        ] {
            assert_eq!(worker_name(written), name, "{written:?}");
        }
    }

    #[test]
    fn different_rigs_stay_different() {
        let long = "ip-10-0-0-1.eu-central-1.compute.internal";
        let names = [
            "Гараж",
            "Чердак",
            "rig#5",
            "rig(5)",
            "rig5",
            "rig/5",
            "räch",
            "rach",
            "rch",
            "车库",
            "rig",
            "🚀",
            "🚀🚀",
            long,
            &long[1..],
            &long[..32],
        ];
        let booked: HashSet<_> = names.iter().map(|name| worker_name(name)).collect();
        assert_eq!(booked.len(), names.len(), "{booked:?}");
        for name in booked {
            assert!((1..=CHARS_MAX).contains(&name.len()) && name.chars().all(|c| is_allowed(&c)));
            assert_eq!(worker_name(&name), name, "it can be said as it is shown");
        }
        assert!(worker_name("rig#5").starts_with("rig5-"));
        assert!(worker_name("Гараж").starts_with("rig-"));
        assert!(worker_name(long).starts_with("ip-10-0-0-1.eu-central-1-"));
    }

    #[test]
    fn a_mail_address_is_left_out_however_it_is_set_apart() {
        for separator in ["/", ".", ":", ",", ";", "|", "#", " ", "+", "\\", "&", "?", " / "] {
            for mail in ["anna@mail.example", "anna%40mail.example", "anna\u{ff20}mail.co.example"]
            {
                let written = format!("rig1{separator}{mail}");
                assert_eq!(worker_name(&written), "rig1", "{written}");
            }
        }
        for (written, name) in [
            ("rig1/anna.b+x@mail.example", "rig1"),
            ("anna@mail.example/rig1", "rig1"),
            ("anna@mail.example", ""),
            ("rig1/anna @ mail.example", "rig1"),
            ("rig1/anna@ma\u{200b}il.example", "rig1"),
            ("a@mail.example b@mail.example", ""),
            ("rig1/анна@почта.рф", "rig1"),
        ] {
            assert_eq!(worker_name(written), name, "{written}");
        }
        for (behind_address, rest) in [
            (".rig1/anna@mail.example+5000", ".rig1+5000"),
            ("/rig1/anna@mail.example", "/rig1"),
            (".rig1.anna+x@mail.example", ".rig1"),
            (".rig1+5000/anna+x@mail.example", ".rig1+5000"),
            ("/rig1.anna@mail.example", "/rig1"),
            (".anna@mail.example/rig1", "/rig1"),
            (".rig@home", ".rig@home"),
        ] {
            assert_eq!(without_mail(behind_address), rest, "{behind_address}");
        }
    }
}
