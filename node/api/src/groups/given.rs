//! Parses the IDs and addresses in group and notification requests.

use raftpool_ledger::view::User;

use crate::issuer::TokenIssuer;
use crate::parameters::Kind;
use crate::parameters::places::places;
use crate::problem::{self, Problem};
use crate::typed::{shorten, trimmed};

places! {
    /// One group.
    OfGroup: String as u64 = id {
        /// Group ID. In read requests, 0 selects the workers that are not in any group.
        id: u64::form(),
    }
    /// One contact.
    OfContact: String as u64 = id {
        /// Contact ID.
        id: u64::form(),
    }
}

fn id(text: String) -> Result<u64, Problem> {
    u64::read("id", &text)
        .map_err(|wrong| Problem::new(problem::BAD_PATH, format!("id: {}", wrong.detail())))
}

/// Returns a random ID for use within one account. It is positive and small enough for any JSON
/// parser.
pub(crate) fn new_id(issuer: &dyn TokenIssuer) -> u64 {
    crate::accounts::random_id(issuer) % (1 << 48) + 1
}

/// Returns an error for an invalid body field.
pub(crate) fn wrong(field: &str, why: impl std::fmt::Display) -> Problem {
    Problem::field(field, why)
}

/// Resolves an address of the account to its canonical form. `None` becomes the empty string, which
/// the ledger treats as every address.
pub(crate) fn address(user: &User, typed: Option<&str>) -> Result<String, Problem> {
    let Some(typed) = typed.map(trimmed) else {
        return Ok(String::new());
    };
    let mut followed = user.addresses.iter().map(|known| &known.miner);
    let found = followed.find(|miner| miner.eq_ignore_ascii_case(typed));
    found.cloned().ok_or_else(|| {
        let typed = shorten(typed);
        wrong("address", format!("the account does not track \"{typed}\""))
    })
}
