//! What earlier releases did differently, so that errors and checks can name the step to take.

use super::Config;

/// Each removed key, command and flag, with its present name.
const RENAMED: [(&str, &str); 20] = [
    ("notices", "notifications"),
    ("refused_networks", "denied_networks"),
    ("trust", "ca_file"),
    ("proof", "challenge"),
    ("listen_also", "additional_listen"),
    ("authority", "ca_directory"),
    ("bad_percent", "invalid_percent"),
    ("garbage_per_ip", "malformed_per_ip"),
    ("sighting_gap_ms", "observation_interval_ms"),
    ("answers_per_second_max", "responses_per_second_max"),
    ("notice", "notification"),
    ("key", "create-key"),
    ("reseal", "reencrypt"),
    ("reset-factors", "reset-2fa"),
    ("make", "create"),
    ("release", "cancel"),
    ("sales", "list"),
    ("--way", "--channel"),
    ("--with-authority", "--with-ca"),
    ("--accent-color", "--accent-colour"),
];

/// Returns the advice for a removed `name`, if its replacement `is_valid` where it was used.
pub fn renaming_advice(name: &str, is_valid: impl Fn(&str) -> bool) -> Option<String> {
    let (_, present) = RENAMED.iter().find(|(old, present)| *old == name && is_valid(present))?;
    Some(format!("it was renamed to `{present}`"))
}

impl Config {
    /// Returns the keys whose value or absence means something else than in an earlier release, each
    /// with what it means now.
    pub fn upgrade_notes(&self) -> Vec<(String, String)> {
        let is_set = |key: &str| {
            let mut names = key.split('.');
            let section = names.next().and_then(|name| self.written.get(name));
            section.and_then(|it| names.try_fold(it, |value, name| value.get(name))).is_some()
        };
        let mut notes = Vec::new();
        if is_set("backup") && !is_set("backup.keep") {
            let keep = self.raw.backup.keep;
            let note = format!(
                "not set, so the node retains {keep} recent backups; before 0.11.0, it retained 48"
            );
            notes.push(("backup.keep".to_owned(), note));
        }
        for coin in self.raw.coin_configs() {
            let keys = ["workers_per_ip", "malformed_per_ip", "ip_duration_ms"]
                .map(|name| coin.key(&format!("stratum.bans.{name}")));
            let note =
                "ignored, because nodes no longer block IP addresses automatically; remove it";
            notes.extend(keys.into_iter().filter(|key| is_set(key)).map(|key| (key, note.into())));
        }
        let twilio = self.raw.notifications.sms.iter().filter(|sms| sms.twilio.is_some());
        let is_rejected = |country: &String| {
            ["US", "CA"].iter().any(|it| country.eq_ignore_ascii_case(it))
                || country.starts_with("+1")
        };
        if twilio.flat_map(|sms| &sms.countries).any(is_rejected) {
            let note = "Twilio rejects cryptocurrency businesses in the US and Canada; remove both";
            notes.push(("notifications.sms.countries".to_owned(), note.to_owned()));
        }
        notes
    }
}
