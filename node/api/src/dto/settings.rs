//! The pool's settings as operators list, change and look back at them: one type, whose fields stand in
//! one table.
//!
//! They have the keys and values of the configuration's `[settings]` section, except that amounts are
//! decimal text, as everywhere.
//!
//! What may surprise: the command line of the release before accounts refuses settings that it does not
//! know, and sends a whole set without them. So newer ones are left out while they have their default,
//! and stay as they are unless a request shows that its sender knows them.

use std::collections::BTreeMap;

use raftpool_ledger::command::{NetworkFeePayer, Registration, Scheme, Settings};
use raftpool_ledger::settings::{offer, offered, scheme_of_name};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use utoipa::ToSchema;

use super::Decimal;
use super::names::{FeePayer, RegistrationName, SchemeName};
use super::word::Word;
use crate::typed::shorten;

/// The settings name something that does not exist, or a number no ledger can hold.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum SettingsError {
    /// No such scheme.
    #[error("{field}: scheme \"{name}\" is unknown; known are pplns, pps, fpps and solo")]
    UnknownScheme {
        /// Which field.
        field: &'static str,
        /// The name.
        name: String,
    },
    /// More than 64 bits.
    #[error("{field}: {amount} is more than there can be")]
    TooLarge {
        /// Which field.
        field: &'static str,
        /// The amount.
        amount: u128,
    },
    /// Nobody of that name bears a fee.
    #[error("network_fee_payer: \"{0}\" is unknown; known are miners and pool")]
    UnknownPayer(String),
    /// No such way of making accounts.
    #[error("registration: \"{0}\" is unknown; known are open, approved and closed")]
    UnknownRegistration(String),
    /// This program has no such setting.
    #[error("settings: unknown field `{0}`; a program of another version may have it")]
    UnknownSetting(String),
}

