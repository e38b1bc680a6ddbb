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
