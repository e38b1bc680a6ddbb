//! Formats health conditions as text, in the style of Kubernetes' verbose probes.

use std::fmt::Write;

use raftpool_coin_traits::Condition;

/// Returns one line per condition, followed by the overall result.
pub(super) fn lines(name: &str, conditions: &[Condition]) -> String {
    let mut text = String::new();
    for condition in conditions {
        let Condition { name, detail, .. } = condition;
        // Writing to a string cannot fail.
        let _ = match (condition.met, condition.is_hint) {
            (true, _) => writeln!(text, "[+]{name} ok"),
            (false, true) => writeln!(text, "[+]{name} ok, warning: {}", one_line(detail)),
            (false, false) => writeln!(text, "[-]{name} failed: {}", one_line(detail)),
        };
    }
    let result = if conditions.iter().all(Condition::is_satisfied) { "passed" } else { "failed" };
    let _ = writeln!(text, "{name} check {result}");
    text
}

/// Replaces control characters, because details may quote a daemon's response.
fn one_line(detail: &str) -> String {
    detail.replace(char::is_control, " ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unmet_hint_warns_but_passes() {
        let hint = Condition::hint("payouts", false, "the wallet is gone");
        assert_eq!(
            lines("readyz", &[hint]),
            "[+]payouts ok, warning: the wallet is gone\nreadyz check passed\n"
        );
    }

    #[test]
    fn lists_every_condition_with_details_only_for_failures() {
        let conditions = [
            Condition::new("leader_known", true, "node 2 leads"),
            Condition::new("template_fresh", false, "61 s\nold"),
        ];
        assert_eq!(
            lines("readyz", &conditions),
            "[+]leader_known ok\n[-]template_fresh failed: 61 s old\nreadyz check failed\n"
        );
        assert_eq!(lines("readyz", &conditions[..1]), "[+]leader_known ok\nreadyz check passed\n");
    }
}
