//! Parses the user names and passwords of miners.
//!
//! A user name is `address` or `solo:address`, followed in any order by `.worker` (or `/worker`)
//! and `+difficulty`. It may include an email address, or a secret after the worker and a slash,
//! which other pools request and this pool discards.
//!
//! A password is a list of `key=value` parts and bare tokens; unknown parts, such
//! as the customary `x`, are skipped. Options that affect how a miner is paid are never skipped, so
//! an unknown scheme is an error. An invalid difficulty is ignored with a remark. A referral code
//! is `ref=CODE` in the password, or `+ref=CODE` in the user name.

use raftpool_ledger::command::{NameSource, Scheme};
use raftpool_ledger::settings::parse_scheme;
use raftpool_ledger::tokens::{TOKEN_PREFIX, token_hash};
use raftpool_ledger::view::scheme_name;

use crate::login::difficulty_text;
use crate::login::referral::code_of_option;
use crate::login::worker_name::{
    CHARS_MAX, former_name, name_with_secret, strip_emails, worker_name,
};
use crate::protocol::rejection::RejectionKind;

pub use raftpool_ledger::text::DEFAULT_WORKER;

/// Maximum number of remarks about one login.
const REMARKS_MAX: usize = 3;

/// A parsed login, not yet checked against the chain or the ledger.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Login {
    /// Not yet validated.
    pub address: String,
    /// The worker's name as it is recorded.
    pub worker: String,
    /// Unspecified for a coin whose passwords name no workers.
    pub(crate) name_source: NameSource,
    /// The other names under which earlier versions recorded the worker, newest first.
    pub(crate) former_workers: Vec<String>,
    /// Whether the user name seems to include a payment ID; see [`super::cryptonote`].
    pub(crate) has_payment_id: bool,
    /// A difficulty that is never adjusted.
    pub fixed_difficulty: Option<u64>,
    /// The difficulty at which adjustment starts.
    pub starting_difficulty: Option<u64>,
    /// The requested reward scheme.
    pub scheme: Option<Scheme>,
    /// The hash of the token; the token itself is never stored.
    pub(crate) token_hash: Option<[u8; 32]>,
    /// Not yet validated.
    pub referral_code: Option<String>,
    /// Messages for the miner about parameters that were adjusted or ignored.
    pub remarks: Vec<String>,
}

/// Parses the parameters of an authorize request.
///
/// # Errors
///
/// Returns the kind of the error and a message for the miner.
pub fn parse(
    user: &str,
    worker: Option<&str>,
    password: Option<&str>,
) -> Result<Login, (RejectionKind, String)> {
    let (scheme, user) = split_scheme(user);
    let (address, suffix) = split_user(user);
    let mut login = Login { address: address.to_owned(), scheme, ..Login::default() };
    if login.address.is_empty() {
        let problem = "the username must begin with your wallet address";
        return Err((RejectionKind::Address, problem.to_owned()));
    }
    let kept = strip_emails(suffix);
    let suffixes = Suffixes::read(&kept, worker_name);
    for option in suffixes.options {
        if let Some(code) = code_of_option(option) {
            login.referral_code = Some(code);
            continue;
        }
        let difficulty = login.read_difficulty(option);
        login.fixed_difficulty = difficulty.or(login.fixed_difficulty);
    }
    if let Some(password) = password {
        login.read_password(password).map_err(|problem| (RejectionKind::Scheme, problem))?;
    }
    let worker = worker.unwrap_or_default();
    let former = Suffixes::read(suffix, former_name).worker;
    let raw_name = suffixes.worker.unwrap_or(worker);
    login.set_worker(raw_name);
    if raw_name.trim().is_empty() && former.is_some_and(|former| strip_emails(former) != former) {
        // The name may be a real rig name, so tell its owner where to find the rig.
        login.remark(format!(
            "worker names that look like email addresses are hidden: this rig appears as \
             \"{DEFAULT_WORKER}\""
        ));
    }
    login.add_former_worker(&name_with_secret(raw_name));
    login.add_former_worker(&former_name(former.unwrap_or(worker)));
    // Worker names are public.
    if login.worker.split(['.', ':', '@']).any(|part| part.starts_with(TOKEN_PREFIX)) {
        let problem = "a token cannot be used as a worker name: use it as the password";
        return Err((RejectionKind::Login, problem.to_owned()));
    }
    Ok(login)
}

