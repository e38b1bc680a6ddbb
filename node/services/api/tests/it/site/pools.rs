//! Serves the built dashboard over pools of different sizes, for `dashboard/e2e/pools.mjs`.
//!
//! Every ledger results from real commands. The chain and the cluster's status are test doubles.

use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use raftpool_api::cluster::types::{ClusterNode, Health};
use raftpool_api::{ApiDeps, ClusterControl, NodeInfoSource, SiteFile};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_ledger::Clock;
use raftpool_ledger::coin::{Coin, CoinId};
use raftpool_ledger::command::{Account, CoinDefinition, Scheme, Settings, Share};
use raftpool_ledger::testing::{
    add_coin, change_settings, credit_shares, finalize_version, move_funds, record_block,
    sample_coin, sample_coin_settings, sample_settings, sample_share, settle_block,
};
use raftpool_ledger::view::LedgerView;
use serde_json::{Map, json};

use crate::browser::PASSWORD;
use crate::doubles::{TestControl, TestNodeInfo};
use crate::support::TestPool;

const DASHBOARD: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../dashboard");
const HEIGHT: u64 = 3_400_000;
const ACCOUNT: &str = "miner";

const XELIS: Chain = Chain {
    difficulty: 1_000_000_000,
    reward_atomic: 44_000_000,
    block_time_ms: 5_000,
    stability_heights: 24,
    miners: [
        "xet:rppya85kklkyl8ttzu3d0y5zgluprg3ssn95u0sattypy6aqgyyqqvdcwjc",
        "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
    ],
};
const MONERO: Chain = Chain {
    difficulty: 500_000_000_000,
    reward_atomic: 600_000_000_000,
    block_time_ms: 120_000,
    stability_heights: 60,
    miners: [
        "42ey1afDFnn4886T7196doS9GPMzexD9gXpsZJDwVjeRVdFCSoHnv7KPbBeGpzJBzHRCAs9UxqeoyFQMYbqSWYTfJJQAWDm",
        "431t8G1ycHwNQmcaKx9CymAnPgodNah71XxeRGcBvpNVajkHUgVYbfaKgP18HZtqLvAMeeyMCVwQn2wapxLLUEiJHiVZGDm",
    ],
};
const SOLO_MINER: &str = "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Chromium and the built site"]
async fn the_site_is_right_for_every_kind_of_pool_in_chromium() -> Result<()> {
    let pools = [
        ("empty", empty().await?),
        ("monthly", monthly_blocks().await?),
        ("fast", fast_blocks(Health::Healthy).await?),
        ("farm", farm().await?),
        ("outage", fast_blocks(Health::NoQuorum).await?),
        ("fallback", empty_reserve(Settings { pplns_offered: true, ..pps_settings() }).await?),
        ("stopped", empty_reserve(pps_settings()).await?),
    ];
    let mut described = Map::new();
    for (name, Scenario { pool, chain, .. }) in &pools {
        let account = pool.register(ACCOUNT).await?;
        if !matches!(*name, "empty" | "stopped") {
            account.follow(chain.miners[0]).await?;
        }
        described.insert((*name).into(), json!({"url": pool.url(""), "miner": chain.miners[0]}));
    }
    let account = json!({"name": ACCOUNT, "password": PASSWORD});
    let input = json!({"pools": described, "soloMiner": SOLO_MINER, "account": account});
    let mut browser = Command::new("node");
    browser.args(["--test-reporter=spec", "e2e/pools.mjs", &input.to_string()]);
    browser.current_dir(DASHBOARD).stdin(Stdio::null());
    let status = tokio::task::block_in_place(|| browser.status()).context("cannot run node")?;
    ensure!(status.success(), "the browser tests failed: {status}");
    Ok(())
}

/// Makes Monero the default coin of a node.
pub fn use_monero(deps: &mut ApiDeps) {
    deps.default_coin = Coin::from_definition(&default_monero()).expect("a valid coin");
    deps.coins[0].about.family = "cryptonote";
    deps.coins[0].about.address_prefix = "";
}

fn default_monero() -> CoinDefinition {
    CoinDefinition { id: CoinId::DEFAULT.number(), ..sample_coin() }
}

fn xelis_settings() -> Settings {
    Settings {
        payout_threshold_atomic: 10_000_000,
        payout_interval_ms: HOUR_MS,
        ..sample_settings()
    }
}

fn pps_settings() -> Settings {
    Settings {
        pplns_offered: false,
        solo_offered: false,
        pps_offered: true,
        pps_fee_bps: 400,
        default_scheme: Scheme::Pps.into(),
        ..xelis_settings()
    }
}

async fn empty() -> Result<Scenario> {
    Scenario::start(XELIS, xelis_settings(), Health::Healthy, 0).await
}

