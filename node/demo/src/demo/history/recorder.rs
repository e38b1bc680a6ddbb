//! Plays a schedule on the simulated chain and records it in the ledger.

use std::collections::VecDeque;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail};
use raftpool_ledger::cluster::read;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{
    Account, BatchId, ChangeSettings, CreditMiners, CreditShares, MoveFunds, RecordBlock,
    SetBranding, Settings, SettleBlock, Share,
};
use raftpool_ledger::view::LedgerView;
use raftpool_ledger::{COMMAND_VERSION, Clock, Cluster, Outcome, compose};
use raftpool_payout::testing::{Context, ControlLoop, PayoutDriver, new_alarms};
use raftpool_payout::{PayoutConfig, PayoutDeps, PayoutStep};
use raftpool_raft::RaftNode;
use raftpool_xelis_chain::{Address, DaemonClient, PeersNeeded, WalletClient};
use raftpool_xelis_devnet::{Control, Devnet, DevnetConfig};
use raftpool_xelis_payout::XelisPayouts;

use super::schedule::{Batch, PAYOUT_INTERVAL_MS, Schedule};
use crate::demo::miners::Worker;
use crate::demo::network::NODES;

const AUTHOR: &str = "demo";
const REASON: &str = "sample data";
const ANNOUNCEMENT: &str = "This is a demo on a simulated network. Its first week of history and its price are sample data.";

/// Number of other miners' blocks after each pool block. A real week has 120,000, which would take
/// minutes to produce.
const FOREIGN_BLOCKS: u64 = 3;
/// Reserving, signing, sending and confirming take one step each.
const PAYOUT_STEPS_MAX: usize = 12;
const RPC_TIMEOUT: Duration = Duration::from_secs(30);

/// The clock of the chain and the ledger while the history is being created.
pub(super) struct SimulatedClock(AtomicU64);

impl SimulatedClock {
    pub(super) fn new(time_ms: u64) -> Self {
        Self(time_ms.into())
    }

    pub(super) fn for_devnet(self: &Arc<Self>) -> raftpool_xelis_devnet::Clock {
        let clock = self.clone();
        Arc::new(move || clock.now_ms())
    }

    fn advance_to(&self, time_ms: u64) {
        self.0.fetch_max(time_ms, Ordering::Relaxed);
    }
}

impl Clock for SimulatedClock {
    fn now_ms(&self) -> u64 {
        self.0.load(Ordering::Relaxed)
    }
}

pub(super) struct Recorder {
    raft: Arc<RaftNode>,
    chain: Control,
    pool_address: String,
    stable_depth: u64,
    clock: Arc<SimulatedClock>,
    payouts: PayoutDriver,
    /// The settlements of the blocks that are not stable yet, oldest first.
    maturing: VecDeque<SettleBlock>,
}

impl Recorder {
    pub(super) fn new(
        raft: Arc<RaftNode>,
        devnet: &Devnet,
        config: &DevnetConfig,
        clock: Arc<SimulatedClock>,
    ) -> anyhow::Result<Self> {
        let (chain, network) = (devnet.control(), config.network);
        let (user, password) = (&config.wallet_username, &config.wallet_password);
        let wallet = WalletClient::new(&devnet.wallet_url(), user, password, network, RPC_TIMEOUT)?;
        let daemon = DaemonClient::new(&devnet.daemon_url(), network, RPC_TIMEOUT)?;
        let pool_address = chain.wallet_address();
        let coin = XelisPayouts {
            daemons: Arc::new(daemon),
            wallet: Some(Arc::new(wallet)),
            peer_wallets: Arc::new(Vec::new),
            pool_address: Address::parse(&pool_address, network)?,
            network,
            peers_needed: PeersNeeded::Never,
        };
        let parts = PayoutDeps {
            cluster: raft.clone(),
            clock: clock.clone(),
            coin: coin.into_coin(),
            registry: prometheus::Registry::new(),
            backups: None,
            step_hook: None,
        };
        let context = Arc::new(Context::new(PayoutConfig::default(), parts)?);
        let alarms = Arc::new(new_alarms("payouts", &context));
        Ok(Self {
            raft,
            chain,
            pool_address,
            stable_depth: config.stable_depth,
            clock,
            payouts: PayoutDriver::new(context, alarms),
            maturing: VecDeque::new(),
        })
    }

    /// Records the whole schedule. The newest blocks are left immature, for the running pool to
    /// settle.
    pub(super) async fn run(mut self, settings: Settings, week: Schedule) -> anyhow::Result<()> {
        self.bootstrap(settings).await?;
        let mut next_payout_ms = week.start_ms() + PAYOUT_INTERVAL_MS;
        for (batch, sequence) in week.zip(1..) {
            self.clock.advance_to(batch.time_ms);
            self.credit_incentives().await?;
            self.credit_shares(&batch, sequence).await?;
            if let Some(finder) = batch.finder {
                self.find_block(finder, &batch).await?;
            }
            if batch.time_ms >= next_payout_ms {
                next_payout_ms += PAYOUT_INTERVAL_MS;
                self.pay().await?;
            }
        }
        Ok(())
    }

