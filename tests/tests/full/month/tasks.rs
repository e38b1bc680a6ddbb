//! The operator's routine work and typo, the stopped farms and the outage, at drawn hours.

use anyhow::{Context, Result, ensure};
use raftpool_testkit::Random;

use super::miners::{WITH_ALERTS, operator, stranger, treasury};
use super::operator::is_bedtime;
use super::stage::number;
use super::verdict::{Change, DEFAULT_MINIMUM_ATOMIC};
use super::{Month, Profile, XEL};

const REBOOT_MINUTES: u64 = 3;
const OUTAGE_MINUTES: u64 = 12;
const FARM_STOP_HOURS: u64 = 3;
/// Longer than a balance may be due before payouts count as behind.
const PAUSE_HOURS: u64 = 12;

/// The remaining tasks, each with its earliest hour.
pub type Plan = Vec<(u64, Task)>;

#[derive(Debug, Clone, Copy)]
pub enum Task {
    PayLeaver,
    SetMinimum {
        miner: usize,
        amount_atomic: u64,
    },
    Hold {
        miner: usize,
        hours: u64,
    },
    Release {
        miner: usize,
    },
    WithdrawFees,
    WithdrawBought,
    /// At bedtime, so that its payout awaits approval all night.
    WithdrawSurplus,
    /// In the next morning, so that the payout after that one needs approval too.
    WithdrawMore,
    /// A credit whose payout needs approval, which is how the operator notices the mistake.
    Typo,
    ChangeFee {
        key: &'static str,
        fee_bps: u64,
    },
    Reboot {
        node_id: u64,
    },
    StopFarm {
        miner: usize,
    },
    Outage,
}

pub fn draw(random: &mut Random, profile: &Profile, days: u64) -> Plan {
    let mut tasks = vec![Task::Outage, Task::PayLeaver, Task::PayLeaver];
    let miners: Vec<usize> = (0..profile.weights.len()).collect();
    for miner in [2, 3] {
        tasks.push(Task::Hold { miner, hours: 6 + random.below(42) });
    }
    for _ in 0..4 {
        let amount_atomic = random.pick(&[XEL / 5, XEL / 2, XEL]);
        tasks.push(Task::SetMinimum { miner: random.pick(&miners), amount_atomic });
        tasks.push(Task::WithdrawFees);
    }
    tasks.push(Task::ChangeFee { key: "pplns_fee_bps", fee_bps: random.pick(&[50, 90, 150]) });
    if profile.is_busy {
        tasks.push(Task::ChangeFee { key: "pps_fee_bps", fee_bps: random.pick(&[180, 250]) });
        tasks.push(Task::WithdrawSurplus);
    } else {
        tasks.push(Task::WithdrawBought);
    }
    tasks.extend((1..=3).map(|node_id| Task::Reboot { node_id }));
    tasks.extend((0..WITH_ALERTS).map(|miner| Task::StopFarm { miner }));
    // The last days show the consequences.
    let mut plan: Plan = tasks.into_iter().map(|it| (6 + random.below(days * 20), it)).collect();
    if profile.is_busy {
        plan.push((days * 8, Task::Typo));
    }
    // A task that has only one possible hour a day comes first.
    plan.sort_by_key(|(hour, task)| (!matches!(task, Task::WithdrawSurplus), *hour));
    plan
}

impl Month {
    /// Does the first task that is due and possible. Returns `false` if there is none.
    pub async fn do_next_task(&mut self, hour: u64, plan: &mut Plan) -> Result<bool> {
        for index in 0..plan.len() {
            let (from_hour, task) = plan.remove(index);
            if from_hour <= hour && self.attempt(task, hour, plan).await? {
                println!("hour {hour}: {task:?}");
                return Ok(true);
            }
            plan.insert(index, (from_hour, task));
        }
        Ok(false)
    }

