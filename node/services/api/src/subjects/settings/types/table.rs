//! The single definition of the pool settings. The configuration section, its reference
//! documentation, the admin socket's format and the panel's form are all generated from it.

use std::collections::BTreeMap;

use raftpool_ledger::coin::CoinParams;
use raftpool_ledger::command::{NetworkFeePayer, Registration, Scheme, SecondFactorRule, Settings};
use raftpool_ledger::settings::{offered, set_offered_schemes};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::gateway::{self, GatewaySection};
use super::incentives::IncentivesSection;
use super::values::Input::{self, Amount, AmountOrNone, Fixed, Number, OneOf, SomeOf, Switch};
use super::values::{SettingField, several};
use crate::foundation::choice::Choice;

const PERCENT: Input = Number(2);
const SCHEMES: &[(&str, &str)] =
    &[("pplns", "PPLNS"), ("solo", "Solo"), ("pps", "PPS"), ("fpps", "FPPS")];

/// Settings that apply to all coins and are stored only with the default coin.
const POOL_WIDE: [&str; 2] = ["registration", "operator_second_factor"];

/// Returns the fields of the panel's settings form for a coin.
pub(crate) fn fields(params: &CoinParams) -> Vec<SettingField> {
    let mut fields = all_fields(params.currency.symbol());
    fields.retain(|field| params.id.is_default() || !POOL_WIDE.contains(&field.key));
    let expand = |field: SettingField| match field.key {
        "gateway" => gateway::fields(field.group),
        _ => vec![field],
    };
    fields.into_iter().flat_map(expand).collect()
}

/// A tenth of a coin.
fn default_threshold_atomic(params: &CoinParams) -> u64 {
    params.currency.one_atomic().div_ceil(10)
}

