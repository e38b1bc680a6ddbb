//! `raftpool cluster`

mod certificates;
mod force_new;
mod invitation;
mod invite;
mod join;
pub(super) mod members;
mod miner_host;
mod status;

use clap::Subcommand;

use super::{TestHooksLoader, examples};
use crate::arguments::{ConfigArgs, NodeArgs};
use crate::contract::Report;
use certificates::{AuthorityCommand, IssueArgs};
use force_new::ForceNewArgs;
use invitation::InvitationCommand;
use invite::InviteArgs;
use join::JoinArgs;
use members::{
    AddArgs, FinalizeArgs, PromoteArgs, RemoveArgs, ReplaceArgs, RestrictArgs, RevokeArgs,
    SetTimeArgs, TransferArgs,
};

/// Bootstrap a cluster, show its status and change its membership
///
/// To add or replace a node, use `invite` and `join`. Except for `join`, `ca init`, `issue`
/// and `force-new`, these commands connect to the running node
/// that the configuration file describes, through the admin socket (`admin.sock` in its data
/// directory). Only the node's user and root have access. Any node that is not mining-only accepts any
/// command, and every command is safe to repeat. A change that would cost the cluster its quorum is rejected.
#[derive(Debug, Subcommand)]
pub(crate) enum ClusterCommand {
    /// Print an invitation with which one new node can join
    ///
    /// The invitation works once, expires, and is recorded in the audit log. Keep it secret: the
    /// new node receives the CA key, the configuration and the credentials that it names, unless
    /// it is mining-only. On a standalone node, the command first creates a CA and adds a [cluster]
    /// section to the configuration; that node must then be restarted once.
    #[allow(rustdoc::broken_intra_doc_links, reason = "help text")]
    #[command(after_help = examples::CLUSTER_INVITE)]
    Invite(InviteArgs),
    /// List and cancel unused invitations
    #[command(subcommand)]
    Invitation(InvitationCommand),
    /// Join a cluster with an invitation, and start the node
    ///
    /// Run this on the new host. It obtains a node ID, a certificate and the cluster's
    /// configuration. For /etc/raftpool/raftpool.toml, it then enables the systemd service and waits
    /// until the node has joined; for any other file, it runs the node in the foreground. The node
    /// becomes a voter once it has caught up and the number of voters stays odd, unless it was invited
    /// for mining only. The node is not started while its daemon or wallet has a problem. Repeat the
    /// command to resume; on a node that has joined, it changes nothing.
    #[command(after_help = examples::CLUSTER_JOIN)]
    Join(JoinArgs),
    /// Manage the certificate authority (CA) of a cluster
    #[command(subcommand)]
    Ca(AuthorityCommand),
    /// Issue a certificate and key for a node
    ///
    /// Writes node.pem, node.key and ca.pem. A running node reloads these files automatically, so
    /// this command also renews a certificate manually. Replaced files keep their owner. As long as
    /// one running node has the CA key (--with-ca), all nodes renew their certificates
    /// automatically.
    #[command(after_help = examples::CLUSTER_ISSUE)]
    Issue(IssueArgs),
    /// Bootstrap a cluster on a running node with an empty data directory
    ///
    /// The node becomes the only member; add the others with `raftpool cluster add`. The request is
    /// rejected if one of the configured peers is already a member of the cluster, or if the node
    /// has no permit for a new pool (see `raftpool pool create`). It has no effect on a node that is
    /// already a member.
    #[command(after_help = examples::CLUSTER_INIT)]
    Init(NodeArgs),
    /// Bootstrap a new cluster from a surviving node after permanent loss of quorum
    ///
    /// Run this on a stopped node. The node becomes the only member of a cluster with a new ID,
    /// starting from the data it has stored. Data that only the lost nodes had is lost. Payouts
    /// stay paused until `raftpool payout recover` has reconciled the ledger with the chain. The
    /// node needs certificates for the new cluster, and you must confirm with the old cluster's ID.
    ForceNew(ForceNewArgs),
    /// Add a node to the cluster as a learner (non-voting member)
    ///
    /// The new node must be running with an empty data directory. A learner receives the log and
    /// serves miners and visitors like any other node. Its ID must be greater than every node ID
    /// that the cluster has used; `raftpool cluster status` shows the lowest available ID.
    #[command(after_help = examples::CLUSTER_ADD)]
    Add(AddArgs),
    /// Promote learners to voters in a single step
    ///
    /// Waits a few seconds for newly added nodes to respond. The request is rejected while one of
    /// them lags far behind. It is also rejected if it would result in two voters, because the
    /// failure of either one would stop the cluster.
    Promote(PromoteArgs),
    /// Replace a member with a new node
    ///
    /// The new node must be running with an empty data directory. The command adds it, waits until
    /// it has caught up, and swaps the two nodes in one step. Use this to bring back a node that
    /// lost its disk. It is safe to repeat at any time.
    #[command(after_help = examples::CLUSTER_REPLACE)]
    Replace(ReplaceArgs),
    /// Remove a node permanently; its ID cannot be reused
    ///
    /// The node exits, and the leader rotates the CA unless the node was mining-only. The command
    /// lists the other secrets that its host still knows.
    #[command(after_help = examples::CLUSTER_REMOVE)]
    Remove(RemoveArgs),
    /// Make a learner a mining-only node, permanently
    ///
    /// The other nodes then accept only its shares, blocks and reports, and no longer use its
    /// daemons or wallet. The change is recorded in the audit log, and the leader rotates the CA.
    /// The command lists the other secrets that its host still knows.
    Restrict(RestrictArgs),
    /// Transfer leadership to another node
    ///
    /// The request is rejected while that node lags far behind, because the cluster would have no
    /// leader until it caught up.
    Transfer(TransferArgs),
    /// Revoke a node's certificates that are older than its current one
    ///
    /// Use this when a member's disk, backup or key may be compromised: issue a new certificate,
    /// install it, wait a few seconds, and then revoke the older ones. This also revokes those
    /// that were renewed from them. Certificates of a removed node are rejected automatically from
    /// the moment it is removed.
    Revoke(RevokeArgs),
    /// Enable the new version's features after every node is upgraded
    ///
    /// The request is rejected, naming the node, while a member does not support the new version or
    /// does not respond. Until you finalize, every node can be rolled back to the previous version;
    /// afterwards, none can. The leader finalizes automatically after
    /// `cluster.finalize_after_minutes`.
    Finalize(FinalizeArgs),
    /// Reset the ledger's time to this node's clock after a wrong clock has moved it ahead
    ///
    /// Records dated in the future are set to the current time; no amounts change. The request is
    /// rejected unless the chain or the other nodes confirm this node's clock.
    SetTime(SetTimeArgs),
    /// Show each node's role and replication progress, and any problems
    ///
    /// Exit codes: 0 if the cluster is healthy; 1 if it is degraded but the pool works; 2 if it has
    /// no quorum and acknowledges no writes.
    #[command(after_help = examples::CLUSTER_STATUS)]
    Status(ConfigArgs),
    /// Show which nodes can safely be stopped, one at a time
    ///
    /// Exit codes: 0 if the cluster is healthy and any node can be stopped; 1 otherwise; 2 if there
    /// is no quorum.
    Check(ConfigArgs),
}

