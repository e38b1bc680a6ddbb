//! `raftpool config`

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use anyhow::{Context, bail};
use clap::{Args, Subcommand, ValueEnum};
use raftpool_server::config::{
    CERTIFICATES_DIRECTORY, Config, Membership, NewNode, NewWallet, environment, example, reference,
};
use raftpool_server::host::service;
use raftpool_server::host::unix_user::NodeUser;
use raftpool_server::new_pool::Permit;
use raftpool_server::terminal::formatting::error_chain;
use raftpool_store::stored_identity;

use super::examples;

/// Name of the wallet password file, next to the configuration file.
const PASSWORD_FILE: &str = "wallet-password";
/// Where container engines mount a secret of that name.
const CONTAINER_PASSWORD_FILE: &str = "/run/secrets/wallet-password";

/// Create and validate configuration files
#[derive(Debug, Subcommand)]
pub(crate) enum ConfigCommand {
    /// Validate a configuration file, including overrides from environment variables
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
    /// first start.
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
    /// Output file; defaults to standard output
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

pub(super) fn execute(command: &ConfigCommand) -> anyhow::Result<ExitCode> {
    match command {
        ConfigCommand::Example => print!("{}", example()),
        ConfigCommand::Reference => print!("{}", reference()),
        ConfigCommand::Init(arguments) => init(arguments)?,
        ConfigCommand::Check { config } => check(config)?,
    }
    Ok(ExitCode::SUCCESS)
}

fn check(file: &Path) -> anyhow::Result<()> {
    let config = Config::load(file, environment()?)?;
    if let Some(accounts) = &config.raw.accounts {
        accounts.read_keys()?;
        config.raw.transports()?;
    }
    println!(
        "{} is valid: node {} of a {} pool paying to {}",
        file.display(),
        config.raw.node.id,
        config.raw.pool.network,
        config.raw.pool.address,
    );
    match &config.raw.cluster {
        Some(cluster) => println!("the other nodes reach it at {}", cluster.address),
        None => println!("note: no [cluster] section, so this node runs standalone"),
    }
    if config.raw.wallet.is_none() {
        println!("note: no [wallet] section, so this node sends no payouts");
    }
    for coin in config.coins().iter().skip(1) {
        let (name, pool) = (&coin.kind.coin().name, &coin.sections.pool);
        println!("it also mines {name} on {}, paying to {}", pool.network, pool.address);
    }
    for warning in config.warnings() {
        println!("warning: {warning}");
    }
    // The file is still usable, and a failure here would stop a rolling upgrade.
    for mode in config.raw.test_modes_on_mainnet() {
        println!("critical: {mode}");
    }
    Ok(())
}

fn init(arguments: &InitArgs) -> anyhow::Result<()> {
    match (arguments.kind, &arguments.cluster_address, &arguments.wallet) {
        (NodeKind::Single, Some(_), _) => {
            bail!("cannot use --cluster-address with `single`: use `member` for a cluster node")
        }
        (NodeKind::Edge, _, Some(_)) => {
            bail!(
                "cannot use --wallet with `edge`: an edge node sends no payouts; use `member` for \
                 a node that does"
            )
        }
        _ => {}
    }
    let file = arguments.output.as_deref();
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
    let Some(file) = file else {
        print!("{text}");
        return Ok(());
    };
    if is_service && raftpool_base::text::read(file).is_ok_and(|text| is_example(&text)) {
        service::create_directory(&data_directory)?;
        NodeUser::of(&data_directory)?.replace_config(file, &text)?;
    } else {
        raftpool_server::host::files::write_new(file, text.as_bytes()).with_context(|| {
            let shown = file.display();
            format!("cannot write {shown} (an existing file is never overwritten)")
        })?;
    }
    // The file may be meant for another host or user, so it is of use without the permit.
    if arguments.kind != NodeKind::Edge
        && let Err(error) = permit_pool(&file.with_file_name("").join(data_directory), is_service)
    {
        eprintln!(
            "warning: cannot permit a new pool: {}; run `raftpool pool create` before a new pool's \
             first start",
            error_chain(&error)
        );
    }
    print_next_steps(arguments, file, is_service);
    Ok(())
}

fn permit_pool(data_directory: &Path, is_service: bool) -> anyhow::Result<()> {
    if stored_identity(data_directory)?.is_some() {
        return Ok(());
    }
    service::ensure_mounted(data_directory)?;
    if is_service {
        service::create_directory(data_directory)?;
    }
    Permit::NewWallet.give(data_directory)
}

/// Returns whether a configuration is the installed example, whose pool address is empty.
fn is_example(text: &str) -> bool {
    let table = text.parse::<toml::Table>().unwrap_or_default();
    table.get("pool").and_then(|pool| pool.get("address")?.as_str()) == Some("")
}

fn print_next_steps(arguments: &InitArgs, file: &Path, is_service: bool) {
    let (shown, id) = (file.display(), arguments.id);
    println!("Created {shown}. Next steps:");
    if arguments.wallet.is_some() {
        let secret = service::secret_behind(Path::new(service::WALLET_PASSWORD));
        let secret = secret.filter(|_| is_service).unwrap_or(file.with_file_name(PASSWORD_FILE));
        println!("- write the wallet's RPC password to {}, and keep it private", secret.display());
    }
    if arguments.kind != NodeKind::Single {
        let directory = file.with_file_name(CERTIFICATES_DIRECTORY);
        let directory = directory.display();
        println!(
            "- issue the node's certificate: `raftpool cluster issue {id} --ca CA --out \
             {directory} --with-ca`"
        );
        println!("- set `miner_host` in [public] to the name at which miners reach this node");
    }
    println!("- check the setup: `raftpool doctor {shown}`");
    println!("- start the node: `{}`", service::start_command(file));
    let address = arguments.cluster_address.as_deref().unwrap_or_default();
    let add = format!("`raftpool cluster add {id} {address}`");
    match arguments.kind {
        NodeKind::Single => {}
        NodeKind::Member => println!(
            "- if the pool is already running: on one of its nodes, run {add} and then `raftpool \
             cluster promote`\n\
             - if this is the first node of a new pool: run `raftpool cluster init {shown}`\n\
             To add a node to a running pool, `raftpool cluster invite` and `raftpool cluster join` \
             replace this file and all of these steps."
        ),
        NodeKind::Edge => println!("- on a cluster member, run {add}; do not promote this node"),
    }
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