/// Two miners of 100 kH/s each. They found a block three days ago, and were paid for it.
async fn monthly_blocks() -> Result<Scenario> {
    let settings = Settings {
        payout_threshold_atomic: 10_000_000_000,
        payout_interval_ms: HOUR_MS,
        ..sample_coin_settings()
    };
    let mut scenario = Scenario::start(MONERO, settings, Health::Healthy, 33 * DAY_MS).await?;
    let rigs = MONERO.miners.map(|miner| Rig::new(miner, "rig-1", 100_000));
    scenario.mine(&rigs, 24, DAY_MS)?;
    // The forecast compares the last seven UTC days, which must be even at any time of day.
    scenario.mine(&rigs, 6 * 24, HOUR_MS)?;
    scenario.find_block(&rigs[1])?;
    scenario.pay()?;
    scenario.mine(&rigs, 69 * 6, 10 * MINUTE_MS)?;
    scenario.mine(&rigs, 180, MINUTE_MS)?;
    Ok(scenario)
}

/// A block every 17 seconds for 85 minutes. The first miner and the solo miner have 30 kH/s.
async fn fast_blocks(health: Health) -> Result<Scenario> {
    const BLOCKS: u64 = 300;
    let mut scenario = Scenario::start(XELIS, xelis_settings(), health, BLOCKS * 17_000).await?;
    let rigs = [
        Rig::new(XELIS.miners[0], "rig-1", 30_000),
        Rig::new(XELIS.miners[1], "rig-1", 58_800_000),
        Rig { scheme: Scheme::Solo, ..Rig::new(SOLO_MINER, "rig-1", 30_000) },
    ];
    for block in 0..BLOCKS {
        scenario.mine(&rigs, 1, 17_000)?;
        scenario.find_block(&rigs[1])?;
        if block == 100 {
            scenario.pay()?;
        }
    }
    Ok(scenario)
}

/// 500 PPS workers of 10 kH/s, three of which stopped 40 minutes ago.
async fn farm() -> Result<Scenario> {
    let mut scenario =
        Scenario::start(XELIS, pps_settings(), Health::Healthy, 80 * MINUTE_MS).await?;
    scenario.pool.propose(move_funds(Account::Deposits, Account::Reserve, 100_000_000_000))?;
    let names = (1..=10).flat_map(|rack| (1..=50).map(move |rig| format!("rack{rack}-{rig}")));
    let mut rigs = Vec::from_iter(names.map(|name| Rig::new(XELIS.miners[0], &name, 10_000)));
    scenario.mine(&rigs, 40, MINUTE_MS)?;
    scenario.find_block(&rigs[0])?;
    scenario.pay()?;
    rigs.retain(|rig| !["rack7-9", "rack7-10", "rack9-50"].contains(&rig.name.as_str()));
    scenario.mine(&rigs, 40, MINUTE_MS)?;
    Ok(scenario)
}

/// A PPS pool whose reserve pays for about 20 minutes of the half hour.
async fn empty_reserve(settings: Settings) -> Result<Scenario> {
    let has_fallback = settings.pplns_offered;
    let mut scenario = Scenario::start(XELIS, settings, Health::Healthy, 30 * MINUTE_MS).await?;
    scenario.pool.propose(move_funds(Account::Deposits, Account::Reserve, 1_500_000))?;
    let mined = scenario.mine(&[Rig::new(XELIS.miners[0], "rig-1", 30_000)], 30, MINUTE_MS);
    ensure!(mined.is_ok() == has_fallback, "{mined:?}");
    Ok(scenario)
}

#[derive(Clone, Copy, PartialEq)]
struct Chain {
    difficulty: u64,
    reward_atomic: u64,
    block_time_ms: u64,
    stability_heights: u64,
    /// The browser visits the pages of the first.
    miners: [&'static str; 2],
}

struct Rig {
    miner: &'static str,
    name: String,
    hashrate: u64,
    scheme: Scheme,
}

impl Rig {
    fn new(miner: &'static str, name: &str, hashrate: u64) -> Self {
        Self { miner, name: name.into(), hashrate, scheme: Scheme::Unspecified }
    }
}

/// A pool whose clock runs from the past to the present.
struct Scenario {
    pool: TestPool,
    chain: Chain,
    end_ms: u64,
    batches: u64,
}

impl Scenario {
    async fn start(chain: Chain, settings: Settings, health: Health, age_ms: u64) -> Result<Self> {
        let end_ms = u64::try_from(SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis())?;
        let site = read_site("").context("cannot read the dashboard: run `make dashboard`")?;
        let live = node_on(chain, end_ms)?;
        let control = cluster_with(health, end_ms - age_ms).await;
        let pool = TestPool::with_deps(end_ms - age_ms, move |deps| {
            if chain == MONERO {
                use_monero(deps);
            }
            deps.site = site;
            deps.coins[0].live = Arc::new(live);
            deps.coins[0].control = Arc::new(control);
            deps.coins[0].about.block_time_ms = chain.block_time_ms;
        })
        .await?;
        pool.propose(finalize_version(1))?;
        if chain == MONERO {
            pool.propose(add_coin(default_monero(), settings))?;
        } else {
            pool.propose(change_settings(settings))?;
        }
        Ok(Self { pool, chain, end_ms, batches: 0 })
    }

