//! The operator, who runs the manual's commands, and repeats one only after it has failed.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use raftpool_tests::cluster::Member;
use raftpool_tests::scenario::atomic;
use raftpool_tests::wait;
use rand::RngExt;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use serde_json::Value;
use tokio::time::sleep;

use super::alerts::{Cause, CauseId, await_recovery, findings};
use super::configuration::{FEE_BPS, THRESHOLD_ATOMIC};
use super::plan::Operation;
use super::stage::{COINS, SURVIVOR, Stage, VOTERS, XELIS};
use super::xelis;

const XEL: u64 = 100_000_000;
/// Several times what the fees of PPS and FPPS require.
const FIRST_RESERVE_ATOMIC: u64 = 10_000 * XEL;
/// The payout threshold and the highest network fee, so that each withdrawal is paid.
const WITHDRAWAL_ATOMIC: u64 = THRESHOLD_ATOMIC * 9 / 8;
/// The time that the pool may need to find and settle a block with a fee.
const FEES_DEADLINE: Duration = Duration::from_secs(240);
const RETRY_DELAY: Duration = Duration::from_secs(30);

/// What the operator has done with the pool's funds and fees.
pub struct Records {
    pub deposited_atomic: u128,
    pub withdrawn_atomic: u128,
    /// Every PPLNS fee that has been in effect.
    pub fees_bps: BTreeSet<u64>,
}

pub struct Operator<'a> {
    stage: &'a Stage,
    pub random: StdRng,
    pub records: Records,
}

/// The commands of an operation that have not succeeded yet.
pub struct Task {
    member: Arc<Member>,
    commands: VecDeque<Command>,
    causes: Vec<CauseId>,
}

struct Command {
    name: &'static str,
    options: String,
    /// For a command that must not take effect twice.
    outcome: Option<Outcome>,
}

/// How the pool shows that a command has taken effect.
enum Outcome {
    Deposited(u128),
    Withdrawn(u128),
    Paused(&'static str, bool),
}

pub fn fee_address() -> Result<String> {
    xelis::address("operator")
}

impl<'a> Operator<'a> {
    pub fn new(stage: &'a Stage) -> Self {
        let fees_bps = BTreeSet::from([FEE_BPS]);
        let records = Records { deposited_atomic: 0, withdrawn_atomic: 0, fees_bps };
        Self { stage, random: stage.plan.random("operator"), records }
    }

    /// Funds the reserve, and then offers the schemes that need it.
    pub async fn open_pool(&mut self) -> Result<()> {
        let first = self.stage.pool.member(SURVIVOR)?;
        let command = self.top_up(FIRST_RESERVE_ATOMIC).await?;
        self.stage.run(&first, command.name, &command.options).await?;
        self.stage.run(&first, "pool apply", "--coin xelis --yes").await?;
        self.stage.run(&first, "backup create", "").await.map(drop)
    }

    /// Performs an operation on any voter. Every command must work the first time.
    pub async fn perform(&mut self, operation: Operation) -> Result<()> {
        let node_id = *VOTERS.choose(&mut self.random).context("no voter")?;
        let mut task = self.prepare(operation, node_id).await?;
        if let Err(error) = task.advance(self.stage).await {
            self.stage.journal.violation(format!("{error:#}"));
            // An unfinished operation would make the verdict on the funds fail too.
            sleep(RETRY_DELAY).await;
            task.resume(self.stage).await?;
        }
        task.close(self.stage).await
    }

