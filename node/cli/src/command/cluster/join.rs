//! `raftpool cluster join`

use std::io::{IsTerminal, Read};
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, bail, ensure};
use clap::Args;
use raftpool_api::node::types::MemberChange;
use raftpool_base::durable::parent;
use raftpool_client::admin_client::{AdminClient, is_not_running};
use raftpool_ledger::COMMAND_VERSION;
use raftpool_raft::certificates::NodeKey;
use raftpool_raft::{Enrollment, EnrollmentError, Inviter, send_greetings};
use raftpool_server::config::{CERTIFICATES_DIRECTORY, Config, HostConfig, environment};
use raftpool_server::finding::{Severity, format_findings};
use raftpool_server::host::service;
use raftpool_server::host::unix_user::{NodeUser, Place, ensure_owner};
use raftpool_server::invitation::{Admission, Invitation, JoinError, JoinRequest, JoinResponse};
use raftpool_store::stored_identity;
use serde_json::json;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio::time::{Instant, sleep};

use super::{invitation, miner_host};
use crate::arguments::peer_address;
use crate::command::{TestHooksLoader, run};
use crate::confirmation::ask;
use crate::contract::Report;
use crate::doctor::examine_chain;
use crate::own_address;

/// How long to retry while the inviting node is unreachable, which covers its restart.
const CONNECT_PATIENCE: Duration = Duration::from_secs(10);
/// How long to repeat a request that may have used the invitation.
const REQUEST_PATIENCE: Duration = Duration::from_secs(120);
const RETRY_DELAY: Duration = Duration::from_millis(500);
/// Limits what is read from standard input. An invitation is far shorter.
const INPUT_BYTES_MAX: u64 = 4_096;
/// The file next to the node's certificate that has the hash of the invitation that it used.
const RECEIPT: &str = "invitation";

/// Which cluster to join, and how this host differs from the inviting one.
#[derive(Debug, Args)]
pub(crate) struct JoinArgs {
    /// Configuration file to create; an existing one is kept as FILE.old
    config: PathBuf,
    /// An invitation from `raftpool cluster invite`, or - to read it from standard input, which
    /// hides it from the other users of this host
    invitation: String,
    /// Address at which the other nodes reach this node; defaults to this host's IP address and the
    /// inviting node's port
    #[arg(long, value_name = "HOST:PORT", value_parser = peer_address)]
    address: Option<String>,
    /// Local address to listen on for other nodes, if NAT forwards --address to another port
    #[arg(long, value_name = "IP:PORT")]
    listen: Option<SocketAddr>,
    /// Host name or IP address at which miners reach this node; the site publishes it, and offers the
    /// node as a backup
    #[arg(long, value_name = "HOST", value_parser = miner_host::parse, conflicts_with = "keep_config")]
    miner_host: Option<String>,
    /// URL of this host's daemon, if it differs from the inviting node's; repeat for several
    #[arg(long, value_name = "URL", value_parser = url)]
    daemon: Vec<String>,
    /// RPC URL of this host's wallet, if it differs from the inviting node's
    #[arg(long, value_name = "URL", value_parser = url)]
    wallet: Option<String>,
    /// Use the existing configuration, which must omit node.id, and write only the certificates
    #[arg(long, conflicts_with_all = ["address", "listen", "daemon", "wallet"])]
    keep_config: bool,
    /// Only write the files; the node joins when you start it
    #[arg(long)]
    no_start: bool,
}