/// Declares the settings, as far as the ledger holds them under the same names; the schemes that are
/// offered are four switches there.
macro_rules! settings {
    (
        { $($(#[$about:meta])+ $field:ident: $kind:ty,)+ }
        { $($(#[$about_after:meta])+ $after:ident: $kind_after:ty,)+ }
    ) => {
        /// The pool's settings: the whole set.
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
        pub struct AdminSettings {
            $($(#[$about])+ pub $field: $kind,)+
            /// Schemes a miner may choose.
            pub schemes: Vec<SchemeName>,
            $($(#[$about_after])+ pub $after: $kind_after,)+
            /// What only a newer program knows: it is sent back as it came, and no program takes what it
            /// does not know.
            #[serde(flatten)]
            #[schema(ignore)]
            pub unknown: BTreeMap<String, Value>,
        }

        impl AdminSettings {
            /// Every setting with its value as the configuration writes it; none for a limit that is
            /// not there.
            pub fn entries(&self) -> Vec<(&str, Option<String>)> {
                let all = self.clone().with_defaults();
                let mut entries = vec![
                    $((stringify!($field), json!(all.$field)),)+
                    ("schemes", json!(all.schemes)),
                    $((stringify!($after), json!(all.$after)),)+
                ];
                let unknown = self.unknown.iter();
                entries.extend(unknown.map(|(name, value)| (name.as_str(), value.clone())));
                let entries = entries.into_iter();
                entries.map(|(name, value)| (name, written(name, value))).collect()
            }
        }

        impl From<Settings> for AdminSettings {
            fn from(settings: Settings) -> Self {
                Self {
                    schemes: offered(&settings).map(SchemeName::from).collect(),
                    $($field: Setting::shown(settings.$field),)+
                    $($after: Setting::shown(settings.$after),)+
                    unknown: BTreeMap::new(),
                }
            }
        }

        impl TryFrom<AdminSettings> for Settings {
            type Error = SettingsError;

            /// Only what cannot be said in the ledger's own terms fails; the ledger judges the rest.
            fn try_from(settings: AdminSettings) -> Result<Self, SettingsError> {
                if let Some(name) = settings.unknown.keys().next() {
                    return Err(SettingsError::UnknownSetting(shorten(name)));
                }
                let schemes = settings.schemes.iter();
                let schemes = schemes.map(|name| scheme("schemes", name.as_str()));
                let schemes = schemes.collect::<Result<Vec<_>, _>>()?;
                let mut held = Self {
                    $($field: settings.$field.held(stringify!($field))?,)+
                    $($after: settings.$after.held(stringify!($after))?,)+
                    ..Self::default()
                };
                offer(&mut held, &schemes);
                Ok(held)
            }
        }
    };
}

settings! {
    {
        /// Name of the chain's network; cannot be changed.
        network: String,
        /// The address blocks pay to; cannot be changed.
        pool_address: String,
        /// Fee of PPLNS.
        pplns_fee_bps: u32,
        /// Fee of solo mining.
        solo_fee_bps: u32,
        /// Window of PPLNS, in thousandths of a block's expected work.
        pplns_window_milli: u32,
    }
    {
        /// Scheme of a miner who does not choose.
        default_scheme: SchemeName,
        /// Smallest balance that is paid out.
        payout_threshold_atomic: Decimal,
        /// Earliest time between two payouts.
        payout_interval_ms: u64,
        /// Most payees of one transaction.
        payout_payees_max: u32,
        /// Fee of PPS.
        pps_fee_bps: u32,
        /// Fee of FPPS.
        fpps_fee_bps: u32,
        /// Probability that the reserve of PPS and FPPS is ever used up, for which the required
        /// reserve is computed, in millionths.
        reserve_ruin_per_million: u32,
        /// Below it new work of PPS and FPPS is booked under PPLNS.
        reserve_floor_atomic: Decimal,
        /// The part of the pool's fees that goes to the donations.
        donation_bps: u32,
        /// Most that a day's payouts take from balances; "0": no limit.
        #[serde(default)]
        payout_daily_limit_atomic: Decimal,
        /// A payout that takes more waits for an approval; null: none does.
        #[serde(default)]
        payout_approval_above_atomic: Option<Decimal>,
        /// Who bears the network fee of payouts.
        #[serde(default = "miners")]
        network_fee_payer: FeePayer,
        /// Whether a payout that waits for an approval needs those of two operators; absent: no.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        payout_two_approvals: Option<bool>,
        /// Who may make an account; absent: "open".
        #[serde(default, skip_serializing_if = "Option::is_none")]
        registration: Option<RegistrationName>,
    }
}

impl AdminSettings {
    /// The same, with the values in force of those settings that neither it nor `other`, the other set
    /// of its request, names.
    pub(crate) fn keeping(mut self, other: Option<&Self>, in_force: Option<&Self>) -> Self {
        let Some(in_force) = in_force else {
            return self;
        };
        if other.is_none_or(|other| other.payout_two_approvals.is_none()) {
            self.payout_two_approvals = self.payout_two_approvals.or(in_force.payout_two_approvals);
        }
        if other.is_none_or(|other| other.registration.is_none()) {
            self.registration = self.registration.or_else(|| in_force.registration.clone());
        }
        self
    }

    fn with_defaults(mut self) -> Self {
        self.payout_two_approvals.get_or_insert(false);
        self.registration.get_or_insert(Registration::Open.into());
        self
    }
}

fn miners() -> FeePayer {
    NetworkFeePayer::Miners.into()
}

/// A value as the configuration writes it.
fn written(name: &str, value: Value) -> Option<String> {
    match value {
        Value::Null => None,
        Value::String(digits) if name.ends_with("_atomic") => Some(digits),
        Value::Array(items) => {
            let items: Vec<_> = items.iter().map(Value::to_string).collect();
            Some(format!("[{}]", items.join(", ")))
        }
        value => Some(value.to_string()),
    }
}

/// A value as operators see it, and as the ledger holds it.
trait Setting<Held>: Sized {
    fn shown(held: Held) -> Self;

    /// `field` is what it belongs to, for the error.
    fn held(self, field: &'static str) -> Result<Held, SettingsError>;
}

macro_rules! held_as_shown {
    ($($kind:ty),+) => {$(
        impl Setting<$kind> for $kind {
            fn shown(held: $kind) -> Self {
                held
            }

            fn held(self, _: &'static str) -> Result<$kind, SettingsError> {
                Ok(self)
            }
        }
    )+};
}

held_as_shown!(String, u32, u64);

impl Setting<u64> for Decimal {
    fn shown(held: u64) -> Self {
        held.into()
    }

    fn held(self, field: &'static str) -> Result<u64, SettingsError> {
        let Self(amount) = self;
        u64::try_from(amount).map_err(|_| SettingsError::TooLarge { field, amount })
    }
}

impl Setting<Option<u64>> for Option<Decimal> {
    fn shown(held: Option<u64>) -> Self {
        held.map(Decimal::from)
    }

    fn held(self, field: &'static str) -> Result<Option<u64>, SettingsError> {
        self.map(|amount| amount.held(field)).transpose()
    }
}

impl Setting<i32> for SchemeName {
    fn shown(held: i32) -> Self {
        Scheme::try_from(held).unwrap_or_default().into()
    }

    fn held(self, field: &'static str) -> Result<i32, SettingsError> {
        scheme(field, self.as_str()).map(i32::from)
    }
}

impl Setting<i32> for FeePayer {
    fn shown(held: i32) -> Self {
        NetworkFeePayer::try_from(held).unwrap_or_default().into()
    }

    fn held(self, _: &'static str) -> Result<i32, SettingsError> {
        match self {
            Word::Known(payer) => Ok(payer.into()),
            Word::Unknown(name) => Err(SettingsError::UnknownPayer(shorten(&name))),
        }
    }
}

impl Setting<bool> for Option<bool> {
    fn shown(held: bool) -> Self {
        held.then_some(true)
    }

    fn held(self, _: &'static str) -> Result<bool, SettingsError> {
        Ok(self.unwrap_or_default())
    }
}

impl Setting<i32> for Option<RegistrationName> {
    fn shown(held: i32) -> Self {
        let registration = Registration::try_from(held).unwrap_or_default();
        (registration != Registration::Open).then(|| registration.into())
    }

    fn held(self, _: &'static str) -> Result<i32, SettingsError> {
        match self {
            None => Ok(Registration::Open.into()),
            Some(Word::Known(registration)) => Ok(registration.into()),
            Some(Word::Unknown(name)) => Err(SettingsError::UnknownRegistration(shorten(&name))),
        }
    }
}

/// The scheme of a name, in any case of letters.
pub(crate) fn scheme(field: &'static str, name: &str) -> Result<Scheme, SettingsError> {
    scheme_of_name(name).ok_or_else(|| SettingsError::UnknownScheme {
        field,
        name: shorten(name),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_of_a_newer_program_are_listed_and_sent_back_and_not_taken() {
        let mut sent = json!(AdminSettings::from(Settings::default()));
        sent["moon_fee_bps"] = json!(7);
        let read: AdminSettings = serde_json::from_value(sent.clone()).unwrap();
        let newest = ("moon_fee_bps", Some("7".to_owned()));
        assert_eq!(read.entries().pop(), Some(newest));
        assert_eq!(json!(read), sent);
        let refused = Settings::try_from(read).unwrap_err().to_string();
        assert!(
            refused.contains("unknown field `moon_fee_bps`"),
            "{refused}"
        );
    }
}
