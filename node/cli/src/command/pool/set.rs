//! `raftpool pool set`

mod assignment;

use anyhow::{Context, ensure};
use clap::Args;
use raftpool_api::paths;
use raftpool_api::settings::types::AdminSettings;
use raftpool_client::admin_client::{AdminClient, AdminClientError};
use raftpool_client::coin_option::{Access, CoinOption};

use self::assignment::Assignment;
use super::settings::{Confirmation, DRY_RUN, details, difference, require_settings};
use super::{forecast, review};
use crate::arguments::ConfigArgs;
use crate::contract::{Report, UsageError};

/// Maximum number of retries after concurrent changes of other settings.
const RETRIES_MAX: usize = 20;

/// Which setting, and its new value.
#[derive(Debug, Args)]
pub(crate) struct SetArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// A key that `raftpool pool show` lists; `settings.` and the unit suffix are optional
    key: String,
    /// The new value, such as 1.5%, 0.5 XEL, 1h30m, 5 USD, pplns,solo, true, none,
    /// ADDRESS=100% or a TOML table; a plain number is in the unit of the key's suffix, which is
    /// then required
    #[arg(required = true)]
    value: Vec<String>,
    #[command(flatten)]
    confirmation: Confirmation,
}

pub(super) async fn execute(args: &SetArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let client =
        args.node.coin_client(option, Access::financial_if(!args.confirmation.dry_run)).await?;
    let (current, coin) = (read_settings(&client).await?, client.coin());
    let assignment = Assignment::parse(&args.key, &args.value.join(" "), &current, coin)
        .map_err(|error| UsageError(format!("{error:#}")))?;
    let proposed = assignment.applied_to(&current)?;
    let details = details(&current, &proposed);
    if proposed == current {
        let state = format!("{} already has this value", assignment.key());
        return Ok(Report::unchanged(&state, details));
    }
    print!("{}", difference(&current, &proposed, coin));
    if proposed.0.get("incentives") != current.0.get("incentives") {
        forecast::print_estimate(&client, proposed.clone()).await?;
    }
    let is_ruin_certain = review::check(&client, &proposed).await?;
    if !args.confirmation.confirm(is_ruin_certain)? {
        return Ok(Report::preview(DRY_RUN, details));
    }
    let index = submit(&client, &assignment, current, &args.confirmation).await?;
    let text = format!("changed {} at log index {index}", assignment.key());
    Ok(Report::changed(text, details).with_field("index", index))
}

/// Applies the assignment and returns its log index. The ledger rejects a change if any setting
/// differs from `current`, so it is repeated on the new settings unless its own value has changed.
async fn submit(
    client: &AdminClient,
    assignment: &Assignment,
    mut current: AdminSettings,
    confirmation: &Confirmation,
) -> anyhow::Result<u64> {
    let mut retries = 0;
    loop {
        let request = confirmation.request(current.clone(), assignment.applied_to(&current)?);
        let error = match client.post(paths::CHANGE_SETTINGS, &request).await {
            Ok(changed) => return Ok(changed.index),
            Err(error) => error,
        };
        let is_conflict =
            matches!(error.downcast_ref(), Some(AdminClientError::Rejected { status: 409, .. }));
        if !is_conflict || retries == RETRIES_MAX {
            return Err(error);
        }
        let newer = read_settings(client).await.context("nothing was changed")?;
        if newer == current {
            return Err(error);
        }
        ensure!(
            assignment.value_in(&newer) == assignment.value_in(&current),
            "nothing was changed: someone else has just changed {}; review it with {}",
            assignment.key(),
            client.coin().command("pool show")
        );
        (current, retries) = (newer, retries + 1);
    }
}

async fn read_settings(client: &AdminClient) -> anyhow::Result<AdminSettings> {
    require_settings(client.get(paths::SETTINGS).await?.value)
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::testing::sample_settings;
    use raftpool_server::config::Config;
    use serde_json::{Value, json};
    use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
    use tokio::net::UnixListener;

    use super::*;
    use crate::testing::config_text;

    /// Responds to one request, and returns its body.
    async fn respond(listener: &UnixListener, status: u16, body: Value) -> Value {
        let mut stream = BufReader::new(listener.accept().await.unwrap().0);
        let (mut line, mut request) = (String::new(), Vec::new());
        while line != "\r\n" {
            line.clear();
            stream.read_line(&mut line).await.unwrap();
            if let Some(length) = line.strip_prefix("content-length: ") {
                request.resize(length.trim().parse().unwrap(), 0);
            }
        }
        stream.read_exact(&mut request).await.unwrap();
        let response = format!("HTTP/1.1 {status} \r\nconnection: close\r\n\r\n{body}");
        stream.write_all(response.as_bytes()).await.unwrap();
        serde_json::from_slice(&request).unwrap_or_default()
    }

    #[tokio::test]
    async fn concurrent_change_is_kept_and_one_of_the_same_setting_stops_the_command() {
        let directory = tempfile::tempdir().unwrap();
        let file = directory.path().join("raftpool.toml");
        let mut config = Config::parse(&file, &config_text(), []).unwrap();
        config.raw.node.data_directory = directory.path().into();
        let listener = UnixListener::bind(config.admin_socket()).unwrap();
        let client = AdminClient::new(&config, &file).unwrap();
        let current = AdminSettings::from(sample_settings());
        let assignment = Assignment::parse("pplns_fee", "7%", &current, client.coin()).unwrap();
        let node = async {
            let (mut settings, mut requests) = (json!(current), Vec::new());
            for key in ["solo_fee_bps", "pplns_fee_bps"] {
                let problem = json!({"type": "", "title": "", "status": 409, "code": "overtaken", "detail": ""});
                requests.push(respond(&listener, 409, problem).await);
                settings[key] = 333.into();
                let shown = json!({
                    "index": 9, "ledger_time_ms": 1, "node_id": 1, "leader_id": 1, "term": 1,
                    "is_current": true, "settings": settings,
                });
                respond(&listener, 200, shown).await;
            }
            requests
        };
        let confirmation = Confirmation::default();
        let command = async {
            let result = submit(&client, &assignment, current.clone(), &confirmation).await;
            let error = format!("{:#}", result.unwrap_err());
            assert!(error.contains("someone else has just changed pplns_fee_bps"), "{error}");
        };
        let ((), requests) = tokio::join!(command, node);
        let (settings, replaces) = (&requests[1]["settings"], &requests[1]["replaces"]);
        assert_eq!([&settings["pplns_fee_bps"], &settings["solo_fee_bps"]], [700, 333]);
        assert_eq!(replaces["solo_fee_bps"], 333);
    }
}
