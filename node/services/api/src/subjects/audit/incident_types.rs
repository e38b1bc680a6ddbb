//! Public incidents, derived from the audit log.

use raftpool_ledger::command::Settings;
use raftpool_ledger::view::{Audit, Change};
use serde::Serialize;
use serde_json::Value;
use utoipa::ToSchema;

use crate::foundation::dto::enums::{IncidentKind, IncidentName};
use crate::settings::types::AdminSettings;

/// The settings that determine miners' earnings and the timing of their payouts.
const PUBLIC_SETTINGS: [&str; 11] = [
    "schemes",
    "default_scheme",
    "pplns_fee_bps",
    "solo_fee_bps",
    "pps_fee_bps",
    "fpps_fee_bps",
    "pplns_window_milli",
    "payout_threshold_atomic",
    "payout_interval_ms",
    "network_fee_payer",
    "incentives",
];

/// An incident recorded in the ledger.
#[derive(Debug, Serialize, ToSchema)]
pub struct Incident {
    /// Log index of the incident. Used as the pagination cursor.
    pub index: u64,
    /// Ledger time of the incident.
    pub time_ms: u64,
    /// The type of incident.
    pub what: IncidentName,
    /// ID of the affected payout; null if the incident does not concern a payout.
    pub payout_id: Option<u64>,
    /// The reason that payouts were paused; null for other types, whose reasons are not published
    /// here.
    pub reason: Option<String>,
    /// For a settings change, the changed settings that affect miners; null if there are none.
    pub settings: Option<Vec<ChangedSetting>>,
}

/// A setting that was changed.
#[derive(Debug, Serialize, ToSchema)]
pub struct ChangedSetting {
    /// Name of the setting in the configuration, such as `pplns_fee_bps`.
    pub key: String,
    /// The previous value; lists are separated by commas. Null for `incentives`, whose rules contain
    /// private addresses.
    pub before: Option<String>,
    /// The new value, in the same format.
    pub after: Option<String>,
}

impl ChangedSetting {
    /// Returns the changed settings that affect miners, or `None` if there are none.
    pub(crate) fn between(before: Settings, after: Settings) -> Option<Vec<Self>> {
        let [before, after] = [before, after].map(|settings| AdminSettings::from(settings).0);
        let keys = PUBLIC_SETTINGS.into_iter();
        let changed: Vec<Self> = keys
            .filter(|key| before.get(*key) != after.get(*key))
            .map(|key| Self {
                key: key.to_owned(),
                before: before.get(key).and_then(public_text),
                after: after.get(key).and_then(public_text),
            })
            .collect();
        (!changed.is_empty()).then_some(changed)
    }
}

fn public_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(number) => Some(number.to_string()),
        Value::Array(items) => Some(Vec::from_iter(items.iter().filter_map(public_text)).join(",")),
        _ => None,
    }
}

impl Incident {
    /// Converts an audit record to a public incident. Returns `None` for changes that concern only
    /// operators or a single miner.
    pub(crate) fn of(audit: Audit) -> Option<Self> {
        let (kind, payout_id) = match audit.change {
            Change::Paused(true) => (IncidentKind::PayoutsPaused, None),
            Change::Paused(false) => (IncidentKind::PayoutsResumed, None),
            Change::PayoutsReconciled(true) => (IncidentKind::PayoutsReconciled, None),
            Change::PayoutRejected(id) => (IncidentKind::PayoutRejected, Some(id)),
            Change::PayoutAbandoned(id) => (IncidentKind::PayoutAbandoned, Some(id)),
            Change::Settings(_) => (IncidentKind::SettingsChanged, None),
            _ => return None,
        };
        // The reason for a pause is already public while payouts are paused.
        let is_public = kind == IncidentKind::PayoutsPaused;
        Some(Self {
            index: audit.index,
            time_ms: audit.time_ms,
            what: kind.into(),
            payout_id,
            reason: is_public.then_some(audit.reason),
            settings: None,
        })
    }
}