/// Splits off the scheme before an address, as in `solo:ADDRESS`, from the rest of the user name.
pub fn split_scheme(user: &str) -> (Option<Scheme>, &str) {
    let prefixed = user.split_once(':').and_then(|(prefix, rest)| {
        let scheme = parse_scheme(prefix.trim())?;
        Some((Some(scheme), rest.trim_start()))
    });
    prefixed.unwrap_or((None, user.trim_start()))
}

/// Splits off the difficulty from a user name in xelis-pool's format, `ADDRESS.DIFFICULTY`.
pub(crate) fn split_dot_difficulty(user: &str) -> (&str, Option<u64>) {
    let split = user.split_once('.').and_then(|(address, digits)| {
        let digits = digits.trim_end();
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        let difficulty = digits.parse::<u64>().ok().filter(|_| is_number)?;
        Some((address, (difficulty > 0).then_some(difficulty)))
    });
    split.unwrap_or((user, None))
}

/// Splits a user name into the leading address and the remainder.
pub(super) fn split_user(user: &str) -> (&str, &str) {
    let user = user.trim();
    let end = user.find(['.', '/', '+']).unwrap_or(user.len());
    (user[..end].trim_end(), &user[end..])
}

/// The parts of a user name that follow the address.
struct Suffixes<'a> {
    /// The first part that yields a worker name.
    worker: Option<&'a str>,
    /// The parts after a plus: difficulties and referral codes.
    options: Vec<&'a str>,
}

impl<'a> Suffixes<'a> {
    /// `name_of` converts a part to a worker name, which may be empty.
    fn read(mut rest: &'a str, name_of: fn(&str) -> String) -> Self {
        let mut worker = None;
        let mut options = Vec::new();
        while let Some(separator) = rest.chars().next() {
            let body = &rest[separator.len_utf8()..];
            // A worker's name may contain dots and slashes; only a plus ends it.
            let end = match separator {
                '+' => body.find(['.', '/', '+']),
                _ => body.find('+'),
            }
            .unwrap_or(body.len());
            let (part, next) = body.split_at(end);
            if separator == '+' {
                options.push(part);
            } else if worker.is_none() && !name_of(part).is_empty() {
                worker = Some(part);
            }
            rest = next;
        }
        Self { worker, options }
    }
}

impl Login {
    fn remark(&mut self, remark: String) {
        if self.remarks.len() < REMARKS_MAX {
            self.remarks.push(remark);
        }
    }

    /// Sets the worker name from the miner's raw input.
    fn set_worker(&mut self, raw_name: &str) {
        self.worker = worker_name(raw_name);
        if self.worker.is_empty() {
            DEFAULT_WORKER.clone_into(&mut self.worker);
        }
        let raw_name = raw_name.trim();
        if !raw_name.is_empty() && raw_name != self.worker {
            self.remark(format!("this rig appears as \"{}\"", self.worker));
        }
    }

    fn add_former_worker(&mut self, former: &str) {
        let former = if former.is_empty() { DEFAULT_WORKER } else { former };
        if former != self.worker {
            self.former_workers.push(former.to_owned());
        }
    }

    fn read_password(&mut self, password: &str) -> Result<(), String> {
        // Ignore whitespace around an equals sign.
        let pairs: Vec<_> = password.split('=').map(str::trim).collect();
        let password = pairs.join("=");
        let mut rest = password.as_str();
        while !rest.is_empty() {
            let end = rest.find(is_password_separator).unwrap_or(rest.len());
            let part = &rest[..end];
            let end = self.read_part(part, rest)?.unwrap_or(end);
            rest = rest[end..].trim_start_matches(is_password_separator);
        }
        Ok(())
    }

