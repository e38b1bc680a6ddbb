//! Generates the simple Prometheus rules and the manual's table of alerts, and checks the
//! handwritten rules against the table. `UPDATE_EXPECT=1` rewrites the generated parts.

use std::path::Path;

use raftpool_alarms::{
    AlarmKind, Alert, LAG_ENTRIES_MAX, Rule, Scope, Severity, Source, TEMPLATE_AGE_MS_MAX,
};
use raftpool_testkit::{assert_up_to_date, repository_file};

const RULES: &str = "ops/prometheus/raftpool.rules.yml";
/// Everything in the rules file after this line is generated.
const RULES_START: &str = "  - name: raftpool-alarms\n    rules:\n";

const MANUAL: &str = "docs/operations/monitoring.md";
const TABLE_START: &str = "| Area | Alerts |\n|---|---|\n";

#[test]
fn committed_alert_rules_are_up_to_date() {
    let generated: String = Alert::ALL.iter().filter_map(|alert| generated_rule(*alert)).collect();
    assert_file(RULES, &format!("{}{RULES_START}{generated}", handwritten_rules()));
}

#[test]
fn committed_alert_table_is_up_to_date() {
    let page = repository_file(MANUAL);
    let (before, rest) = page.split_once(TABLE_START).expect("the table");
    let (_, after) = rest.split_once("\n\n").expect("the end of the table");
    let areas = Alert::ALL.chunk_by(|a, b| a.row().area == b.row().area);
    let rows: String = areas.map(manual_row).collect();
    assert_file(MANUAL, &format!("{before}{TABLE_START}{rows}\n{after}"));
}

#[test]
fn every_other_alert_has_a_handwritten_rule_with_its_severity_and_delay() {
    let rules = handwritten_rules();
    let mut found = Vec::new();
    for rule in rules.split("- alert: ").skip(1) {
        let name = rule.lines().next().expect("a name");
        let alert = Alert::from_name(name).unwrap_or_else(|| panic!("the table lacks {name}"));
        assert!(rule.contains(&format!("severity: {}", severity(alert))), "{name}");
        if alert.row().rule != Rule::Estimated {
            let wait = rule.lines().find_map(|line| line.trim().strip_prefix("for: "));
            assert_eq!(wait, delay(alert).as_deref(), "{name}");
        }
        found.push(alert);
    }
    for alert in Alert::ALL {
        let is_generated = matches!(alert.row().rule, Rule::Generated(..));
        assert_eq!(found.contains(alert), !is_generated, "{alert:?}");
    }
}

#[test]
fn handwritten_rules_use_the_limits_of_the_nodes() {
    let rules = handwritten_rules();
    for limit in [
        format!("raftpool_raft_applied_index > {LAG_ENTRIES_MAX}'"),
        format!("raftpool_template_age_seconds > {} ", TEMPLATE_AGE_MS_MAX / 1_000),
    ] {
        assert!(rules.contains(&limit), "no rule has {limit}");
    }
}

#[track_caller]
fn assert_file(path: &str, generated: &str) {
    assert_up_to_date(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..").join(path), generated);
}

fn handwritten_rules() -> String {
    let rules = repository_file(RULES);
    rules.split_once(RULES_START).expect("the generated group").0.to_owned()
}

fn generated_rule(alert: Alert) -> Option<String> {
    let Rule::Generated(summary) = alert.row().rule else {
        return None;
    };
    let (name, severity) = (alert.name(), severity(alert));
    let (gauge, mut labels, mut summary) = (alarm_gauge(alert), Vec::new(), summary.to_owned());
    if gauge.is_some() && alert.row().scope == Scope::Coin {
        labels.push("coin");
        summary.insert_str(0, "{{ with $labels.coin }}{{ . }}: {{ end }}");
    }
    for label in ["instance", "kind"] {
        let placeholder = format!("{{{label}}}");
        if summary.contains(&placeholder) {
            labels.push(label);
            summary = summary.replace(&placeholder, &format!("{{{{ $labels.{label} }}}}"));
        }
    }
    let by =
        if labels.is_empty() { String::new() } else { format!(" by ({}) ", labels.join(", ")) };
    let expression = match gauge {
        Some(gauge) => format!("max{by}({gauge}) == 1"),
        None => format!("max{by}(raftpool_health_findings{{alert=\"{name}\"}}) > 0"),
    };
    let wait = delay(alert).map_or_else(String::new, |delay| format!("\n        for: {delay}"));
    let summary = summary.replace('\'', "''");
    Some(format!(
        "      - alert: {name}
        expr: '{expression}'{wait}
        labels: {{ severity: {severity} }}
        annotations:
          summary: '{summary}'
          runbook: raftpool help {name}
"
    ))
}

/// Returns the series of the alert's kinds, if one component raises them all and has a gauge for
/// them.
fn alarm_gauge(alert: Alert) -> Option<String> {
    let belongs = |kind: &AlarmKind| kind.alert() == Some(alert);
    let own = Vec::from_iter(AlarmKind::ALL.iter().copied().filter(belongs));
    let source = own.first()?.source();
    let metric = match source {
        _ if own.iter().any(|kind| kind.source() != source) => return None,
        Source::Payout => "raftpool_payout_alarm",
        Source::Network => "raftpool_chain_warning",
        Source::Gateway | Source::Node => return None,
    };
    let (operator, kinds) = if alert == Alert::FOR_UNKNOWN_KINDS {
        ("!~", AlarmKind::raised_by(source).filter(|kind| !belongs(kind)).collect())
    } else {
        (if own.len() == 1 { "=" } else { "=~" }, own)
    };
    let names = Vec::from_iter(kinds.into_iter().map(AlarmKind::as_str)).join("|");
    Some(format!("{metric}{{kind{operator}\"{names}\"}}"))
}

fn delay(alert: Alert) -> Option<String> {
    match alert.row().delay_minutes {
        0 => None,
        minutes if minutes.is_multiple_of(60) => Some(format!("{}h", minutes / 60)),
        minutes => Some(format!("{minutes}m")),
    }
}

fn severity(alert: Alert) -> &'static str {
    match alert.row().severity {
        Severity::Critical => "page",
        Severity::Warning | Severity::Info => "ticket",
    }
}

/// Lists the alerts of one area, with the critical ones in bold.
fn manual_row(alerts: &[Alert]) -> String {
    let links = alerts.iter().map(|alert| {
        let link = format!("[{0}](../../ops/runbooks/{0}.md)", alert.name());
        if alert.row().severity == Severity::Critical { format!("**{link}**") } else { link }
    });
    format!("| {} | {} |\n", alerts[0].row().area, Vec::from_iter(links).join(" · "))
}
