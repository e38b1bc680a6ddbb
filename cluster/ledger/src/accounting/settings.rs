//! The pool's settings: their limits, and the schemes and fees that they define.

use raftpool_proto::command::{NetworkFeePayer, Scheme, Settings};

use crate::storage::names::scheme_name;

pub use crate::accounting::check::{ADDRESS_BYTES_MAX, REASON_BYTES_MAX, WORKER_BYTES_MAX};

/// Largest PPLNS window, in thousandths of the expected work of a block.
pub const WINDOW_MILLI_MAX: u32 = 100_000;

/// Highest configurable ruin probability of the reserve, in millionths.
pub const RUIN_PER_MILLION_MAX: u32 = 500_000;

/// The names of the networks in the ledger.
pub const NETWORKS: [&str; 4] = ["mainnet", "testnet", "stagenet", "devnet"];

/// Returns whether the settings use a field that came with accounts.
pub(crate) fn uses_accounts(settings: &Settings) -> bool {
    settings.registration != 0 || settings.payout_two_approvals
}

pub(crate) fn caps_regions(settings: &Settings) -> bool {
    settings.mining_only_hashrate_max != 0
}

pub(crate) fn hides_miners(settings: &Settings) -> bool {
    settings.miners_hidden
}

pub fn pool_pays_network_fee(settings: &Settings) -> bool {
    settings.network_fee_payer() == NetworkFeePayer::Pool
}

/// All payout schemes.
pub const SCHEMES: [Scheme; 4] = [Scheme::Pplns, Scheme::Pps, Scheme::Fpps, Scheme::Solo];

/// Parses a scheme name (see [`scheme_name`]), ignoring case.
pub fn parse_scheme(name: &str) -> Option<Scheme> {
    let has_name = |scheme: &Scheme| scheme_name(*scheme).eq_ignore_ascii_case(name);
    SCHEMES.into_iter().find(has_name)
}

/// Offers exactly the given schemes.
pub fn set_offered_schemes(settings: &mut Settings, schemes: &[Scheme]) {
    settings.pplns_offered = schemes.contains(&Scheme::Pplns);
    settings.solo_offered = schemes.contains(&Scheme::Solo);
    settings.pps_offered = schemes.contains(&Scheme::Pps);
    settings.fpps_offered = schemes.contains(&Scheme::Fpps);
}

/// Returns the schemes that miners may choose for new work, in the order of [`SCHEMES`].
pub fn offered(settings: &Settings) -> impl Iterator<Item = Scheme> + '_ {
    SCHEMES.into_iter().filter(|scheme| is_offered(settings, *scheme))
}

/// Returns whether miners may choose `scheme` for new work.
pub fn is_offered(settings: &Settings, scheme: Scheme) -> bool {
    match scheme {
        Scheme::Unspecified => false,
        Scheme::Pplns => settings.pplns_offered,
        Scheme::Solo => settings.solo_offered,
        Scheme::Pps => settings.pps_offered,
        Scheme::Fpps => settings.fpps_offered,
    }
}

/// Returns the pool's fee for `scheme`.
pub fn fee_bps(settings: &Settings, scheme: Scheme) -> u32 {
    match scheme {
        Scheme::Unspecified | Scheme::Pplns => settings.pplns_fee_bps,
        Scheme::Solo => settings.solo_fee_bps,
        Scheme::Pps => settings.pps_fee_bps,
        Scheme::Fpps => settings.fpps_fee_bps,
    }
}
