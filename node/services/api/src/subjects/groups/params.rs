//! Parses the IDs and addresses in group and notification requests.

use raftpool_ledger::view::User;

use crate::foundation::input::{shorten, trimmed};
use crate::foundation::issuer::TokenIssuer;
use crate::foundation::{ParamValue, Problem, path_params, problem};

path_params! {
    /// One group.
    OfGroup: String as u64 = id {
        /// Group ID. In read requests, 0 selects the workers that are not in any group.
        id: u64::param_schema(),
    }
    /// One contact.
    OfContact: String as u64 = id {
        /// Contact ID.
        id: u64::param_schema(),
    }
}

fn id(text: String) -> Result<u64, Problem> {
    u64::read("id", &text).map_err(|invalid_field| {
        Problem::new(problem::BAD_PATH, format!("id: {}", invalid_field.detail()))
    })
}

/// Returns a random ID for use within one account. It is positive and small enough for any JSON
/// parser.
pub(crate) fn new_id(issuer: &dyn TokenIssuer) -> u64 {
    crate::foundation::issuer::random_id(issuer) % (1 << 48) + 1
}

/// Resolves an address of the account to its canonical form. `None` becomes the empty string, which
/// the ledger treats as every address.
pub(crate) fn address(user: &User, input: Option<&str>) -> Result<String, Problem> {
    let Some(input) = input.map(trimmed) else {
        return Ok(String::new());
    };
    let mut tracked = user.addresses.iter().map(|known| &known.miner);
    let found = tracked.find(|miner| miner.eq_ignore_ascii_case(input));
    found.cloned().ok_or_else(|| {
        let input = shorten(input);
        Problem::field("address", format!("the account does not track \"{input}\""))
    })
}
