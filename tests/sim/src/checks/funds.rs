//! Compares the chain, the ledger and the model of earnings.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context, ensure};
use raftpool_ledger::command::Account;
use raftpool_ledger::view::{self, EntryKind, LedgerView};

use crate::chain::FIRST_TOPOHEIGHT;
use crate::miner::Miner;
use crate::model::{Bounds, Model};
use crate::node::{PPLNS_FEE_BPS, REBATE_BPS};
use crate::operator::TASK_SECONDS;
use crate::runtime::note;
use crate::world::World;

/// Must be called once everything is paid.
pub async fn check(world: &World) -> anyhow::Result<()> {
    let model = model(world).await?;
    check_wallet(world, &model).await?;
    let dropped = world.observed.lock().dropped.clone();
    // A restored ledger cannot know which dropped blocks a recovered payout has paid.
    let may_keep_dropped = world.observed.lock().has_restored && !dropped.is_empty();
    let is_split_known = !may_keep_dropped && !world.observed.lock().has_borrowed_weights;
    let mut total = Bounds::default();
    for miner in &world.miners {
        let statement = world.view(|view| Statement::read(view, &miner.address));
        let statement = statement.context("no node runs")?;
        let income = income(world, miner, statement.rebates_atomic)?;
        total = total + income;
        if is_split_known {
            check_income(&model, miner.home, income, statement.rebates_atomic)?;
            check_statement(&model, miner.home, statement)?;
        }
    }
    if !is_split_known {
        let mut earned = model.shared_rewards(&model.chain);
        if may_keep_dropped {
            earned.max += model.shared_rewards(&dropped).max;
        }
        note(format_args!(
            "the miners have {}, and earned {} to {}",
            total.min, earned.min, earned.max
        ));
        ensure!(total.overlaps(earned), "P14: the miners have {total:?}, but earned {earned:?}");
    }
    Ok(())
}

/// Guarantee P4: the wallet holds exactly what the ledger expects, and the stray blocks that the
/// pool has reported.
async fn check_wallet(world: &World, model: &Model) -> anyhow::Result<()> {
    let mut stray_atomic = 0;
    for block in &model.chain {
        let Some(share) = block.share else { continue };
        if world.view(|view| view.block(&block.hash)).flatten().is_none() {
            ensure!(!model.history.shares[share].is_accepted, "P1: an accepted block is lost");
            let is_reported = async || {
                world.view(|view| view.stray_blocks())?.into_iter().find(|it| it.hash == block.hash)
            };
            world.until("P4: a stray block is reported", TASK_SECONDS, is_reported).await;
            stray_atomic += block.amount_atomic();
        }
    }
    let balance = world.chain.wallet_atomic();
    let accounts = world.view(|view| view.accounts()).context("no node runs")?;
    let expected = accounts.expected_in_wallet_atomic() + i128::from(stray_atomic);
    ensure!(
        i128::from(balance) == expected,
        "P4: the wallet has {balance}, but the ledger expects {expected}"
    );
    Ok(())
}

/// Returns a miner's payouts, network fees and balance, less its debt and rebates. Checks guarantee
/// P3: the chain has paid what the ledger says.
fn income(world: &World, miner: &Miner, rebates_atomic: u64) -> anyhow::Result<Bounds> {
    let mut received = 0;
    let mut network_fees = Bounds::default();
    for transaction in world.chain.control.state().executed {
        let payees = transaction.payments.len() as u64;
        for (_, amount) in transaction.payments.iter().filter(|(to, _)| *to == miner.address) {
            received += amount;
            network_fees = network_fees + Bounds::exactly(transaction.fee_atomic).times(1, payees);
        }
    }
    let home = miner.home;
    let record = world.view(|view| view.miner(&miner.address)).flatten().unwrap_or_default();
    let paid = record.paid_atomic;
    ensure!(
        received == paid,
        "P3: miner {home} received {received}, but the ledger has paid {paid}"
    );
    let net = |fees: u64| {
        (received + fees + record.balance_atomic)
            .saturating_sub(record.debt_atomic + rebates_atomic)
    };
    Ok(Bounds { min: net(network_fees.min), max: net(network_fees.max) })
}

