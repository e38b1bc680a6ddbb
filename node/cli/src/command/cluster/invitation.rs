//! `raftpool cluster invitation`

use clap::Subcommand;
use raftpool_api::cluster::types::NodeInvitation;
use raftpool_api::node::types::MemberChange;
use raftpool_api::paths;
use raftpool_ledger::node_invitations::invitation_id;
use raftpool_server::invitation::{Invitation, hash_of};
use raftpool_server::system::now_ms;
use raftpool_server::terminal::formatting::{duration, table};

use super::members::change;
use crate::arguments::{ChangeArgs, ConfigArgs};
use crate::contract::{Report, UsageError};

#[derive(Debug, Subcommand)]
pub(crate) enum InvitationCommand {
    /// List the invitations with which a node can still join
    List(ConfigArgs),
    /// Cancel an unused invitation
    Cancel {
        #[command(flatten)]
        args: ChangeArgs,
        /// An ID that `list` shows, or the invitation itself
        invitation: String,
    },
}

pub(super) async fn execute(command: &InvitationCommand) -> anyhow::Result<Report> {
    match command {
        InvitationCommand::List(args) => {
            Report::fetch(&args.client()?, paths::NODE_INVITATIONS, |response| {
                describe(&response.value.items, now_ms())
            })
            .await
        }
        InvitationCommand::Cancel { args, invitation } => {
            let id = id_of(invitation)?;
            let reason = args.reason.text("invitation cancelled");
            change(&args.node.config, MemberChange::CancelInvitation { id, reason }).await
        }
    }
}

pub(super) fn parse(text: &str) -> Result<Invitation, UsageError> {
    text.parse::<Invitation>().map_err(|error| UsageError(error.to_string()))
}

/// A mistyped invitation is rejected here, so that its secret does not reach the node's log.
fn id_of(text: &str) -> anyhow::Result<String> {
    let text = text.trim();
    if text.chars().all(|character| character.is_ascii_hexdigit()) {
        return Ok(text.to_lowercase());
    }
    Ok(invitation_id(&hash_of(&parse(text)?.secret)))
}

fn describe(invitations: &[NodeInvitation], now_ms: u64) -> String {
    if invitations.is_empty() {
        return "no unused invitations\n".to_owned();
    }
    let mut rows = vec![["ID", "AGE", "EXPIRES IN", "REPLACES", "MINING ONLY"].map(str::to_owned)];
    rows.extend(invitations.iter().map(|it| {
        [
            it.id.clone(),
            duration(now_ms.saturating_sub(it.created_at_ms)),
            duration(it.expires_at_ms.saturating_sub(now_ms)),
            it.replaces_node_id.map_or("-".into(), |node_id| format!("node {node_id}")),
            if it.is_mining_only { "yes" } else { "no" }.to_owned(),
        ]
    }));
    table(&rows)
}
