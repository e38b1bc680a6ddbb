//! The one table of the pool's settings. The configuration's section and its reference, what the admin
//! socket says and the panel's form are made of it.

use raftpool_ledger::command::{NetworkFeePayer, Registration, Scheme, Settings};
use raftpool_ledger::settings::{offer, offered};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::incentives::IncentivesSection;
use super::values::Input::{self, Amount, AmountOrNone, Fixed, Number, OneOf, SomeOf, Switch};
use super::values::{Choice, SettingField, several};

const PERCENT: Input = Number(2);
const SCHEMES: &[(&str, &str)] = &[
    ("pplns", "PPLNS"),
    ("solo", "Solo"),
    ("pps", "PPS"),
    ("fpps", "FPPS"),
];

/// A row is a field of the ledger's [`Settings`] with the text of the reference, its type and default in
/// the configuration, and its input, label and perhaps a hint in the panel.
macro_rules! settings {
    ($($group:literal {$(
        $(#[$about:meta])+
        $key:ident: $kind:ty = $default:expr, $input:expr, $label:literal $(, $hint:literal)?;
    )+})+) => {
        /// `[settings]`: read when the cluster is created, and by `raftpool pool apply`.
        #[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
        #[serde(deny_unknown_fields, default)]
        pub struct SettingsSection {
            /// Schemes a miner may choose.
            #[serde(deserialize_with = "several")]
            pub schemes: Vec<Choice<Scheme>>,
            $($($(#[$about])+ pub $key: $kind,)+)+
        }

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
            /// As the ledger holds them, which has yet to judge them.
            pub fn held(self, network: String, pool_address: String) -> Settings {
                let mut held = Settings {
                    network,
                    pool_address,
                    $($($key: self.$key.into(),)+)+
                    ..Settings::default()
                };
                offer(&mut held, &Vec::from_iter(self.schemes.iter().map(|scheme| scheme.0)));
                held
            }
        }

        /// The panel's form.
        pub(crate) fn fields() -> Vec<SettingField> {
            let field = |group, key, input, label, hint| SettingField { group, key, input, label, hint };
            vec![
                field("Schemes and fees", "schemes", SomeOf(SCHEMES), "Schemes offered", ""),
                $($(field($group, stringify!($key), $input, $label, concat!($($hint)?)),)+)+
                field("Fixed", "network", Fixed, "Network", ""),
                field("Fixed", "pool_address", Fixed, "Pool address", ""),
            ]
        }
    };
}

settings! {
    "Schemes and fees" {
        /// Scheme of a miner who does not choose.
        default_scheme: Choice<Scheme> = Choice(Scheme::Pplns), OneOf(SCHEMES), "Default scheme";
        /// Window of PPLNS, in thousandths of a block's expected work.
        pplns_window_milli: u32 = 2_000, Number(3), "PPLNS window (blocks)";
        /// Fee of PPLNS, in hundredths of a percent.
        pplns_fee_bps: u32 = 100, PERCENT, "PPLNS fee (%)";
        /// Fee of solo mining, in hundredths of a percent.
        solo_fee_bps: u32 = 100, PERCENT, "Solo fee (%)";
        /// Fee of PPS, in hundredths of a percent.
        pps_fee_bps: u32 = 200, PERCENT, "PPS fee (%)";
        /// Fee of FPPS, in hundredths of a percent.
        fpps_fee_bps: u32 = 300, PERCENT, "FPPS fee (%)";
        /// The part of the pool's fees that goes to the donations, in hundredths of a percent.
        donation_bps: u32 = 0, PERCENT, "Donated of the fees (%)";
    }
    "Payouts" {
        /// Smallest balance that is paid out, in atomic units (1e-8 XEL).
        payout_threshold_atomic: u64 = 10_000_000, Amount, "Threshold (XEL)";
        /// Earliest time between two payouts.
        payout_interval_ms: u64 = 3_600_000, Number(3), "Interval (seconds)";
        /// Most payees of one transaction.
        payout_payees_max: u32 = 255, Number(0), "Most payees of a payout";
        /// Most that the payouts of a day (UTC) take from balances, in atomic units; 0: no limit.
        payout_daily_limit_atomic: u64 = 0, Amount, "Daily limit (XEL)", "0: no limit.";
        /// A payout that takes more waits for an operator's approval; not given: none does, 0: every
        /// one does.
        payout_approval_above_atomic: Option<u64> = None,
            AmountOrNone, "Approval above (XEL)", "Empty: never. 0: every payout.";
        /// Whether a payout that waits for approval needs that of two operators.
        payout_two_approvals: bool = false,
            Switch(&[("false", "One operator"), ("true", "Two operators")]), "Approvals needed";
        /// Who bears the network fee of payouts: "miners" or "pool".
        network_fee_payer: Choice<NetworkFeePayer> = Choice(NetworkFeePayer::Miners),
            OneOf(&[("miners", "Miners"), ("pool", "Pool")]), "Network fee paid by";
    }
    "Reserve" {
        /// Probability that the reserve of PPS and FPPS is ever used up, for which the required
        /// reserve is computed, in millionths.
        reserve_ruin_per_million: u32 = 1_000, Number(4), "Accepted risk of ruin (%)";
        /// Below it new work of PPS and FPPS is booked under PPLNS, in atomic units.
        reserve_floor_atomic: u64 = 0,
            Amount, "Floor (XEL)", "Below it, new work is booked under PPLNS.";
    }
    "Incentives" {
        /// What is given back of the fees: rebates, commissions for referrals, a bonus. Nothing by default.
        incentives: IncentivesSection = IncentivesSection::default(), Input::Incentives, "Incentives";
    }
    "Accounts" {
        /// Who may make an account: "open" (everybody), "approved" (everybody, and an operator lets each
        /// in) or "closed".
        registration: Choice<Registration> = Choice(Registration::Open),
            OneOf(&[("open", "Open"), ("approved", "An operator approves"), ("closed", "Closed")]),
            "Registration";
    }
}