/// Guarantee P14: a miner's income is what it has earned.
fn check_income(
    model: &Model,
    home: usize,
    income: Bounds,
    rebates_atomic: u64,
) -> anyhow::Result<()> {
    let earned = model.earnings(home);
    // Only runs with constant terms last long enough for a rebate.
    let fees = earned.times(PPLNS_FEE_BPS.into(), (10_000 - PPLNS_FEE_BPS).into());
    let rebates_max = fees.times(REBATE_BPS.into(), 10_000).max;
    ensure!(rebates_atomic <= rebates_max, "P14: miner {home} has {rebates_atomic} of rebates");
    note(format_args!(
        "miner {home} has {}, and earned {} to {}",
        income.min, earned.min, earned.max
    ));
    ensure!(income.overlaps(earned), "P14: miner {home} has {income:?}, but earned {earned:?}");
    Ok(())
}

/// Checks each credit by itself, so that the wide range of one cannot hide an error in another.
fn check_statement(model: &Model, miner: usize, mut statement: Statement) -> anyhow::Result<()> {
    for (topoheight, block) in (FIRST_TOPOHEIGHT..).zip(model.chain.iter()) {
        let credited = statement.blocks_atomic.remove(&block.hash).unwrap_or(0);
        compare(miner, &format!("block {topoheight}"), credited, model.block_reward(block, miner))?;
    }
    compare(miner, "unknown blocks", statement.blocks_atomic.values().sum(), Bounds::default())?;
    compare(miner, "shares", statement.shares_atomic, model.share_payments(miner))
}

/// Checks the PPS and FPPS credits so far. A statement has only their sum, whose range is narrow
/// until the first fault or change of terms.
pub async fn check_rates(world: &World) -> anyhow::Result<()> {
    let model = model(world).await?;
    for miner in &world.miners {
        let statement = world.view(|view| Statement::read(view, &miner.address));
        let credited = statement.context("no node runs")?.shares_atomic;
        compare(miner.home, "shares", credited, model.share_payments(miner.home))?;
    }
    Ok(())
}

fn compare(miner: usize, what: &str, credited: u64, earned: Bounds) -> anyhow::Result<()> {
    ensure!(
        earned.overlaps(Bounds::exactly(credited)),
        "P14: miner {miner} was credited {credited} for {what}, but earned {earned:?}"
    );
    Ok(())
}

async fn model(world: &World) -> anyhow::Result<Model> {
    let chain = world.chain.blocks().await?;
    let history = world.history.lock().clone();
    Ok(Model { history, chain, network_difficulty: world.chain.difficulty })
}

/// What the pool says that it has credited to a miner.
#[derive(Default)]
struct Statement {
    blocks_atomic: BTreeMap<[u8; 32], u64>,
    shares_atomic: u64,
    rebates_atomic: u64,
}

impl Statement {
    fn read(view: &LedgerView<'_>, address: &str) -> view::Result<Self> {
        let blocks = view.blocks(None, usize::MAX)?;
        let mut statement = Self::default();
        // A reversal cancels the older credits, which come later in the statement.
        let mut reversed = BTreeSet::new();
        for (entry, line) in view.statement(address, None, usize::MAX)? {
            let block = blocks.iter().find(|block| Some(block.number) == entry.block_number);
            let sum = match (entry.kind, block) {
                (EntryKind::WorkPaid, _) => &mut statement.shares_atomic,
                (EntryKind::RebatesPaid, _) => &mut statement.rebates_atomic,
                (EntryKind::BlockReversed, Some(block)) => {
                    reversed.insert(block.hash);
                    continue;
                }
                (EntryKind::BlockSettled | EntryKind::BlockDistributed, Some(block))
                    if !reversed.contains(&block.hash) =>
                {
                    statement.blocks_atomic.entry(block.hash).or_default()
                }
                _ => continue,
            };
            *sum += line.amounts.get(&Account::Mature).map_or(0, |it| it.unsigned_abs());
        }
        Ok(statement)
    }
}