    async fn bootstrap(&self, settings: Settings) -> anyhow::Result<()> {
        // One reward funds the bonus pool. Blocks older than the pool are not reported as stray, but
        // the audit reports whatever part of the wallet's balance is not deposited.
        let pool = Some(self.pool_address.as_str());
        self.chain.produce_blocks(1, pool)?;
        self.chain.produce_blocks(self.stable_depth, None)?;
        let (_, amount_atomic) = self.height_and_balance();
        self.clock.advance_to(self.clock.now_ms() + 1);
        self.raft.bootstrap_cluster().await?;
        self.raft.finalize(COMMAND_VERSION, AUTHOR, REASON).await?;
        let settings = Body::ChangeSettings(ChangeSettings {
            settings: Some(settings),
            reason: "cluster bootstrap".into(),
            replaces: None,
        });
        let deposit = Body::MoveFunds(MoveFunds {
            from: Account::Deposits.into(),
            to: Account::Bonus.into(),
            amount_atomic,
            reason: REASON.into(),
            ..MoveFunds::default()
        });
        let label = Body::SetBranding(SetBranding {
            announcement: Some(ANNOUNCEMENT.into()),
            reason: REASON.into(),
            ..SetBranding::default()
        });
        for body in [settings, deposit, label] {
            self.propose(body).await?;
        }
        Ok(())
    }

    async fn credit_incentives(&self) -> anyhow::Result<()> {
        let now_ms = self.clock.now_ms();
        while read(&*self.raft, |it| LedgerView::new(it).is_credit_due(now_ms))? {
            self.propose(Body::CreditMiners(CreditMiners {})).await?;
        }
        Ok(())
    }

    /// Credits one share per worker, which carries all of that worker's work in the batch.
    async fn credit_shares(&self, batch: &Batch, sequence: u64) -> anyhow::Result<()> {
        let shares = batch.work.iter();
        let shares = shares.map(|(worker, work)| share(worker, *work, batch));
        let command = CreditShares {
            // A node's real epochs are timestamps, so they are always higher.
            batch: Some(BatchId { node_id: NODES[0], epoch: 1, sequence }),
            shares: shares.collect(),
            workers: Vec::new(),
        };
        self.propose(Body::CreditShares(command)).await
    }

    async fn find_block(&mut self, finder: &Worker, batch: &Batch) -> anyhow::Result<()> {
        let (_, before_atomic) = self.height_and_balance();
        let hashes = self.chain.produce_blocks(1, Some(&self.pool_address))?;
        let hash = hashes.first().context("no block was produced")?.0.to_vec();
        let (height, after_atomic) = self.height_and_balance();
        let amount_atomic = after_atomic - before_atomic;
        let record = RecordBlock {
            hash: hash.clone(),
            height,
            share: Some(Share {
                height,
                expected_reward_atomic: amount_atomic,
                ..share(finder, 1, batch)
            }),
            heights_late: 0,
            node_id: NODES[0],
        };
        self.propose(Body::RecordBlock(record)).await?;
        self.maturing.push_back(SettleBlock {
            hash,
            amount_atomic,
            // The chain has no side blocks.
            topoheight: height,
            reason: String::new(),
        });
        self.extend_chain(FOREIGN_BLOCKS).await
    }

    /// Produces other miners' blocks, and settles the pool's blocks that become stable.
    async fn extend_chain(&mut self, blocks: u64) -> anyhow::Result<()> {
        self.chain.produce_blocks(blocks, None)?;
        let stable = self.chain.state().stable_topoheight;
        while let Some(block) = self.maturing.pop_front_if(|it| it.topoheight <= stable) {
            self.propose(Body::SettleBlock(block)).await?;
        }
        Ok(())
    }

    /// Steps the production payout driver through one payout that covers all blocks so far.
    async fn pay(&mut self) -> anyhow::Result<()> {
        self.extend_chain(self.stable_depth).await?;
        let mut step = PayoutStep::NotLeading;
        for _ in 0..PAYOUT_STEPS_MAX {
            step = self.payouts.step().await;
            match step {
                PayoutStep::Confirmed { .. } => return Ok(()),
                PayoutStep::Sent { .. } => self.extend_chain(self.stable_depth + 1).await?,
                _ => {}
            }
        }
        bail!("cannot complete a payout: {step}")
    }

    fn height_and_balance(&self) -> (u64, u64) {
        let state = self.chain.state();
        let mut accounts = state.accounts.iter();
        let pool = accounts.find(|account| account.address == self.pool_address);
        (state.height, pool.map_or(0, |pool| pool.balance_atomic))
    }

    async fn propose(&self, body: Body) -> anyhow::Result<()> {
        let command = compose(AUTHOR, self.clock.now_ms(), body);
        match self.raft.propose(command).await?.outcome {
            Outcome::Rejected(rejection) => Err(rejection.into()),
            Outcome::SharesCredited { mut rejected, .. } => match rejected.pop() {
                Some((_, rejection)) => Err(rejection.into()),
                None => Ok(()),
            },
            _ => Ok(()),
        }
    }
}

fn share(worker: &Worker, difficulty: u64, batch: &Batch) -> Share {
    let network_difficulty = batch.network_difficulty.to_be_bytes().into_iter();
    Share {
        miner: worker.address.into(),
        worker: worker.name.into(),
        difficulty,
        network_difficulty: network_difficulty.skip_while(|byte| *byte == 0).collect(),
        received_at_ms: batch.time_ms,
        ..Share::default()
    }
}