pub(super) fn execute(
    args: &JoinArgs,
    runtime: &Runtime,
    load_hooks: TestHooksLoader,
) -> anyhow::Result<Report> {
    let invitation = read_invitation(&args.invitation)?;
    let cluster_id = hex::encode(invitation.inviter.name.cluster_id);
    let details =
        |config: &Config| json!({"cluster_id": cluster_id, "node_id": config.raw.node.id});
    let existing = Config::load_without_secrets(&args.config, environment()?).ok();
    if let Some(config) = &existing
        && let Some(client) = runtime.block_on(running_member(config, &invitation))
    {
        if !args.no_start {
            runtime.block_on(follow(&client))?;
        }
        let state = format!("node {} of this cluster is already running here", config.raw.node.id);
        return Ok(Report::unchanged(&state, details(config)));
    }
    let config = if has_used(args, existing.as_ref(), &invitation) {
        let config = Config::load_without_secrets(&args.config, environment()?)?;
        let state =
            format!("this host has already used the invitation; keeping {}", args.config.display());
        if args.no_start {
            return Ok(Report::unchanged(&state, details(&config)));
        }
        println!("{state}");
        config
    } else {
        runtime.block_on(enroll(args, &invitation))?
    };
    if args.no_start {
        return Ok(Report::changed("start the node to finish joining", details(&config)));
    }
    let client = AdminClient::new(&config, &args.config)?;
    let unfinished = || {
        format!(
            "node {} is configured in {} but not running; correct the cause and repeat this command",
            config.raw.node.id,
            args.config.display()
        )
    };
    runtime.block_on(check_chains(&config)).with_context(unfinished)?;
    if service::is_config(&args.config) {
        service::systemctl(&["enable", "--now"]).with_context(unfinished)?;
        let joined = runtime.block_on(follow(&client));
        joined.map_err(|it| if is_not_running(&it) { it.context(unfinished()) } else { it })?;
        return Ok(Report::changed("", details(&config)));
    }
    runtime.spawn(async move {
        // The admin socket opens only once the node below has started.
        while follow(&client).await.is_err() {
            sleep(RETRY_DELAY).await;
        }
    });
    run::execute(&run::RunArgs::new(args.config.clone()), load_hooks).with_context(unfinished)?;
    Ok(Report::changed("", details(&config)))
}

fn read_invitation(argument: &str) -> anyhow::Result<Invitation> {
    let mut text = argument.to_owned();
    if argument == "-" {
        text = ask("Invitation:")?.unwrap_or_default();
        if !std::io::stdin().is_terminal() {
            let read = std::io::stdin().take(INPUT_BYTES_MAX).read_to_string(&mut text);
            read.context("cannot read the invitation from standard input")?;
        }
    }
    Ok(invitation::parse(&text)?)
}

/// Returns a client for this host's node if it runs and belongs to the inviting cluster.
async fn running_member(config: &Config, invitation: &Invitation) -> Option<AdminClient> {
    let client = AdminClient::new(config, &config.file).ok()?;
    let status = client.get(raftpool_api::paths::CLUSTER).await.ok()?;
    (status.cluster_id == hex::encode(invitation.inviter.name.cluster_id)).then_some(client)
}

fn has_used(args: &JoinArgs, config: Option<&Config>, invitation: &Invitation) -> bool {
    let receipt = std::fs::read_to_string(certificates_directory(args, config).join(RECEIPT));
    receipt.is_ok_and(|receipt| receipt == receipt_for(invitation))
}

fn receipt_for(invitation: &Invitation) -> String {
    hex::encode(raftpool_server::invitation::hash_of(&invitation.secret))
}

fn certificates_directory(args: &JoinArgs, config: Option<&Config>) -> PathBuf {
    match config.and_then(|config| config.raw.cluster.as_ref()) {
        Some(cluster) => cluster.certificates.clone(),
        None => args.config.with_file_name(CERTIFICATES_DIRECTORY),
    }
}

/// A node falls back to other nodes' daemons and wallets, so it would look healthy without its own.
async fn check_chains(config: &Config) -> anyhow::Result<()> {
    let mut problems = Vec::new();
    for coin in config.coins() {
        problems.extend(examine_chain(&coin).await);
    }
    problems.retain(|finding| finding.severity == Severity::Problem);
    ensure!(problems.is_empty(), "\n{}", format_findings(&problems).trim_end());
    Ok(())
}

/// Prints the node's progress until it has joined.
async fn follow(client: &AdminClient) -> anyhow::Result<()> {
    let joined = client.change_members(MemberChange::JoinStatus, |text| println!("{text}")).await?;
    println!("{}", joined.detail);
    Ok(())
}