pub(super) fn execute(
    command: &ClusterCommand,
    load_hooks: TestHooksLoader,
) -> anyhow::Result<Report> {
    let runtime = raftpool_server::system::runtime()?;
    match command {
        ClusterCommand::Invite(args) => runtime.block_on(invite::execute(args)),
        ClusterCommand::Join(args) => join::execute(args, &runtime, load_hooks),
        ClusterCommand::Ca(command) => runtime.block_on(certificates::execute(command)),
        ClusterCommand::Invitation(command) => runtime.block_on(invitation::execute(command)),
        ClusterCommand::Issue(args) => certificates::issue(args),
        ClusterCommand::ForceNew(args) => force_new::execute(args),
        ClusterCommand::Init(args) => runtime.block_on(members::init(args)),
        ClusterCommand::Add(args) => runtime.block_on(members::add(args)),
        ClusterCommand::Promote(args) => runtime.block_on(members::promote(args)),
        ClusterCommand::Replace(args) => runtime.block_on(members::replace(args)),
        ClusterCommand::Remove(args) => runtime.block_on(members::remove(args)),
        ClusterCommand::Restrict(args) => runtime.block_on(members::restrict(args)),
        ClusterCommand::Transfer(args) => runtime.block_on(members::transfer(args)),
        ClusterCommand::Revoke(args) => runtime.block_on(members::revoke(args)),
        ClusterCommand::Finalize(args) => runtime.block_on(members::finalize(args)),
        ClusterCommand::SetTime(args) => runtime.block_on(members::set_time(args)),
        ClusterCommand::Status(args) => runtime.block_on(status::status(args)),
        ClusterCommand::Check(args) => runtime.block_on(status::check(args)),
    }
}