    /// Does what precedes an operation's commands, such as sending coins to the wallet.
    pub async fn prepare(&mut self, operation: Operation, node_id: u64) -> Result<Task> {
        let (stage, mut causes) = (self.stage, Vec::new());
        let commands = match operation {
            Operation::ChangeFee => self.change_fee(),
            Operation::TopUpReserve => {
                let amount_atomic = self.random.random_range(XEL..20 * XEL);
                vec![self.top_up(amount_atomic).await?]
            }
            Operation::WithdrawFees => vec![self.withdraw().await?],
            Operation::Reconcile => {
                causes.extend(COINS.map(|coin| stage.alerts.begin(Cause::pause(coin))));
                self.reconcile(node_id).await?
            }
            Operation::Drain => {
                if stage.pool.leader().await? == node_id {
                    stage.alerts.depose_leader();
                }
                causes.push(stage.alerts.begin(Cause::drain(node_id)));
                let options = if stage.plan.is_long() { "" } else { "--over 3s" };
                vec![Command::new("node drain", options), Command::new("node undrain", "")]
            }
            Operation::RotateCa => {
                causes.push(stage.alerts.begin(Cause::rotation()));
                vec![Command::new("cluster ca rotate", "")]
            }
        };
        Ok(Task { member: stage.pool.member(node_id)?, commands: commands.into(), causes })
    }

    pub async fn shorten_payout_intervals(&self) -> Result<()> {
        let first = self.stage.pool.member(SURVIVOR)?;
        for coin in COINS {
            let options = format!("payout_interval 15s --coin {coin} --yes");
            self.stage.run(&first, "pool set", &options).await?;
        }
        Ok(())
    }

    pub async fn verify_ledgers_and_backups(&self) -> Result<()> {
        for member in self.stage.pool.members() {
            self.stage.run(&member, "ledger verify", "").await?;
        }
        let first = self.stage.pool.member(SURVIVOR)?;
        let created = self.stage.run(&first, "backup create", "").await?;
        let name = created.split([' ', ':', '/', '\n']).find(|word| word.starts_with("backup-"));
        let name = name.with_context(|| format!("no backup is named in: {created}"))?;
        self.stage.run(&first, "backup verify", name).await.map(drop)
    }

    fn change_fee(&mut self) -> Vec<Command> {
        let fee_bps = self.random.random_range(300..700);
        self.records.fees_bps.insert(fee_bps);
        let options = |coin| format!("pplns_fee_bps {fee_bps} --coin {coin} --yes");
        COINS.map(|coin| Command::new("pool set", options(coin))).into()
    }

    async fn top_up(&mut self, amount_atomic: u64) -> Result<Command> {
        let outcome = self.send_coins(amount_atomic).await?;
        let options = format!(
            "--from deposits --to reserve --amount {amount_atomic}atomic --coin xelis --reason fund"
        );
        Ok(Command::new("pool move", options).once(outcome))
    }

    async fn send_coins(&mut self, amount_atomic: u64) -> Result<Outcome> {
        self.stage.pool.network.fund_wallet(amount_atomic).await?;
        self.records.deposited_atomic += u128::from(amount_atomic);
        Ok(Outcome::Deposited(self.records.deposited_atomic))
    }

    async fn withdraw(&mut self) -> Result<Command> {
        let first = self.stage.pool.member(SURVIVOR)?;
        wait::until("the pool has earned fees", FEES_DEADLINE, || async {
            let pool = first.process.api("/api/v1/pool").await?;
            let fees_atomic = amount(&pool["accounts"], "pool_fees")?;
            sleep(Duration::from_millis(500)).await;
            Ok((fees_atomic >= u128::from(WITHDRAWAL_ATOMIC)).then_some(()))
        })
        .await?;
        self.records.withdrawn_atomic += u128::from(WITHDRAWAL_ATOMIC);
        let options = format!(
            "{} --amount {WITHDRAWAL_ATOMIC}atomic --coin xelis --reason fees",
            fee_address()?
        );
        let outcome = Outcome::Withdrawn(self.records.withdrawn_atomic);
        Ok(Command::new("pool withdraw-fees", options).once(outcome))
    }