    /// Parses one part of a password. Returns its end in `rest` if that may differ from the end of
    /// `part`, because a number can contain commas and spaces.
    fn read_part(&mut self, part: &str, rest: &str) -> Result<Option<usize>, String> {
        let separator = part.find('=').or_else(|| {
            let colon = part.find(':')?;
            DifficultyOption::of(&part[..colon]).map(|_| colon)
        });
        let Some(separator) = separator else {
            if part.starts_with(TOKEN_PREFIX) {
                self.token_hash = Some(token_hash(part));
            } else if parse_scheme(part) == Some(Scheme::Solo) {
                self.choose(Scheme::Solo)?;
            }
            return Ok(None);
        };
        let key = &part[..separator];
        let value = part[separator + 1..].trim();
        if let Some(option) = DifficultyOption::of(key) {
            let begin = separator + 1;
            let end = begin + difficulty_text::length(&rest[begin..]);
            let difficulty = self.read_difficulty(&rest[begin..end]);
            match option {
                DifficultyOption::Fixed => {
                    self.fixed_difficulty = self.fixed_difficulty.or(difficulty);
                }
                DifficultyOption::Starting => self.starting_difficulty = difficulty,
            }
            return Ok(Some(end));
        }
        match &*key.trim().to_ascii_lowercase() {
            "scheme" => self.choose(read_scheme(value)?)?,
            // Other pools use this key for further modes that are unrelated to the scheme.
            "m" if parse_scheme(value) == Some(Scheme::Solo) => self.choose(Scheme::Solo)?,
            "ref" => self.referral_code = code_of_option(part),
            "token" if !value.is_empty() => self.token_hash = Some(token_hash(value)),
            _ => {}
        }
        Ok(None)
    }

    fn choose(&mut self, scheme: Scheme) -> Result<(), String> {
        match self.scheme.replace(scheme) {
            Some(other) if other != scheme => Err(format!(
                "the login names two schemes, {} and {}; remove one",
                scheme_name(other),
                scheme_name(scheme)
            )),
            _ => Ok(()),
        }
    }

    /// Parses a difficulty. Returns `None` if it is empty, 0 or invalid, and adds a remark if it is
    /// invalid.
    fn read_difficulty(&mut self, text: &str) -> Option<u64> {
        let difficulty = difficulty_text::read(text);
        if difficulty.is_none() && !text.trim().is_empty() {
            let shown = shorten(text);
            self.remark(format!(
                "invalid difficulty \"{shown}\" was ignored; use a value such as 5000 or 5k"
            ));
        }
        difficulty.filter(|difficulty| *difficulty > 0)
    }
}

/// The kind of difficulty that a password option sets.
enum DifficultyOption {
    Fixed,
    Starting,
}

impl DifficultyOption {
    fn of(key: &str) -> Option<Self> {
        match &*key.trim().to_ascii_lowercase() {
            "d" | "diff" | "difficulty" => Some(Self::Fixed),
            "sd" | "startdiff" => Some(Self::Starting),
            _ => None,
        }
    }
}

/// Returns whether a password option with this key sets a difficulty.
pub fn is_difficulty(key: &str) -> bool {
    DifficultyOption::of(key).is_some()
}

/// Returns whether `c` separates the parts of a password.
pub fn is_password_separator(c: char) -> bool {
    c == ',' || c == ';' || c.is_whitespace()
}

fn read_scheme(text: &str) -> Result<Scheme, String> {
    parse_scheme(text).ok_or_else(|| {
        let shown = shorten(text);
        format!("unknown scheme `{shown}`: expected pplns, pps, fpps or solo")
    })
}

