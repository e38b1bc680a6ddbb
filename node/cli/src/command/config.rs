//! `raftpool config`

use std::path::{Path, PathBuf};

use anyhow::{Context, bail};
use clap::{Args, Subcommand, ValueEnum};
use raftpool_client::admin_client::AdminClient;
use raftpool_server::config::{
    CERTIFICATES_DIRECTORY, Config, Membership, NewNode, NewWallet, environment, example, reference,
};
use raftpool_server::host::files::write_new_private;
use raftpool_server::host::service;
use raftpool_server::host::unix_user::NodeUser;
use raftpool_server::new_pool::Permit;
use raftpool_server::system::runtime;
use raftpool_server::terminal::formatting::error_chain;
use raftpool_store::stored_identity;
use serde_json::json;

use super::examples;
use crate::contract::{Report, UsageError};
use crate::output_file::OutputFile;
use crate::restart::Restart;

/// Name of the wallet password file, next to the configuration file.
const PASSWORD_FILE: &str = "wallet-password";
/// Where container engines mount a secret of that name.
const CONTAINER_PASSWORD_FILE: &str = "/run/secrets/wallet-password";

/// Create and validate configuration files
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Validate a configuration file, including overrides from environment variables
    ///
    /// If the node is running, also says whether its configuration or secrets have changed since it
    /// started, so that a restart is pending.
    #[command(after_help = examples::CONFIG_CHECK)]
    Check {
        /// Configuration file
        config: PathBuf,
    },
    /// Print a commented example with every key and its default
    Example,
    /// Print the configuration reference as Markdown
    Reference,
    /// Generate a short configuration file for a new node
    ///
    /// The file has the values that you pass. For the systemd service, write it to
    /// /etc/raftpool/raftpool.toml, where it replaces the installed example. No other file is
    /// overwritten. With --output, the command also permits the node to create one pool on a new
    /// wallet, and prints the next steps. Otherwise, run `raftpool pool create` before a new pool's
    /// first start. If the file already has this content, nothing changes, and no permit is given.
    #[command(after_help = examples::CONFIG_INIT)]
    Init(Box<InitArgs>),
}

/// Type of a new node.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum NodeKind {
    /// A single-node pool, which can grow into a cluster later
    Single,
    /// A voting member of a cluster
    Member,
    /// A learner (edge node), which serves miners and visitors but has no vote and no wallet
    Edge,
}

#[derive(Debug, Args)]
pub(crate) struct InitArgs {
    /// Type of node
    #[arg(value_enum)]
    kind: NodeKind,
    /// Address that receives block rewards: the wallet's XELIS or Monero address, identical on every
    /// node; it selects the pool's coin
    #[arg(long, value_name = "ADDRESS", value_parser = crate::arguments::address)]
    pool_address: String,
    /// Network: mainnet, testnet, stagenet, or devnet for XELIS and regtest for Monero
    #[arg(long, default_value = "mainnet")]
    network: String,
    /// ID of the node in its cluster
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u32).range(1..))]
    id: u32,
    /// Data directory for the ledger, relative to the configuration file
    #[arg(long, value_name = "DIRECTORY", default_value = "data")]
    data_directory: String,
    /// URL of a daemon; repeat for several, in order of preference; defaults to this host with
    /// the network's port: 8080 for XELIS; for Monero 18081, 28081 on testnet and 38081 on stagenet
    #[arg(long, value_name = "URL")]
    daemon: Vec<String>,
    /// RPC URL of the payout wallet, such as http://127.0.0.1:8081; wallets have no default port, and
    /// without this option the node sends no payouts
    #[arg(long, value_name = "URL")]
    wallet: Option<String>,
    /// Username for the wallet's RPC server
    #[arg(long, value_name = "NAME", default_value = "pool", requires = "wallet")]
    wallet_user: String,
    /// Address at which the other nodes reach this node, such as node-1.pool.example:5078; not for
    /// a single node
    #[arg(long, value_name = "HOST:PORT", required_if_eq_any([("kind", "member"), ("kind", "edge")]))]
    cluster_address: Option<String>,
    /// Address of another cluster node; repeat for several
    #[arg(long, value_name = "HOST:PORT", requires = "cluster_address")]
    peer: Vec<String>,
    /// Print a file for the container image: data in /var/lib/raftpool, the wallet's password in
    /// /run/secrets/wallet-password, and the site on all interfaces
    #[arg(long, conflicts_with = "output")]
    container: bool,
    /// Output file, which other users cannot read; defaults to -, which is standard output
    #[arg(long, short, value_name = "FILE", value_parser = OutputFile::parse)]
    output: Option<OutputFile>,
}

