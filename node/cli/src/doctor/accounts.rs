//! Checks the key and credentials for accounts and notifications. Sends no message.

use raftpool_notify::Suspect;
use raftpool_server::config::RawConfig;
use raftpool_server::finding::{Finding, error_chain};

pub(super) fn examine(config: &RawConfig) -> Vec<Finding> {
    let advice = "run `raftpool config reference` for a description of every key";
    let warnings = config.account_warnings().into_iter();
    let warnings = warnings.map(|warning| Finding::warning("configuration", warning, advice));
    let mut findings: Vec<_> = warnings.collect();
    let Some(section) = &config.accounts else {
        return findings;
    };
    findings.push(match section.read_keys() {
        Ok(keys) => {
            let ids: Vec<_> = keys.ids().iter().map(u32::to_string).collect();
            let message =
                format!("contains key {}; a node reads it when it starts", ids.join(", "));
            Finding::fine("accounts.key_file", message)
        }
        Err(error) => Finding::problem(
            "accounts",
            error_chain(error),
            "copy the key file from another node, and run this command as a user who can read it; \
             for a new pool, generate it with `raftpool account create-key`",
        ),
    });
    findings.push(match config.transports().map(|transports| transports.offered()) {
        Ok(transports) if transports.is_empty() => {
            Finding::note("notifications", "no notification channel is configured")
        }
        Ok(transports) => {
            let names: Vec<_> = transports.iter().map(|transport| transport.name()).collect();
            let message = format!(
                "configured channels: {}; test one with `raftpool notification test`",
                names.join(", ")
            );
            Finding::note("notifications", message)
        }
        Err(error) => Finding::problem(
            "notifications",
            error_chain(error),
            "correct the configuration, and run this command as a user who can read the \
             credential files",
        ),
    });
    findings
}

/// Checks that the Telegram bot can connect chats. [`examine`] reports a faulty configuration.
pub(super) async fn examine_bot(config: &RawConfig) -> Option<Finding> {
    const SUBJECT: &str = "notifications.telegram";
    let name = config.accounts.as_ref().and(config.notifications.telegram.as_ref())?.bot_name();
    Some(match config.transports().ok()?.check_telegram().await {
        Ok(()) => Finding::fine(SUBJECT, format!("the token belongs to the bot @{name}")),
        Err(failure) if failure.suspect == Suspect::Account => Finding::problem(
            SUBJECT,
            format!("cannot use the bot: {failure}"),
            "set `bot` and `token_file` to a bot that no other program uses; see `raftpool help \
             NoticesStuck`",
        ),
        Err(failure) => Finding::warning(
            SUBJECT,
            format!("cannot reach Telegram: {failure}"),
            "allow outgoing HTTPS to the Bot API",
        ),
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use raftpool_server::config::Config;
    use raftpool_testkit::assert_contains;
    use serde_json::json;

    use super::*;

    const MINIMAL: &str = r#"
[pool]
network = "mainnet"
address = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz"
[node]
data_directory = "data"
[daemon]
urls = ["http://127.0.0.1:8080"]
[accounts]
key_file = "accounts-key"
[notifications.telegram]
bot = "@pool_bot"
"#;

    #[tokio::test]
    async fn doctor_names_another_bot_and_a_webhook() {
        use raftpool_server::finding::Severity::{Fine, Problem};
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("token");
        std::fs::write(&file, "1:token\n").unwrap();
        for (username, webhook, severity, cause) in [
            ("pool_bot", "", Fine, "@pool_bot"),
            ("other_bot", "", Problem, "@other_bot, not to @pool_bot"),
            ("pool_bot", "https://hook.example/", Problem, "has a webhook"),
        ] {
            let body = json!({ "ok": true, "result": { "username": username, "url": webhook } });
            let api = axum::Router::new().fallback(move || std::future::ready(body.to_string()));
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let address = listener.local_addr().unwrap();
            tokio::spawn(axum::serve(listener, api).into_future());
            let text = format!("{MINIMAL}token_file = {file:?}\nurl = \"http://{address}\"\n");
            let config = Config::parse(Path::new("/etc/raftpool/pool.toml"), &text, []).unwrap();
            let finding = examine_bot(&config.raw).await.unwrap();
            assert_eq!(finding.severity, severity, "{finding:?}");
            assert_contains(&finding.seen, cause);
        }
    }
}
