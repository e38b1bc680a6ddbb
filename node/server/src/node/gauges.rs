//! Reads the health gauges from the metrics that the Prometheus alerts use, so that both agree.

use prometheus::Registry;
use prometheus::proto::{MetricFamily, MetricType};
use raftpool_health::{Certificate, Gauges};

/// Each certificate's purpose and metric name prefix.
const CERTIFICATES: [(&str, &str); 4] = [
    ("api", "api_certificate"),
    ("stratum", "stratum_certificate"),
    ("peer", "peer_certificate"),
    ("authority", "peer_authority"),
];

/// Reads the current values from a node's metrics. Blocks, because gathering them reads the
/// ledger.
pub(super) fn from_registry(registry: &Registry) -> Gauges {
    let families = registry.gather();
    // A value of 0 means that the metric has no data.
    let positive = |name: &str| value_of(&families, name).filter(|value| *value > 0.0);
    let whole = |name: &str| positive(name).map(|value| value as u64);
    let in_ms = |name: &str| positive(name).map(|seconds| (seconds * 1e3) as u64);
    let certificates = CERTIFICATES.iter().filter_map(|(purpose, prefix)| {
        Some(Certificate {
            purpose: (*purpose).into(),
            expires_at_ms: in_ms(&format!("{prefix}_expires_timestamp_seconds"))?,
        })
    });
    Gauges {
        backup_at_ms: in_ms("backup_newest_timestamp_seconds"),
        backup_copied_at_ms: in_ms("backup_copied_timestamp_seconds"),
        backup_failures: whole("backup_failures_total").unwrap_or(0),
        backup_copy_failures: whole("backup_copy_failures_total").unwrap_or(0),
        disk_full_in_ms: in_ms("disk_until_full_seconds"),
        backup_disk_full_in_ms: in_ms("backup_disk_until_full_seconds"),
        certificates: certificates.collect(),
        is_api_certificate_faulty: positive("api_certificate_faults").is_some(),
        wallet_atomic: whole("payout_wallet_atomic").map(Into::into),
        wallet_at_ms: in_ms("payout_wallet_timestamp_seconds"),
        wallet_owed_atomic: value_of(&families, "payout_wallet_owed_atomic")
            .map(|owed| (owed as u64).into()),
        has_wallet_check_failed: positive("payout_wallet_check_failed").is_some(),
        template_age_ms: in_ms("template_age_seconds"),
        stopped_at_ms: in_ms("raft_last_stop_timestamp_seconds"),
        is_ledger_unreadable: value_of(&families, "ledger_readable") == Some(0.0),
        notice_wait_ms: in_ms("notices_oldest_due_seconds"),
        verification_capacity: whole("stratum_verification_capacity"),
        verification_percent: value_of(&families, "stratum_verification_utilization_ratio")
            .map(|ratio| (ratio * 100.0).round() as u64),
        share_interval_ms: in_ms("stratum_share_interval_seconds"),
    }
}

/// Returns the largest value of a gauge or counter. `name` excludes the `raftpool_` prefix.
fn value_of(families: &[MetricFamily], name: &str) -> Option<f64> {
    let has_name = |family: &&MetricFamily| family.name().strip_prefix("raftpool_") == Some(name);
    let family = families.iter().find(has_name)?;
    let is_counter = family.get_field_type() == MetricType::COUNTER;
    let values = family.get_metric().iter().map(|metric| {
        if is_counter { metric.get_counter().get_value() } else { metric.get_gauge().get_value() }
    });
    values.reduce(f64::max)
}