/// Redeems the invitation and writes the node's files. Everything that can be checked is checked
/// first, because the invitation works only once.
async fn enroll(args: &JoinArgs, invitation: &Invitation) -> anyhow::Result<Config> {
    let inviter = &invitation.inviter;
    let mut host = HostConfig::read(&args.config)?;
    let kept = args.keep_config.then(|| kept_config(&args.config, &mut host)).transpose()?;
    let certificates = certificates_directory(args, kept.as_ref());
    check_host(args, &host.data_directory(), &certificates)?;
    let cannot_join = || format!("cannot join through {}", inviter.address);
    let default_address = connect(inviter).await.with_context(cannot_join)?.default_address()?;
    let address = apply_options(args, &mut host, default_address)?;
    let listen = host.listen().unwrap_or_default();
    let listener = TcpListener::bind(listen).await;
    let listener = listener.with_context(|| format!("cannot listen for peers on {listen}"))?;
    let key = NodeKey::generate()?;
    let request = JoinRequest {
        secret: invitation.secret,
        nonce: rand::random(),
        public_key: key.public_key(),
        address: address.clone(),
        command_version: COMMAND_VERSION,
        greeting: rand::random::<[u8; 16]>().into(),
    };
    let admission = tokio::select! {
        admission = redeem(inviter, &request) => admission.with_context(cannot_join)?,
        never = send_greetings(listener, &request.greeting) => match never {},
    };
    let node_id = admission.node_id;
    let store = || {
        let config = if args.keep_config {
            let Admission { certificate, authority, authority_key, .. } = &admission;
            let user = NodeUser::of(&host.data_directory())?;
            let certificates = user.create_directory(&certificates)?;
            key.install(&certificates, certificate, authority, authority_key.as_deref())?;
            Config::load_without_secrets(&args.config, environment()?)?
        } else {
            install(args, &host, &key, &admission).inspect(|it| warn_of_shared_daemons(args, it))?
        };
        raftpool_server::host::files::write(
            &certificates.join(RECEIPT),
            receipt_for(invitation).as_bytes(),
        )?;
        anyhow::Ok(config)
    };
    let config = store().with_context(|| {
        format!("cannot configure node {node_id}; correct the cause and use a new invitation")
    })?;
    let created = if args.keep_config { &certificates } else { &args.config };
    println!("created {} for node {node_id} at {address}", created.display());
    miner_host::warn_if_unreachable(&config, None);
    if config.raw.dns.is_some() {
        own_address::advise_for_miners(&config).await;
    }
    Ok(config)
}

/// Loads the configuration for `--keep-config`, and gives `host` its listener.
fn kept_config(file: &Path, host: &mut HostConfig) -> anyhow::Result<Config> {
    let config = Config::load_without_secrets(file, environment()?)?;
    let cluster = config.raw.cluster.as_ref();
    let cluster = cluster.context("cannot use --keep-config: add a [cluster] section")?;
    ensure!(!config.has_node_id, "the cluster assigns the node's ID: remove node.id");
    host.set("cluster", "listen", cluster.listen.to_string());
    Ok(config)
}

/// Sets the host's keys from the command line, and returns its peer address.
fn apply_options(
    args: &JoinArgs,
    host: &mut HostConfig,
    default_address: SocketAddr,
) -> anyhow::Result<String> {
    let address = match args.address.as_deref().or(host.address()) {
        Some(address) => peer_address(address).map_err(|it| anyhow!("cluster.address: {it}"))?,
        None => {
            let port = args.listen.unwrap_or(default_address).port();
            SocketAddr::new(default_address.ip(), port).to_string()
        }
    };
    if let Some(listen) = args.listen {
        host.set("cluster", "listen", listen.to_string());
    }
    host.set_address(&address);
    if let Some(name) = &args.miner_host {
        host.set("public", "miner_host", name.as_str());
    }
    if !args.daemon.is_empty() {
        host.set("daemon", "urls", args.daemon.clone());
    }
    if let Some(wallet) = &args.wallet {
        host.set("wallet", "url", wallet.as_str());
    }
    Ok(address)
}