    /// Credits one share for each rig and step.
    fn mine(&mut self, rigs: &[Rig], steps: u64, step_ms: u64) -> Result<()> {
        for _ in 0..steps {
            self.pool.clock.advance(step_ms);
            self.batches += 1;
            let shares = rigs.iter().map(|rig| self.share(rig, rig.hashrate * step_ms / 1_000));
            self.pool.propose(credit_shares(self.batches, shares.collect()))?;
        }
        Ok(())
    }

    /// Records a block, and settles it if it is stable by the present.
    fn find_block(&self, rig: &Rig) -> Result<()> {
        let depth = (self.end_ms - self.pool.clock.now_ms()) / self.chain.block_time_ms;
        let height = HEIGHT - 1 - depth;
        let mut hash = [0xb1; 32];
        hash[..8].copy_from_slice(&height.to_le_bytes());
        self.pool.propose(record_block(hash, height, self.share(rig, 1)))?;
        if depth >= self.chain.stability_heights {
            self.pool.propose(settle_block(hash, self.chain.reward_atomic, height))?;
        }
        Ok(())
    }

    /// Pays every balance, once.
    fn pay(&self) -> Result<()> {
        let mut miners = LedgerView::new(&self.pool.cluster.state()).miners(None, 10)?;
        miners.retain(|miner| miner.balance_atomic > 0);
        let debits = miners.iter().map(|miner| (miner.address.as_str(), miner.balance_atomic));
        self.pool.pay(1, &Vec::from_iter(debits))?;
        self.pool.confirm(1)
    }

    fn share(&self, rig: &Rig, difficulty: u64) -> Share {
        Share {
            worker: rig.name.clone(),
            scheme: rig.scheme.into(),
            received_at_ms: self.pool.clock.now_ms(),
            expected_reward_atomic: self.chain.reward_atomic,
            ..sample_share(rig.miner, difficulty, self.chain.difficulty)
        }
    }
}

fn node_on(chain: Chain, now_ms: u64) -> Result<TestNodeInfo> {
    let mut node = TestNodeInfo::default().node();
    node.stability_heights = chain.stability_heights;
    node.daemons[0].height = Some(HEIGHT - 1);
    let template = node.template.as_mut().context("no template")?;
    template.height = HEIGHT;
    template.network_difficulty = chain.difficulty.to_string();
    template.network_hashrate = (chain.difficulty * 1_000 / chain.block_time_ms).to_string();
    template.miner_reward_atomic = Some(chain.reward_atomic);
    template.received_at_ms = now_ms;
    Ok(TestNodeInfo { node: Some(node), ..TestNodeInfo::default() })
}

/// Returns three nodes. Without a quorum, they respond but have no leader.
async fn cluster_with(health: Health, started_at_ms: u64) -> TestControl {
    let mut status = TestControl::default().status().await;
    let has_quorum = health != Health::NoQuorum;
    let mut first = status.nodes.remove(0);
    // The browser must not connect to any other host.
    first.public.iter_mut().for_each(|public| public.api_url = None);
    status.nodes.extend((1..=3).map(|id| ClusterNode {
        id,
        serving: has_quorum,
        started_at_ms: Some(started_at_ms),
        public: first.public.clone().filter(|_| id == 1),
        ..first.clone()
    }));
    status.health = health;
    status.leader_id = has_quorum.then_some(1);
    TestControl { status: Some(status), ..TestControl::default() }
}

/// Reads the built files below `prefix`, which is empty or ends with a slash.
fn read_site(prefix: &str) -> Result<Vec<SiteFile>> {
    let mut files = Vec::new();
    for entry in Path::new(DASHBOARD).join("dist").join(prefix).read_dir()? {
        let entry = entry?;
        let path = format!("{prefix}{}", entry.file_name().display());
        if entry.file_type()?.is_dir() {
            files.extend(read_site(&format!("{path}/"))?);
        } else {
            files.push(SiteFile { path: path.leak(), bytes: std::fs::read(entry.path())?.leak() });
        }
    }
    Ok(files)
}