    /// Returns `false` if the task is not possible yet.
    async fn attempt(&mut self, task: Task, hour: u64, plan: &mut Plan) -> Result<bool> {
        match task {
            Task::PayLeaver => return self.pay_leaver(hour).await,
            Task::SetMinimum { miner, .. } if self.balance_atomic(miner).await?.is_none() => {
                return Ok(false);
            }
            Task::SetMinimum { miner, amount_atomic } => {
                self.change_miner(miner, Change::Minimum(amount_atomic)).await?;
            }
            Task::Hold { miner, hours } => {
                self.change_miner(miner, Change::Hold).await?;
                plan.push((hour + hours, Task::Release { miner }));
            }
            Task::Release { miner } => {
                if miner >= WITH_ALERTS {
                    self.pause_just_above_minimum(miner, hour).await?;
                }
                self.change_miner(miner, Change::Release).await?;
            }
            Task::WithdrawFees => {
                let amount_atomic = number(&self.stage.admin("fees").await?["available_atomic"])?;
                if amount_atomic == 0 {
                    return Ok(false);
                }
                self.withdraw(operator(), amount_atomic).await?;
            }
            Task::WithdrawBought => return self.withdraw_bought().await,
            Task::WithdrawSurplus if !is_bedtime(hour) => return Ok(false),
            Task::WithdrawSurplus => {
                self.withdraw_reserve(treasury(), self.profile.surplus_atomic()).await?;
                plan.insert(0, (hour, Task::WithdrawMore));
            }
            Task::WithdrawMore => {
                self.withdraw_reserve(operator(), self.profile.approval_limit_atomic()).await?;
            }
            Task::Typo => self.make_typo().await?,
            Task::ChangeFee { key, fee_bps } => {
                self.stage.change("pool set", &[key, &fee_bps.to_string(), "--yes"]).await?;
                if key == "pplns_fee_bps" {
                    self.stage.await_pplns_fee(fee_bps).await?;
                    self.reconnect_rigs().await?;
                    self.verdict.earnings.fee_bps = Some(fee_bps);
                }
            }
            Task::Reboot { node_id } => self.reboot(node_id).await?,
            Task::StopFarm { .. } if !self.stage.was_hour_brief()? => return Ok(false),
            Task::StopFarm { miner } => {
                self.miners[miner].mines_from = hour + 1 + FARM_STOP_HOURS;
                self.inboxes.expect_stopped_farm(miner);
            }
            Task::Outage => self.lose_all_daemons().await?,
        }
        Ok(true)
    }