/// Generates the settings section and form. Each row has the reference documentation, a field of
/// the ledger's [`Settings`], its type and default in the configuration, and its input, label and
/// optional hint in the panel.
macro_rules! settings {
    ($($group:literal {$(
        $(#[$about:meta])+
        $key:ident: $kind:ty = $default:expr, $input:expr, $label:literal $(, $hint:literal)?;
    )+})+) => {
        /// `[settings]`: read when the cluster is bootstrapped, and by `raftpool pool apply`.
        #[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields, default)]
        pub struct SettingsSection {
            /// Reward schemes that miners can select.
            #[serde(deserialize_with = "several")]
            pub schemes: Vec<Choice<Scheme>>,
            $($($(#[$about])+ pub $key: $kind,)+)+
        }

        /// Every setting, in the order in which they are listed.
        pub(super) const KEYS: &[&str] =
            &["network", "pool_address", "schemes", $($(stringify!($key),)+)+];

        impl Default for SettingsSection {
            fn default() -> Self {
                let schemes = vec![Choice(Scheme::Pplns), Choice(Scheme::Solo)];
                Self { schemes, $($($key: $default,)+)+ }
            }
        }

        impl From<Settings> for SettingsSection {
            fn from(held: Settings) -> Self {
                let schemes = offered(&held).map(Choice).collect();
                Self { schemes, $($($key: held.$key.into(),)+)+ }
            }
        }

        impl SettingsSection {
            /// Converts to the ledger's representation. Validation is left to the ledger.
            pub fn held(self, network: String, pool_address: String) -> Settings {
                let mut held = Settings {
                    network,
                    pool_address,
                    $($($key: self.$key.into(),)+)+
                    ..Settings::default()
                };
                set_offered_schemes(&mut held, &Vec::from_iter(self.schemes.iter().map(|scheme| scheme.0)));
                held
            }
        }

        fn all_fields(symbol: &str) -> Vec<SettingField> {
            let field = |group, key, input: Input, label: &str, hint| {
                let label = match input {
                    Amount | AmountOrNone => format!("{label} ({symbol})"),
                    _ => label.to_owned(),
                };
                SettingField { group, key, input, label, hint }
            };
            vec![
                field("Schemes and fees", "schemes", SomeOf(SCHEMES), "Schemes offered", ""),
                $($(field($group, stringify!($key), $input, $label, concat!($($hint)?)),)+)+
                field("Fixed", "network", Fixed, "Network", ""),
                field("Fixed", "pool_address", Fixed, "Pool wallet address", ""),
            ]
        }
    };
}

settings! {
    "Schemes and fees" {
        /// Reward scheme for miners that do not select one.
        default_scheme: Choice<Scheme> = Choice(Scheme::Pplns), OneOf(SCHEMES), "Default scheme";
        /// Size of the PPLNS window, in thousandths of a block's expected work.
        pplns_window_milli: u32 = 2_000, Number(3), "PPLNS window (blocks)";
        /// PPLNS fee, in hundredths of a percent.
        pplns_fee_bps: u32 = 100, PERCENT, "PPLNS fee (%)";
        /// Solo mining fee, in hundredths of a percent.
        solo_fee_bps: u32 = 100, PERCENT, "Solo fee (%)";
        /// PPS fee, in hundredths of a percent.
        pps_fee_bps: u32 = 200, PERCENT, "PPS fee (%)";
        /// FPPS fee, in hundredths of a percent.
        fpps_fee_bps: u32 = 300, PERCENT, "FPPS fee (%)";
        /// Portion of the pool's fees that is allocated to donations, in hundredths of a percent.
        donation_bps: u32 = 0, PERCENT, "Donation (% of fees)";
    }
    "Fee recipients" {
        /// Addresses to which the pool's fees are credited once a day (at most 16), with their shares
        /// in hundredths of a percent. The shares must add up to 10000.
        fee_recipients_bps: BTreeMap<String, u32> = BTreeMap::new(),
            Input::Recipients, "Fee recipients",
            "The pool’s fees are credited to these addresses once a day. The shares must add up to 100%.";
    }
    "Payouts" {
        /// Payout threshold: the smallest automatic transfer, in atomic units.
        payout_threshold_atomic: u64 = default_threshold_atomic(&CoinParams::DEFAULT),
            Amount, "Minimum payout";
        /// Minimum time between payouts, in milliseconds.
        payout_interval_ms: u64 = 3_600_000, Number(3), "Payout interval (seconds)";
        /// Maximum number of recipients per transaction.
        payout_payees_max: u32 = CoinParams::DEFAULT.payees_max,
            Number(0), "Maximum recipients per payout";
        /// Maximum total debited from balances by payouts per UTC day, in atomic units. 0 means no
        /// limit.
        payout_daily_limit_atomic: u64 = 0, Amount, "Daily limit", "Enter 0 for no limit.";
        /// Payouts above this amount, in atomic units, require operator approval. If unset, no
        /// payout requires approval; with 0, every payout does.
        payout_approval_above_atomic: Option<u64> = None,
            AmountOrNone, "Approval above",
            "Leave empty to disable approvals. Enter 0 to require approval for every payout.";
        /// Whether a payout that requires approval must be approved by two operators.
        payout_two_approvals: bool = false,
            Switch(&[("false", "One operator"), ("true", "Two operators")]), "Approvals needed";
        /// The party that pays the network fee of payouts: "miners" or "pool".
        network_fee_payer: Choice<NetworkFeePayer> = Choice(NetworkFeePayer::Miners),
            OneOf(&[("miners", "Miners"), ("pool", "Pool")]), "Network fee paid by";
    }
    "Reserve" {
        /// Accepted probability that the PPS and FPPS reserve is ever exhausted, in millionths. The
        /// required reserve is calculated from this value.
        reserve_ruin_per_million: u32 = 1_000, Number(4), "Accepted risk of ruin (%)";
        /// Reserve floor, in atomic units. While the reserve is below it, new PPS and FPPS work is
        /// credited under PPLNS.
        reserve_floor_atomic: u64 = 0,
            Amount, "Floor",
            "While the reserve is below this amount, new work is credited under PPLNS.";
    }
    "Incentives" {
        /// Incentives funded from pool fees: rebates, referral commissions and a bonus. All are
        /// disabled by default.
        incentives: IncentivesSection = IncentivesSection::default(), Input::Incentives, "Incentives";
    }
    "Privacy" {
        /// Whether all miners are hidden from public lists.
        miners_hidden: bool = false,
            Switch(&[("false", "Public"), ("true", "Hidden")]), "Miners’ addresses",
            "Applies to past blocks and payouts too.";
    }
    "History" {
        /// Number of days with work for which the ledger keeps full detail: 100 to 36500, or 0 for
        /// the default of 120. Older months are moved to the archive and are still served.
        history_days: u32 = 0, Number(0), "Full detail (days)", "Enter 0 for the default of 120 days.";
        /// Whether the ledger keeps all history instead of moving it to the archive.
        history_forever: bool = false,
            Switch(&[("false", "Move to the archive"), ("true", "Keep in the ledger")]), "Older history";
    }
    "Mining-only nodes" {
        /// Maximum hashrate that the leader accepts from each mining-only node, in hashes per
        /// second. A node above it releases its miners. 0 selects the default: the hashrate of
        /// all trusted nodes together.
        mining_only_hashrate_max: u64 = 0,
            Number(0), "Maximum hashrate per node (H/s)",
            "Enter 0 for the hashrate of all trusted nodes together.";
    }
    "Payment gateways" {
        /// The terms on which the pool buys miners' balances and pays for them through PayPal or
        /// Stripe. Disabled by default.
        gateway: GatewaySection = GatewaySection::default(), Fixed, "Payment gateways";
    }
    "Accounts" {
        /// Account registration policy: "open" (anyone can register), "approved" (anyone can
        /// register, but an operator must approve each account) or "closed".
        registration: Choice<Registration> = Choice(Registration::Open),
            OneOf(&[("open", "Open"), ("approved", "Approval required"), ("closed", "Closed")]),
            "Registration";
        /// Whether operators need two-factor authentication (2FA) to make changes in the admin
        /// panel: "required", "optional" or "auto", which requires it.
        operator_second_factor: Choice<SecondFactorRule> = Choice(SecondFactorRule::Auto),
            OneOf(&[("auto", "Default (required)"), ("required", "Required"), ("optional", "Optional")]),
            "Operator 2FA";
    }
}
