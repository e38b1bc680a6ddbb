//! The referral code of a login. A code that cannot be applied is ignored and never causes the
//! login to be rejected.

use std::sync::Arc;

use raftpool_ledger::StateError;
use raftpool_ledger::view::LedgerView;

/// Maximum number of characters that are kept of a code; valid codes are shorter.
const CHARS_MAX: usize = 32;

/// The status of a login's referral code.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Referral {
    /// There is no code, or the address is already known. Miners keep the code in their
    /// configuration, so the latter is not worth a message.
    Absent,
    /// Shares carry the code until one is accepted.
    Pending(Arc<str>),
    /// The address is new, but the code cannot be applied, for this reason.
    Ignored(&'static str),
}

impl Referral {
    pub(crate) fn read(
        view: &LedgerView<'_>,
        address: &str,
        code: Option<&str>,
    ) -> Result<Self, StateError> {
        let Some(code) = code else {
            return Ok(Self::Absent);
        };
        Ok(if view.miner_number(address)?.is_some() {
            Self::Absent
        } else if !view.is_referral_code_valid(code)? {
            Self::Ignored("the referral code was ignored: it is not valid on this pool")
        } else {
            Self::Pending(code.into())
        })
    }
}

/// Extracts the code from an option such as `ref=CODE`, ignoring case and punctuation.
pub(crate) fn code_of_option(option: &str) -> Option<String> {
    let (key, value) = option.split_once('=')?;
    let letters = value.chars().filter(char::is_ascii_alphanumeric);
    let is_referral = key.trim().eq_ignore_ascii_case("ref");
    is_referral.then(|| letters.take(CHARS_MAX).collect::<String>().to_ascii_lowercase())
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::by_user::Change;
    use raftpool_ledger::command::{Incentives, SetReferrer, Settings};
    use raftpool_ledger::state::{MemoryState, Overlay};
    use raftpool_ledger::testing::{
        as_user, change_settings, credit_shares, finalize_version, follow_address, register_user,
        sample_settings, sample_share,
    };
    use raftpool_ledger::{EntryContext, apply, compose};

    use super::*;
    use crate::login::username::parse;

    const CODE: &str = "abcd2345";

    #[test]
    fn a_code_is_read_from_the_password_or_the_username() {
        for (user, password) in [
            ("xel:abc.rig+5000", "ref=abcd2345"),
            ("xel:abc.rig", "d=5,000, REF = ABCD-2345;x"),
            ("xel:abc.rig+5000+ref=abcd2345", "x"),
            ("xel:abc+Ref=abcd2345.rig", "d=5000"),
        ] {
            let login = parse(user, None, Some(password)).unwrap();
            assert_eq!(login.referral_code.as_deref(), Some(CODE), "{user}");
            assert_eq!((&*login.address, &*login.worker), ("xel:abc", "rig"));
            assert_eq!(login.fixed_difficulty, Some(5_000));
            assert_eq!(login.remarks, [""; 0]);
        }
    }

    #[test]
    fn a_malformed_code_does_not_reject_the_login() {
        for password in ["ref=", "ref==", "ref=\u{0}ä", &format!("ref={}", "a".repeat(999))] {
            let login = parse("xel:abc", None, Some(password)).unwrap();
            assert!(login.referral_code.unwrap().len() <= CHARS_MAX);
        }
    }

    /// Creates a pool in which the address `old` has mined and receives the commissions of
    /// [`CODE`].
    fn pool() -> MemoryState {
        let incentives = Incentives { referral_bps: 1_000, ..Incentives::default() };
        let referrer = SetReferrer { code: CODE.into(), payee: "old".into() };
        let log = [
            change_settings(sample_settings()),
            finalize_version(1),
            change_settings(Settings { incentives: Some(incentives.into()), ..sample_settings() }),
            credit_shares(1, vec![sample_share("old", 1, 100)]),
            register_user(1, "farm", "s"),
            follow_address("s", "old"),
            as_user("s", Change::SetReferrer(referrer)),
        ];
        let mut state = MemoryState::default();
        for (body, index) in log.into_iter().zip(1..) {
            let mut overlay = Overlay::new(&state);
            let entry = EntryContext { index, term: 1 };
            apply(&mut overlay, entry, &compose("test", 86_400_000, body)).unwrap();
            let changes = overlay.into_changes();
            state.commit(changes);
        }
        state
    }

    #[test]
    fn code_applies_only_if_valid_for_a_new_address() {
        let read =
            |address, code| Referral::read(&LedgerView::new(&pool()), address, code).unwrap();
        assert_eq!(read("new", Some(CODE)), Referral::Pending(CODE.into()));
        assert_eq!(read("new", None), Referral::Absent);
        assert_eq!(read("old", Some(CODE)), Referral::Absent);
        for code in ["invented", ""] {
            let referral = read("new", Some(code));
            assert!(matches!(referral, Referral::Ignored(_)), "{code}");
        }
    }
}