/// Truncates and sanitizes a miner's input so that it can be echoed.
fn shorten(text: &str) -> String {
    text.chars().take(CHARS_MAX).filter(char::is_ascii_graphic).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn login(
        user: &str,
        worker: Option<&str>,
        password: Option<&str>,
    ) -> (String, String, Option<u64>) {
        let login = parse(user, worker, password).unwrap();
        (login.address, login.worker, login.fixed_difficulty)
    }

    #[test]
    fn user_name_variants_are_parsed() {
        let is = |user: &str, worker: &str, difficulty: Option<u64>| {
            assert_eq!(
                login(user, None, None),
                ("xel:abc".into(), worker.into(), difficulty),
                "{user}"
            );
        };
        is("xel:abc", "default", None);
        is("  xel:abc ", "default", None);
        is("xel:abc.rig1", "rig1", None);
        is("xel:abc/rig1", "rig1", None);
        is("xel:abc+5000", "default", Some(5000));
        is("xel:abc.rig1+5000", "rig1", Some(5000));
        is("xel:abc+5000.rig1", "rig1", Some(5000));
        is("xel:abc+5000/rig1", "rig1", Some(5000));
        is("xel:abc.rig.1+7", "rig.1", Some(7));
        is("xel:abc.", "default", None);
        is("xel:abc+", "default", None);
        is("xel:abc+junk.rig1", "rig1", None);
        is("xel:abc+0", "default", None);
        is("xel:abc.rig\u{7} 1", "rig1", None);
        is("xel:abc +5k", "default", Some(5000));
        is("xel:abc+5,000.rig1", "rig1", Some(5000));
        is("xel:abc.rig1+5k", "rig1", Some(5000));
        is("xel:abc.rig1/anna@mail.example", "rig1", None);
        is("xel:abc.rig1/anna+x@mail.example+5k", "rig1", Some(5000));
        is("xel:abc/anna@mail.example", "default", None);
    }

    #[test]
    fn worker_in_the_user_name_overrides_the_parameter() {
        assert_eq!(login("xel:abc.a", Some("b"), None).1, "a");
        assert_eq!(login("xel:abc", Some("b"), None).1, "b");
        assert_eq!(login("xel:abc", Some(" "), None).1, "default");
        assert_eq!(login("xel:abc", Some(&"w".repeat(500)), None).1.len(), CHARS_MAX);
    }

    #[test]
    fn password_options_are_parsed() {
        let difficulty = |password| login("xel:abc", None, Some(password)).2;
        assert_eq!(difficulty("x"), None);
        assert_eq!(difficulty(""), None);
        assert_eq!(difficulty("d=500"), Some(500));
        assert_eq!(difficulty("x,diff=500.5"), Some(500));
        assert_eq!(difficulty("D=500;scheme=solo"), Some(500));
        for same in [
            "d=5,000",
            "d=5k",
            "d = 5000",
            "x, diff = 5 000",
            "d:5000",
            "Difficulty=5000;x",
            "d=5,000,scheme=solo",
            "d=5'000 scheme=solo",
            "x d=5,000",
        ] {
            assert_eq!(difficulty(same), Some(5_000), "{same}");
        }
        assert_eq!(difficulty("d=5,x"), Some(5));
        assert_eq!(difficulty("d=-1"), None);
        assert_eq!(difficulty("d=99999999999999999999999"), None);
        assert_eq!(login("xel:abc+7", None, Some("d=500")).2, Some(7));

        let parsed = parse("xel:abc", None, Some("sd=300,scheme=SOLO")).unwrap();
        assert_eq!(parsed.starting_difficulty, Some(300));
        assert_eq!(parsed.fixed_difficulty, None);
        assert_eq!(parsed.scheme, Some(Scheme::Solo));
        let (kind, error) = parse("xel:abc", None, Some("scheme=prop")).unwrap_err();
        assert_eq!(kind, RejectionKind::Scheme);
        assert!(error.contains("prop") && error.contains("fpps or solo"));
    }

    #[test]
    fn adjusted_parameters_produce_remarks() {
        let remarks = |user: &str, password| parse(user, None, Some(password)).unwrap().remarks;
        for (user, password) in [
            ("xel:abc.rig1+5k", "x"),
            ("xel:abc", "d=5,000"),
            ("xel:abc+", "d=,sd=0"),
            ("xel:abc.rig1", "c=XEL,d=0"),
        ] {
            assert_eq!(remarks(user, password), [""; 0], "{user} {password}");
        }
        for (user, password, expected) in [
            ("xel:abc+5x", "x", "\"5x\""),
            ("xel:abc", "d=many", "\"many\""),
            ("xel:abc", "d=99999999999999999999999", "999"),
            ("xel:abc.rig#5", "x", "appears as \"rig5-"),
            ("xel:abc.rig@node1.farm", "x", "appears as \"default\""),
            ("xel:abc.rig1/anna@mail.example", "x", ""),
        ] {
            let remarks = remarks(user, password).concat();
            assert!(remarks.contains(expected) && !remarks.contains('@'), "{remarks}");
        }
    }

    #[test]
    fn legacy_worker_name_is_kept_when_it_differs() {
        let former = |user| parse(user, None, None).unwrap().former_workers.pop();
        for same in ["xel:abc", "xel:abc.rig1", "xel:abc.rig v1.1.0", "xel:abc+5"] {
            assert_eq!(former(same), None, "{same}");
        }
        for (user, set_worker) in [
            ("xel:abc.rig#5", "rig5"),
            ("xel:abc.Гараж", "default"),
            ("xel:abc.rig1/anna@mail.example", "rig1anna@mail.example"),
            ("xel:abc.rig@node1.farm", "rig@node1.farm"),
        ] {
            assert_eq!(former(user).as_deref(), Some(set_worker), "{user}");
        }
    }

    #[test]
    fn secret_after_a_slash_affects_nothing_but_the_former_names() {
        for secret in ["Hunter2024", "a/b.c", "p&ss w0rd", "P@ss.word!9", "rpt_x", &"s".repeat(99)]
        {
            for (user, worker) in [
                ("xel:abc.rig7/SECRET+5000", None),
                ("xel:abc/rig7/SECRET+5000", None),
                ("xel:abc+5000.rig7/SECRET", None),
                ("xel:abc+5000", Some("rig7/SECRET".replace("SECRET", secret))),
            ] {
                let user = user.replace("SECRET", secret);
                let parsed = parse(&user, worker.as_deref(), None).unwrap();
                assert_eq!((&*parsed.worker, parsed.fixed_difficulty), ("rig7", Some(5000)));
                assert_eq!(parsed.remarks, ["this rig appears as \"rig7\""], "{user}");
            }
        }
        assert_eq!(
            login("xel:abc.rig#7/Hunter2024", None, None),
            login("xel:abc.rig#7", None, None)
        );
        let former = parse("xel:abc.rig7/Hunter2024", None, None).unwrap().former_workers;
        assert_eq!(former, ["rig7Hunter2024-mezdvb", "rig7Hunter2024"]);
    }

    #[test]
    fn tokens_are_found_bare_or_named_among_other_parts() {
        let hash = |password| parse("xel:abc", None, Some(password)).unwrap().token_hash;
        let expected = Some(token_hash("rpt_aB-_9"));
        assert_eq!(hash("rpt_aB-_9"), expected);
        assert_eq!(hash("token=rpt_aB-_9"), expected);
        assert_eq!(hash("d=5, Token=rpt_aB-_9;scheme=solo"), expected);
        assert_eq!(hash("x rpt_aB-_9"), expected);
        assert_ne!(hash("token=RPT_aB-_9"), expected);
        assert_eq!(hash("token=other"), Some(token_hash("other")));
        for none in ["x", "", "token=", "token", "rpt", "worker=rpt_aB-_9"] {
            assert_eq!(hash(none), None, "{none}");
        }
        for (user, worker) in [("xel:abc.rpt_aB-_9", None), ("xel:abc", Some("rpt_aB-_9"))] {
            let (_, error) = parse(user, worker, Some("x")).unwrap_err();
            assert!(error.contains("password") && !error.contains("aB"), "{error}");
        }
    }

    #[test]
    fn solo_is_selected_as_at_other_pools() {
        let read = |user, password| {
            let login = parse(user, None, Some(password))?;
            assert_eq!((&*login.address, &*login.worker), ("xel:abc", "rig"));
            Ok::<_, (RejectionKind, String)>(login.scheme)
        };
        for (user, password) in [
            ("solo:xel:abc.rig", "x"),
            (" SOLO: xel:abc.rig", "m=solo"),
            ("xel:abc.rig", "solo"),
            ("xel:abc.rig", "d=5000;Solo"),
            ("xel:abc.rig", "c=XEL,M = solo"),
        ] {
            assert_eq!(read(user, password), Ok(Some(Scheme::Solo)), "{password}");
        }
        for password in ["x", "solo1", "nosolo", "m=party", "id=solo"] {
            assert_eq!(read("xel:abc.rig", password), Ok(None), "{password}");
        }
        let (kind, problem) = read("solo:xel:abc.rig", "scheme=pplns").unwrap_err();
        assert!(kind == RejectionKind::Scheme && problem.contains("solo and pplns"));
    }

    #[test]
    fn only_a_number_after_the_dot_is_a_difficulty() {
        assert_eq!(split_dot_difficulty("xel:abc.5000"), ("xel:abc", Some(5000)));
        assert_eq!(split_dot_difficulty("xel:abc.0"), ("xel:abc", None));
        for user in ["xel:abc", "xel:abc.", "xel:abc.rig1", "xel:abc.+5", "xel:abc.1.2"] {
            assert_eq!(split_dot_difficulty(user), (user, None));
        }
    }

    #[test]
    fn missing_address_is_rejected() {
        assert!(parse(".rig", None, None).is_err());
        assert!(parse("", None, None).is_err());
    }
}
