//! `raftpool config`

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::{Args, Subcommand, ValueEnum};

use crate::config::{Config, Membership, NewNode, NewWallet, environment, example, reference};

/// Where the wallet's password is to be, beside the configuration.
const PASSWORD_FILE: &str = "wallet-password";

/// Work with configuration files
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Check a file, with the environment's overrides, and say what is wrong with it
    Check {
        /// Configuration file
        file: PathBuf,
    },
    /// Print a commented example with every key and its default
    Example,
    /// Print the reference of every key, as Markdown
    Reference,
    /// Write a commented configuration for a new node
    ///
    /// The file has every key, with what you give here filled in. Nothing is ever overwritten.
    /// Afterwards it tells what is left to do.
    Init(Box<InitArgs>),
}

/// What a new node is to be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum NodeKind {
    /// A pool of one node; it can grow into a cluster later
    Single,
    /// A node of a cluster, with a vote
    Member,
    /// A node of a cluster that serves miners and visitors, without a vote and a wallet
    Edge,
}

/// A new node.
#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// What the node is to be
    #[arg(value_enum)]
    kind: NodeKind,
    /// The address that blocks pay to: the wallet's own, the same on every node
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    pool_address: String,
    /// mainnet, testnet, stagenet or devnet
    #[arg(long, default_value = "mainnet")]
    network: String,
    /// Number of the node in its cluster
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    id: u32,
    /// Where it keeps the ledger; relative to the file
    #[arg(long, value_name = "DIRECTORY", default_value = "data")]
    data_directory: String,
    /// A XELIS daemon, the preferred one first; may be repeated
    #[arg(long, value_name = "URL", default_value = "http://127.0.0.1:8080")]
    daemon: Vec<String>,
    /// RPC server of the wallet that pays, such as http://127.0.0.1:8081; without one the node
    /// never pays
    #[arg(long, value_name = "URL")]
    wallet: Option<String>,
    /// User name at the wallet
    #[arg(long, value_name = "NAME", default_value = "pool", requires = "wallet")]
    wallet_user: String,
    /// By what the other nodes find this one, such as node-1.pool.example:5078; not for a single
    /// node
    #[arg(long, value_name = "HOST:PORT", required_if_eq_any([("kind", "member"), ("kind", "edge")]))]
    cluster_address: Option<String>,
    /// Another node of the cluster; may be repeated
    #[arg(long, value_name = "HOST:PORT", requires = "cluster_address")]
    peer: Vec<String>,
    /// Where to write it; standard output when not given
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

pub(super) fn execute(command: &ConfigCommand) -> anyhow::Result<ExitCode> {
    match command {
        ConfigCommand::Example => print!("{}", example()),
        ConfigCommand::Reference => print!("{}", reference()),
        ConfigCommand::Init(arguments) => init(arguments)?,
        ConfigCommand::Check { file } => check(file)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn check(file: &Path) -> anyhow::Result<()> {
    let config = Config::load(file, environment()?)?;
    if let Some(accounts) = &config.raw.accounts {
        accounts.read_keys()?;
        config.raw.ways()?;
    }
    println!(
        "{} is valid: node {} of a {} pool paying to {}",
        file.display(),
        config.raw.node.id,
        config.raw.pool.network,
        config.raw.pool.address,
    );
    match &config.raw.cluster {
        Some(cluster) => println!("the other nodes find it at {}", cluster.address),
        None => println!("note: no [cluster] section, so this node runs alone"),
    }
    if config.raw.wallet.is_none() {
        println!("note: no [wallet] section, so this node never pays");
    }
    for doubt in config.doubts() {
        println!("warning: {doubt}");
    }
    Ok(())
}

fn init(arguments: &InitArgs) -> anyhow::Result<()> {
    match (
        arguments.kind,
        &arguments.cluster_address,
        &arguments.wallet,
    ) {
        (NodeKind::Single, Some(_), _) => {
            bail!("a single node has no --cluster-address; a node of a cluster is a `member`")
        }
        (NodeKind::Edge, _, Some(_)) => {
            bail!("an edge never pays, so it has no --wallet; a node that may pay is a `member`")
        }
        _ => {}
    }
    let node = NewNode {
        network: arguments.network.clone(),
        pool_address: arguments.pool_address.clone(),
        id: arguments.id,
        data_directory: arguments.data_directory.clone(),
        daemons: arguments.daemon.clone(),
        membership: arguments
            .cluster_address
            .as_ref()
            .map(|address| Membership {
                address: address.clone(),
                peers: arguments.peer.clone(),
            }),
        wallet: arguments.wallet.as_ref().map(|url| NewWallet {
            url: url.clone(),
            username: arguments.wallet_user.clone(),
            password_file: PASSWORD_FILE.into(),
        }),
    };
    let file = arguments.output.as_deref();
    let text = node.to_text(file.unwrap_or(Path::new("configuration")))?;
    let Some(file) = file else {
        print!("{text}");
        return Ok(());
    };
    crate::files::write_new(file, text.as_bytes()).with_context(|| {
        let shown = file.display();
        format!("write {shown} (a file that exists is never replaced)")
    })?;
    print_next_steps(arguments, file);
    Ok(())
}

fn print_next_steps(arguments: &InitArgs, file: &Path) {
    let (shown, id) = (file.display(), arguments.id);
    println!("{shown} is written. What is left to do:");
    if arguments.wallet.is_some() {
        let secret = file.with_file_name(PASSWORD_FILE);
        println!(
            "- write the wallet's password to {}, readable by the node alone",
            secret.display()
        );
    }
    if arguments.kind != NodeKind::Single {
        let directory = file.with_file_name("certificates");
        let directory = directory.display();
        println!(
            "- put the node's certificate into {directory}: `raftpool cluster issue {id} --ca CA`"
        );
    }
    println!("- check it: `raftpool config check {shown}`");
    println!("- start the node: `raftpool run {shown}`");
    match arguments.kind {
        NodeKind::Single => {}
        NodeKind::Member => println!(
            "- on the first node `raftpool cluster init {shown}`; the others are added there with \
             `raftpool cluster add` and get their vote with `raftpool cluster promote`"
        ),
        NodeKind::Edge => println!(
            "- on a node of the cluster add it with `raftpool cluster add`, and do not promote it"
        ),
    }
}