    /// Records a surplus as `LedgerMismatch` says, compares each coin, and pauses it briefly.
    async fn reconcile(&mut self, node_id: u64) -> Result<Vec<Command>> {
        let surplus_atomic = self.random.random_range(1..XEL);
        let outcome = self.send_coins(surplus_atomic).await?;
        let options =
            format!("--apply --surplus {surplus_atomic}atomic --coin xelis --reason surplus");
        let mut commands = vec![Command::new("payout reconcile", options).once(outcome)];
        for coin in COINS {
            // The comparison needs a node with a wallet.
            if coin == XELIS || self.stage.monero.wallets.contains_key(&node_id) {
                commands.push(Command::new("payout reconcile", format!("--coin {coin}")));
            }
            let options = format!("--coin {coin} --reason comparison");
            commands.extend([
                Command::new("payout pause", &options).once(Outcome::Paused(coin, true)),
                Command::new("payout resume", &options).once(Outcome::Paused(coin, false)),
            ]);
        }
        Ok(commands)
    }
}

impl Task {
    /// Runs the commands in order, and stops at the first that fails.
    pub async fn advance(&mut self, stage: &Stage) -> Result<()> {
        while let Some(command) = self.commands.front() {
            stage.run(&self.member, command.name, &command.options).await?;
            self.commands.pop_front();
        }
        Ok(())
    }

    /// Continues after a failure. The failed command is repeated unless it has taken effect.
    pub async fn resume(&mut self, stage: &Stage) -> Result<()> {
        if let Some(outcome) = self.commands.front().and_then(|command| command.outcome.as_ref())
            && outcome.is_shown_by(&self.member).await?
        {
            self.commands.pop_front();
        }
        self.advance(stage).await
    }

    /// Waits until the alerts that the operation has raised have ended.
    pub async fn close(self, stage: &Stage) -> Result<()> {
        for cause in self.causes {
            await_recovery(stage, cause).await?;
        }
        stage.wait_until_serving().await
    }
}

impl Command {
    fn new(name: &'static str, options: impl Into<String>) -> Self {
        Self { name, options: options.into(), outcome: None }
    }

    fn once(self, outcome: Outcome) -> Self {
        Self { outcome: Some(outcome), ..self }
    }
}

impl Outcome {
    async fn is_shown_by(&self, member: &Member) -> Result<bool> {
        let node = &member.process;
        Ok(match *self {
            Self::Deposited(total_atomic) => {
                amount(&node.api("/api/v1/pool").await?["accounts"], "deposits")? == total_atomic
            }
            Self::Withdrawn(total_atomic) => {
                let path = format!("/api/v1/miners/{}", fee_address()?);
                let Some(miner) = node.api_if_found(&path).await? else {
                    return Ok(false);
                };
                sum(&miner, &["balance", "in_flight", "paid", "network_fees"])? == total_atomic
            }
            Self::Paused(coin, is_paused) => {
                let pool = node.for_coin(coin)?.api("/api/v1/pool").await?;
                pool["payouts"]["paused_reason"].is_string() == is_paused
            }
        })
    }
}

/// Does what the runbooks say about the alerts that outlast their fault.
pub async fn follow_runbooks(stage: &Stage) -> Result<()> {
    let first = stage.pool.member(SURVIVOR)?;
    for (sighting, _) in findings(&first).await? {
        if sighting.is("stray_blocks") {
            let coin = sighting.coin.as_deref().unwrap_or(XELIS);
            let options = format!("--all --apply --yes --coin {coin} --reason stray");
            stage.journal.note(stage.run(&first, "block distribute", &options).await?);
        } else if sighting.is("repaired") {
            let member = stage.pool.member(sighting.about.context("no node")?)?;
            // The runbook keeps the copy until the node serves miners.
            super::stage::ensure_serving(&member).await?;
            let copy = member.data_directory().join("damaged-1");
            if copy.exists() {
                std::fs::remove_dir_all(copy)?;
            }
        }
    }
    Ok(())
}

/// Reads the field `NAME_atomic` of an API response.
pub fn amount(response: &Value, name: &str) -> Result<u128> {
    atomic(&response[format!("{name}_atomic")]).with_context(|| format!("no {name} in {response}"))
}

pub fn sum(response: &Value, names: &[&str]) -> Result<u128> {
    names.iter().map(|name| amount(response, name)).sum()
}