pub(super) fn execute(command: &ConfigCommand) -> anyhow::Result<Report> {
    match command {
        ConfigCommand::Example => Ok(Report::new(example(), ())),
        ConfigCommand::Reference => Ok(Report::new(reference(), ())),
        ConfigCommand::Init(arguments) => init(arguments),
        ConfigCommand::Check { config } => check(config),
    }
}

fn check(file: &Path) -> anyhow::Result<Report> {
    let config = Config::load(file, environment()?)?;
    let raw = &config.raw;
    if let Some(accounts) = &raw.accounts {
        accounts.read_keys()?;
        raw.transports()?;
    }
    let (id, pool) = (raw.node.id, &raw.pool);
    let mut text = format!(
        "{} is valid: node {id} of a {} pool paying to {}\n",
        file.display(),
        pool.network,
        pool.address,
    );
    let mut notes = Vec::new();
    match &raw.cluster {
        Some(cluster) => text += &format!("the other nodes reach it at {}\n", cluster.address),
        None => notes.push("no [cluster] section, so this node runs standalone".to_owned()),
    }
    if raw.wallet.is_none() {
        notes.push("no [wallet] section, so this node sends no payouts".to_owned());
    }
    notes.extend(config.upgrade_notes().into_iter().map(|(key, note)| format!("{key}: {note}")));
    let mut coins = Vec::new();
    for coin in config.coins() {
        let (name, pool) = (&coin.kind.coin().name, &coin.sections.pool);
        if !coins.is_empty() {
            text +=
                &format!("it also mines {name} on {}, paying to {}\n", pool.network, pool.address);
        }
        coins.push(json!({"name": name, "network": pool.network, "address": pool.address}));
    }
    let restart = runtime()?.block_on(async {
        anyhow::Ok(Restart::query(&AdminClient::new(&config, file)?, file).await)
    })?;
    notes.extend(restart.summary());
    // The file is still usable, and a failure here would stop a rolling upgrade.
    let critical = Vec::from_iter(raw.test_modes_on_mainnet().iter().map(ToString::to_string));
    let warnings = config.warnings();
    for (label, lines) in [("note", &notes), ("warning", &warnings), ("critical", &critical)] {
        text.extend(lines.iter().map(|line| format!("{label}: {line}\n")));
    }
    Ok(Report::new(text, restart)
        .with_field("node_id", id)
        .with_field("coins", coins)
        .with_field("notes", notes)
        .with_field("warnings", warnings)
        .with_field("critical", critical))
}

fn init(arguments: &InitArgs) -> anyhow::Result<Report> {
    let conflict = match (arguments.kind, &arguments.cluster_address, &arguments.wallet) {
        (NodeKind::Single, Some(_), _) => {
            Some("cannot use --cluster-address with `single`: use `member` for a cluster node")
        }
        (NodeKind::Edge, _, Some(_)) => Some(
            "cannot use --wallet with `edge`: an edge node sends no payouts; use `member` for a \
             node that does",
        ),
        _ => None,
    };
    if let Some(conflict) = conflict {
        bail!(UsageError(conflict.into()));
    }
    let file = match &arguments.output {
        Some(OutputFile::File(file)) => Some(file.as_path()),
        Some(OutputFile::Stdout) | None => None,
    };
    let is_service = file.is_some_and(service::is_config);
    let (state_directory, password_file) = if is_service {
        (service::STATE_DIRECTORY, service::WALLET_PASSWORD)
    } else if arguments.container {
        (service::STATE_DIRECTORY, CONTAINER_PASSWORD_FILE)
    } else {
        ("", PASSWORD_FILE)
    };
    let data_directory = Path::new(state_directory).join(&arguments.data_directory);
    let node = NewNode {
        network: arguments.network.clone(),
        pool_address: arguments.pool_address.clone(),
        id: arguments.id,
        is_container: arguments.container,
        data_directory: data_directory.display().to_string(),
        daemons: arguments.daemon.clone(),
        membership: arguments
            .cluster_address
            .as_ref()
            .map(|address| Membership { address: address.clone(), peers: arguments.peer.clone() }),
        wallet: arguments.wallet.as_ref().map(|url| NewWallet {
            url: url.clone(),
            username: arguments.wallet_user.clone(),
            password_file: password_file.into(),
        }),
    };
    let text = node.to_text(file.unwrap_or(Path::new("configuration")))?;
    match file {
        Some(file) => write(arguments, file, &text, &data_directory),
        None => Ok(Report::new(&text, json!({"configuration": text}))),
    }
}