fn check_host(args: &JoinArgs, data_directory: &Path, certificates: &Path) -> anyhow::Result<()> {
    if let Some(identity) = stored_identity(data_directory)? {
        bail!(
            "{} contains the ledger of node {}: to keep that node, start it instead; to join as a \
             new node, stop it and move the directory away",
            data_directory.display(),
            identity.node_id
        );
    }
    for (name, _) in environment()? {
        let sets_id = name.eq_ignore_ascii_case("RAFTPOOL__NODE__ID");
        ensure!(!sets_id, "the cluster assigns the node's ID: unset {name}");
    }
    if !service::is_config(&args.config) {
        ensure_owner(data_directory)?;
    }
    let check_writable = |directory: &Path| {
        let created =
            Place::directory(directory).and_then(|it| tempfile::tempfile_in(&*it).map(drop));
        created.with_context(|| format!("cannot write to {}", directory.display()))
    };
    if !args.keep_config {
        check_writable(parent(&args.config)).context(
            "cannot create the configuration; to use a read-only one, add --keep-config",
        )?;
    }
    check_writable(if certificates.exists() { certificates } else { parent(certificates) })
}

async fn connect(inviter: &Inviter) -> anyhow::Result<Enrollment> {
    let deadline = Instant::now() + CONNECT_PATIENCE;
    loop {
        match inviter.connect().await {
            Err(EnrollmentError::Unreachable(_)) if Instant::now() < deadline => {}
            Err(EnrollmentError::Unreachable(reason)) => bail!(
                "{reason}; check the firewall and the inviting node's cluster.address, and \
                 restart that node if it was standalone"
            ),
            connected => return Ok(connected?),
        }
        sleep(RETRY_DELAY).await;
    }
}

async fn redeem(inviter: &Inviter, request: &JoinRequest) -> anyhow::Result<Admission> {
    let request = serde_json::to_vec(request)?;
    let deadline = Instant::now() + REQUEST_PATIENCE;
    loop {
        let failure = match async { inviter.connect().await?.request(&request).await }.await {
            Ok(response) => match serde_json::from_slice::<JoinResponse>(&response)? {
                Ok(admission) => return Ok(admission),
                Err(JoinError::Rejected(reason)) => bail!(reason),
                Err(JoinError::Unavailable(reason)) => anyhow!(reason),
            },
            Err(error) => error.into(),
        };
        if Instant::now() >= deadline {
            return Err(failure);
        }
        sleep(RETRY_DELAY).await;
    }
}

fn install(
    args: &JoinArgs,
    host: &HostConfig,
    key: &NodeKey,
    admission: &Admission,
) -> anyhow::Result<Config> {
    let member = admission.config.for_host(host, admission.node_id, &admission.peers)?;
    let user = host.prepare()?;
    let certificates = args.config.with_file_name(CERTIFICATES_DIRECTORY);
    let certificates = user.create_directory(&certificates)?;
    let authority_key = admission.authority_key.as_deref();
    key.install(&certificates, &admission.certificate, &admission.authority, authority_key)?;
    for path in member.write_files(&user)? {
        println!("kept this host's {}", path.display());
    }
    for warning in &member.warnings {
        eprintln!("warning: {warning}");
    }
    user.replace_config(&args.config, &member.text)?;
    Ok(member.config)
}

/// The leader would count a daemon that two nodes share as two independent opinions.
fn warn_of_shared_daemons(args: &JoinArgs, config: &Config) {
    let is_local = |url: &String| {
        let url = reqwest::Url::parse(url).ok();
        let host = url.as_ref().and_then(reqwest::Url::host_str).unwrap_or_default();
        let ip = host.trim_matches(['[', ']']).parse::<IpAddr>();
        host == "localhost" || ip.is_ok_and(|ip| ip.is_loopback())
    };
    let inherited = config.coins().into_iter().skip(usize::from(!args.daemon.is_empty()));
    for coin in inherited.filter(|coin| !coin.sections.daemon.urls.iter().all(is_local)) {
        let key = coin.key("daemon.urls");
        eprintln!("warning: {key} names the inviting node's daemon; give every node its own");
    }
}

fn url(text: &str) -> Result<String, String> {
    match reqwest::Url::parse(text) {
        Ok(url) if matches!(url.scheme(), "http" | "https") => Ok(text.to_owned()),
        _ => Err("expected a URL such as http://127.0.0.1:8080".to_owned()),
    }
}
