//! The nodes' configuration files. They have no key that exists for tests, and no timer except the
//! election timeout of a short run.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use raftpool_testkit::free_address;
use raftpool_tests::account::KEY_FILE;
use raftpool_tests::cluster::Member;
use raftpool_tests::proxy::source_address;
use raftpool_tests::remote::{PASSPHRASE_FILE, without_passphrase, write_passphrase};
use toml::{Table, Value};

use super::plan::Step;
use super::stage::Stage;

/// The difficulty of every XELIS share: the lowest at which a share can be invalid.
pub const SHARE_DIFFICULTY: u64 = 2;
/// The fee of each scheme at the start. It is high, so that there are soon fees to withdraw.
pub const FEE_BPS: u64 = 500;
/// The XELIS payout threshold. A lower balance would wait anyway, because of the network fee.
pub const THRESHOLD_ATOMIC: u64 = 3_000_000;

/// The listeners that pages and Prometheus must find again after a restart.
#[derive(Clone, Copy)]
pub struct Listeners {
    pub api: SocketAddr,
    pub health: SocketAddr,
}

impl Listeners {
    pub fn reserve() -> Self {
        Self { api: free_address(), health: free_address() }
    }
}

/// Replaces the configuration with which a voter has formed the cluster.
pub async fn write_for_voter(stage: &Stage, member: &Member, mail_sections: &str) -> Result<()> {
    std::fs::create_dir_all(stage.pool.root().join("remote-backups"))?;
    write_passphrase(stage.pool.root())?;
    let sections = [
        node_sections(stage, member),
        xelis_sections(stage, member.id),
        monero_sections(stage, member).await?,
        mail_sections.to_owned(),
    ];
    let is_old = stage.plan.calm.contains(&Step::Upgrade);
    let text = if is_old { without_passphrase(&sections.concat()) } else { sections.concat() };
    Ok(std::fs::write(member.process.config_file(), text)?)
}

/// Writes the keys that `cluster join` keeps from a host's existing file.
pub fn write_for_new_host(member: &Member) -> Result<()> {
    let (listen, source) = (member.address(), source_address(member.id));
    let text = format!(
        "[node]\ndata_directory = \"disk/data\"\n\
         [cluster]\nlisten = \"{listen}\"\nconnect_from = \"{source}\"\n"
    );
    Ok(std::fs::write(member.process.config_file(), text)?)
}

/// Edits the file that `cluster join` has written: the host shares its IP address with the others,
/// and a mining-only node receives no login for its Monero daemon.
pub fn adapt_to_new_host(stage: &Stage, member: &Member) -> Result<()> {
    let file = member.process.config_file();
    let mut root: Table = std::fs::read_to_string(&file)?.parse()?;
    let (listeners, login) = (stage.listeners(member.id), stage.monero.daemon.login());
    std::fs::write(member.directory().join("monerod-password"), &login.password)?;
    for (section, key, value) in [
        ("api", "listen", listeners.api.to_string()),
        ("health", "listen", listeners.health.to_string()),
        ("coins.monero.options", "daemon_username", login.username.clone()),
        ("coins.monero.options", "daemon_password_file", "monerod-password".to_owned()),
    ] {
        let mut table = &mut root;
        for name in section.split('.') {
            let inherited = table.get_mut(name).and_then(Value::as_table_mut);
            table = inherited.with_context(|| format!("[{section}] was not inherited"))?;
        }
        table.insert(key.to_owned(), value.into());
    }
    Ok(std::fs::write(file, root.to_string())?)
}

fn node_sections(stage: &Stage, member: &Member) -> String {
    let others = stage.pool.members().into_iter().filter(|other| other.id != member.id);
    let peers = Vec::from_iter(others.map(|other| other.address().to_string()));
    let Listeners { api, health } = stage.listeners(member.id);
    let election = stage.plan.election_timeout_ms.map(|ms| format!("election_timeout_ms = {ms}"));
    let election = election.unwrap_or_default();
    // At this load, the default limits would let the log grow for a day before the first snapshot.
    format!(
        r#"[node]
id = {id}
data_directory = "disk/data"
[cluster]
listen = "127.0.0.1:0"
address = "{address}"
certificates = "certificates"
peers = {peers:?}
connect_from = "{source}"
{election}
[storage]
snapshot_entries = 500
log_entries_kept = 250
[api]
listen = "{api}"
[health]
listen = "{health}"
[accounts]
key_file = {key_file:?}
url = "https://pool.example"
[backup]
directory = "backups"
[backup.remote]
directory = {remote:?}
passphrase_file = {passphrase_file:?}
"#,
        id = member.id,
        address = member.address(),
        source = source_address(member.id),
        key_file = stage.pool.root().join(KEY_FILE),
        passphrase_file = stage.pool.root().join(PASSPHRASE_FILE),
        remote = stage.pool.root().join("remote-backups"),
    )
}

fn xelis_sections(stage: &Stage, node_id: u64) -> String {
    let network = &stage.pool.network;
    let (daemon, wallet) = network.addresses.urls_for_node(node_id);
    format!(
        r#"[pool]
network = "devnet"
address = "{address}"
[daemon]
urls = ["{daemon}"]
[wallet]
url = "{wallet}"
username = "pool"
password_file = {password_file:?}
[stratum]
listen = ["127.0.0.1:0"]
minimum_difficulty = {SHARE_DIFFICULTY}
starting_difficulty = {SHARE_DIFFICULTY}
[settings]
schemes = ["pplns", "pps", "fpps", "solo"]
pplns_fee_bps = {FEE_BPS}
pps_fee_bps = {FEE_BPS}
fpps_fee_bps = {FEE_BPS}
solo_fee_bps = {FEE_BPS}
payout_threshold_atomic = {THRESHOLD_ATOMIC}
payout_interval_ms = 30000
# The chains' difficulties are fixed, and say nothing of the rigs' hashrate.
mining_only_hashrate_max = 1000
[settings.incentives]
referral_bps = 1000
tiers = [{{ days_min = 1, rebate_bps = 1000 }}]
bonus = {{ period = "week", days_min = 1, fee_part_bps = 500 }}
"#,
        address = network.addresses.pool_address,
        password_file = network.password_file(),
    )
}

async fn monero_sections(stage: &Stage, member: &Member) -> Result<String> {
    let daemon = &stage.monero.daemon;
    std::fs::write(member.directory().join("monerod-password"), &daemon.login().password)?;
    let mut text = format!(
        r#"[coins.monero.pool]
network = "regtest"
address = "{address}"
[coins.monero.daemon]
urls = ["{url}"]
[coins.monero.options]
randomx_mode = "light"
daemon_username = "{username}"
daemon_password_file = "monerod-password"
[coins.monero.stratum]
listen = ["127.0.0.1:0"]
minimum_difficulty = 1
starting_difficulty = 1
[coins.monero.settings]
mining_only_hashrate_max = 1000
pplns_fee_bps = {FEE_BPS}
solo_fee_bps = {FEE_BPS}
payout_interval_ms = {interval_ms}
"#,
        address = stage.monero.pool_address,
        url = daemon.url(),
        username = daemon.login().username,
        interval_ms = if stage.plan.is_long() { 180_000 } else { 90_000 },
    );
    if let Some(wallet) = stage.monero.wallets.get(&member.id) {
        let wallet = wallet.lock().await;
        std::fs::write(member.directory().join("monero-password"), &wallet.login().password)?;
        text += &format!(
            "[coins.monero.wallet]\nurl = \"{}\"\nusername = \"{}\"\n\
             password_file = \"monero-password\"\n",
            wallet.url(),
            wallet.login().username
        );
    }
    Ok(text)
}