fn write(
    arguments: &InitArgs,
    file: &Path,
    text: &str,
    data_directory: &Path,
) -> anyhow::Result<Report> {
    let (shown, is_service) = (file.display().to_string(), service::is_config(file));
    let details = |has_permit: bool| json!({"file": shown, "is_permit_given": has_permit});
    let existing = file.is_file().then(|| raftpool_base::text::read(file).ok()).flatten();
    // No permit either: a script that runs again after the ledger is lost must not get an empty pool.
    if existing.as_deref() == Some(text) {
        return Ok(Report::unchanged(&format!("{shown} has this configuration"), details(false)));
    }
    if is_service && existing.is_some_and(|text| is_example(&text)) {
        service::create_directory(data_directory)?;
        NodeUser::of(data_directory)?.replace_config(file, text)?;
    } else {
        write_new_private(file, text.as_bytes()).with_context(|| {
            format!("cannot write {shown} (an existing file is never overwritten)")
        })?;
    }
    let data_directory = file.with_file_name("").join(data_directory);
    // The file may be meant for another host or user, so it is of use without the permit.
    let has_permit = arguments.kind != NodeKind::Edge
        && permit_pool(&data_directory, is_service).unwrap_or_else(|error| {
            eprintln!(
                "warning: cannot permit a new pool: {}; run `raftpool pool create` before a new \
                 pool's first start",
                error_chain(&error)
            );
            false
        });
    Ok(Report::changed(next_steps(arguments, file, is_service), details(has_permit)))
}

/// Returns whether a permit was needed.
fn permit_pool(data_directory: &Path, is_service: bool) -> anyhow::Result<bool> {
    if stored_identity(data_directory)?.is_some() {
        return Ok(false);
    }
    service::ensure_mounted(data_directory)?;
    if is_service {
        service::create_directory(data_directory)?;
    }
    Permit::NewWallet.give(data_directory).map(|()| true)
}

/// Returns whether a configuration is the installed example, whose pool address is empty.
fn is_example(text: &str) -> bool {
    let table = text.parse::<toml::Table>().unwrap_or_default();
    table.get("pool").and_then(|pool| pool.get("address")?.as_str()) == Some("")
}

fn next_steps(arguments: &InitArgs, file: &Path, is_service: bool) -> String {
    let (shown, id) = (file.display(), arguments.id);
    let mut lines = vec![format!("Created {shown}. Next steps:")];
    if arguments.wallet.is_some() {
        let secret = service::secret_behind(Path::new(service::WALLET_PASSWORD));
        let secret = secret.filter(|_| is_service).unwrap_or(file.with_file_name(PASSWORD_FILE));
        lines.push(format!(
            "- write the wallet's RPC password to {}, and keep it private",
            secret.display()
        ));
    }
    if arguments.kind != NodeKind::Single {
        let directory = file.with_file_name(CERTIFICATES_DIRECTORY);
        let directory = directory.display();
        lines.push(format!(
            "- issue the node's certificate: `raftpool cluster issue {id} --ca CA --out \
             {directory} --with-ca`"
        ));
        lines.push(
            "- set `miner_host` in [public] to the name at which miners reach this node".into(),
        );
    }
    lines.push(format!("- check the setup: `raftpool doctor {shown}`"));
    lines.push(format!("- start the node: `{}`", service::start_command(file)));
    let address = arguments.cluster_address.as_deref().unwrap_or_default();
    let add = format!("`raftpool cluster add {id} {address}`");
    match arguments.kind {
        NodeKind::Single => {}
        NodeKind::Member => lines.push(format!(
            "- if the pool is already running: on one of its nodes, run {add} and then `raftpool \
             cluster promote`\n\
             - if this is the first node of a new pool: run `raftpool cluster init {shown}`\n\
             To add a node to a running pool, `raftpool cluster invite` and `raftpool cluster join` \
             replace this file and all of these steps."
        )),
        NodeKind::Edge => lines.push(format!("- on a cluster member, run {add}; do not promote this node")),
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::is_example;
    use crate::command::Cli;

    #[test]
    fn only_an_empty_address_of_the_default_coin_identifies_the_example() {
        assert!(is_example(raftpool_server::config::EXAMPLE));
        assert!(!is_example("[pool]\naddress = 'own'\n[coins.monero.pool]\naddress = ''"));
        assert!(!is_example("not TOML"));
    }

    #[test]
    fn rehearsal_commands_parse() {
        let page = raftpool_testkit::repository_file("docs/setup/rehearsal.md");
        let blocks = page.split("```").skip(1).step_by(2);
        let lines = blocks.flat_map(str::lines).map(str::trim);
        let lines = Vec::from_iter(lines.filter(|line| line.starts_with("raftpool ")));
        assert!(lines.len() > 12, "only {lines:?}");
        for line in lines {
            let parsed = Cli::try_parse_from(line.split(' '));
            assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
        }
    }
}
