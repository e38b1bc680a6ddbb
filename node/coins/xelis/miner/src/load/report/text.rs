//! Human-readable formatting of the report.

use std::fmt::{self, Display, Formatter};

use super::{LoadReport, Quantiles};

/// Maximum number of reasons shown, most frequent first.
const REASONS_MAX: usize = 12;

impl Display for LoadReport {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "connections  {} of {} in {:.1} s, {} at the end",
            self.connected, self.connections, self.connecting_s, self.connected_at_end
        )?;
        times(f, "time to first job", &self.connects)?;
        times(f, "reconnects", &self.reconnects)?;
        reasons(f, "not connected", &self.connect_failures)?;
        reasons(f, "disconnected", &self.disconnects)?;
        self.write_shares(f)?;
        self.write_jobs(f)?;
        self.write_generator(f)?;
        for warning in &self.warnings {
            writeln!(f, "warning: {warning}")?;
        }
        Ok(())
    }
}

impl LoadReport {
    fn write_shares(&self, f: &mut Formatter<'_>) -> fmt::Result {
        if self.shares.is_empty() {
            return Ok(());
        }
        let target = self.asked_per_second;
        let target = target.map_or("as many as possible".into(), |rate| format!("{rate:.0}"));
        writeln!(
            f,
            "shares       {:.0} accepted per second over {:.1} s, target: {target}",
            self.accepted_per_second, self.measured_s
        )?;
        writeln!(
            f,
            "  {:<10} {:>10} {:>10} {:>10} {:>10} {:>10}",
            "", "sent", "accepted", "rejected", "unexpected", "unanswered"
        )?;
        for (kind, shares) in &self.shares {
            writeln!(
                f,
                "  {:<10} {:>10} {:>10} {:>10} {:>10} {:>10}",
                kind.name(),
                shares.sent,
                shares.accepted,
                shares.refused,
                shares.unexpected,
                shares.unanswered
            )?;
        }
        if let Some(percent) = self.lost_percent(0..usize::MAX).filter(|percent| *percent > 0.0) {
            writeln!(f, "  {percent:.3} % of the valid work was lost")?;
        }
        for rejection in &self.refusals {
            let code = rejection.code.map(|code| format!("{code} ")).unwrap_or_default();
            let mark = if rejection.is_expected { "" } else { "  <- unexpected" };
            writeln!(
                f,
                "  {:<10} {:>10}  {code}{}{mark}",
                rejection.kind.name(),
                rejection.count,
                rejection.words
            )?;
        }
        times(f, "accept latency", &self.latency)?;
        times(f, "reject latency", &self.refusal_latency)
    }

    fn write_jobs(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let fan_out = &self.fan_out;
        writeln!(
            f,
            "jobs         {} received; {} reached at least half of the miners",
            self.jobs_received, fan_out.jobs
        )?;
        if fan_out.jobs == 0 {
            return Ok(());
        }
        writeln!(
            f,
            "  after the first miner p50 {:.1} ms, p99 {:.1} ms, last {:.1} ms (medians), max \
             {:.1} ms",
            fan_out.p50_ms, fan_out.p99_ms, fan_out.last_ms, fan_out.worst_last_ms
        )
    }

    fn write_generator(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let own = &self.own;
        writeln!(
            f,
            "generator    {:.2} of {} cores ({:.1} s CPU time, {:.1} s waiting for a core), {:.1} \
             KiB per miner, {:.0} MiB total",
            own.cores_used,
            own.cores,
            own.cpu_s,
            own.waited_for_core_s,
            own.memory_per_connection_bytes as f64 / 1_024.0,
            own.memory_bytes as f64 / 1_048_576.0
        )?;
        writeln!(
            f,
            "  messages per second   {:.0} in, {:.0} out",
            self.messages_in_per_second, self.messages_out_per_second
        )?;
        times(f, "generator delay", &own.lag)
    }
}

fn times(f: &mut Formatter<'_>, label: &str, times: &Quantiles) -> fmt::Result {
    if times.count == 0 {
        return Ok(());
    }
    writeln!(
        f,
        "  {label:<21} p50 {:.1} ms, p90 {:.1} ms, p99 {:.1} ms, p99.9 {:.1} ms, max {:.1} ms",
        times.p50_ms, times.p90_ms, times.p99_ms, times.p999_ms, times.max_ms
    )
}

fn reasons(
    f: &mut Formatter<'_>,
    label: &str,
    reasons: &std::collections::BTreeMap<String, u64>,
) -> fmt::Result {
    let mut sorted: Vec<_> = reasons.iter().collect();
    sorted.sort_by_key(|(_, count)| std::cmp::Reverse(**count));
    for (reason, count) in sorted.iter().take(REASONS_MAX) {
        writeln!(f, "  {label:<13} {count:>7}  {reason}")?;
    }
    match sorted.len().checked_sub(REASONS_MAX) {
        Some(more) if more > 0 => writeln!(f, "  and {more} more reasons"),
        _ => Ok(()),
    }
}