    /// The leaver is a small miner whose balance is below every minimum, but worth its network fee.
    async fn pay_leaver(&mut self, hour: u64) -> Result<bool> {
        let small_atomic = DEFAULT_MINIMUM_ATOMIC / 5..DEFAULT_MINIMUM_ATOMIC;
        for miner in self.miners.len() / 2..self.miners.len() {
            if self.miners[miner].mines_from <= hour
                && self.miners[miner].destination.is_none()
                && self.balance_atomic(miner).await?.is_some_and(|it| small_atomic.contains(&it))
            {
                self.miners[miner].mines_from = u64::MAX;
                self.change_miner(miner, Change::Request).await?;
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Leaves a balance that lacks only its network fee, which chance alone seldom does on XELIS.
    async fn pause_just_above_minimum(&mut self, miner: usize, hour: u64) -> Result<()> {
        let balance_atomic = self.balance_atomic(miner).await?.unwrap_or(0);
        self.miners[miner].mines_from = hour + 1 + PAUSE_HOURS;
        let minimum_atomic = (balance_atomic / 1_000 * 1_000).max(DEFAULT_MINIMUM_ATOMIC);
        self.change_miner(miner, Change::Minimum(minimum_atomic)).await
    }

    /// Returns `None` if the miner has not come yet.
    async fn balance_atomic(&self, miner: usize) -> Result<Option<u64>> {
        let page = self.stage.site(&format!("miners/{}", self.miners[miner].address)).await?;
        page.get("balance_atomic").map(number).transpose()
    }

    pub async fn change_miner(&mut self, miner: usize, change: Change) -> Result<()> {
        let address = self.miners[miner].address.as_str();
        let began_ms = self.stage.pool.now_ms()?;
        match change {
            Change::Minimum(amount_atomic) => {
                let minimum = format!("--threshold-atomic={amount_atomic}");
                self.stage.change("miner set", &[address, &minimum]).await?;
            }
            Change::Hold => self.stage.change("payout hold", &[address]).await?,
            Change::Release => self.stage.change("payout unhold", &[address]).await?,
            Change::Request => self.stage.change("miner pay", &[address]).await?,
        }
        self.verdict.changes.entry(address.to_owned()).or_default().push((began_ms, change));
        Ok(())
    }

    async fn make_typo(&mut self) -> Result<()> {
        let credit = format!("--credit={}atomic", 2 * self.profile.approval_limit_atomic());
        let arguments = [&stranger(), &credit, "--account=reserve", "--reason=goodwill"];
        let (_, text) = self.stage.run(1, "miner adjust", &arguments).await?;
        let (_, index) = text.split_once("log index ").with_context(|| text.clone())?;
        self.typo_index = Some(index.trim().parse()?);
        Ok(())
    }

    async fn withdraw_bought(&mut self) -> Result<bool> {
        if number(&self.stage.admin("gateways").await?["budget"]["bought_atomic"])? < XEL {
            return Ok(false);
        }
        let arguments = ["--from=bought", "--to=mature", "--miner", &operator(), "--amount=1XEL"];
        self.stage.change("pool move", &arguments).await?;
        self.verdict.withdrawn_atomic += XEL;
        self.verdict.changes.entry(operator()).or_default();
        Ok(true)
    }

    async fn withdraw_reserve(&mut self, address: String, amount_atomic: u64) -> Result<()> {
        let amount = format!("--amount={amount_atomic}atomic");
        self.stage.change("pool move", &["--from=reserve", "--to=fees_pps", &amount]).await?;
        self.withdraw(address, amount_atomic).await
    }

    async fn withdraw(&mut self, address: String, amount_atomic: u64) -> Result<()> {
        let amount = format!("--amount={amount_atomic}atomic");
        self.stage.change("pool withdraw-fees", &[&address, &amount]).await?;
        self.verdict.withdrawn_atomic += amount_atomic;
        self.verdict.changes.entry(address).or_default();
        Ok(())
    }

    async fn reboot(&mut self, node_id: u64) -> Result<()> {
        let member = self.stage.pool.member(node_id)?;
        member.process.terminate().await?;
        ensure!(
            member.process.exit_code().await? == Some(0),
            "node {node_id} did not stop cleanly"
        );
        self.stage.switch("wallet", node_id, false).await?;
        self.stage.switch("daemon", node_id, false).await?;
        self.stage.pass_minutes(REBOOT_MINUTES).await?;
        self.stage.switch("daemon", node_id, true).await?;
        self.stage.switch("wallet", node_id, true).await?;
        member.process.start(&[]).await?;
        self.stage.await_recovery().await?;
        self.stage.outlast_findings().await
    }

    async fn lose_all_daemons(&mut self) -> Result<()> {
        for node_id in 1..=3 {
            self.stage.switch("daemon", node_id, false).await?;
        }
        self.stage.await_serving(false).await?;
        self.stage.pass_minutes(OUTAGE_MINUTES).await?;
        self.inboxes.expect_alarm("CRITICAL: Miners cannot mine").await?;
        for node_id in 1..=3 {
            self.stage.switch("daemon", node_id, true).await?;
        }
        self.stage.await_recovery().await?;
        self.stage.outlast_findings().await?;
        self.stage.pass_minutes(OUTAGE_MINUTES / 2).await?;
        self.inboxes.expect_alarm("Resolved: Miners can mine again").await
    }
}
