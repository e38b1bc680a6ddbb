//! Compares the chain and the providers with the exported files, and with the operator's requests.

pub mod earnings;
mod files;
pub mod sales;

use std::collections::BTreeMap;
use std::ops::Range;

use anyhow::{Context, Result, ensure};
use raftpool_base::time::{DAY_MS, HOUR_MS, MINUTE_MS};
use raftpool_xelis_devnet::NetworkState;
use serde_json::json;

use self::earnings::Earnings;
use self::files::{Entry, Files};
use self::sales::{Approval, Seller};
use super::market::Market;
use super::miners::{Miner, treasury};
use super::stage::{Stage, number};
use super::{NEW_YEAR_MS, XEL};
use crate::fixtures::accounts::text;

pub const DEFAULT_MINIMUM_ATOMIC: u64 = XEL / 10;
/// Twice the chain's fee for one transfer to a new account, which is the most that a payee lacks.
const FEE_BUDGET_ATOMIC: u64 = 250_000;
const TWO_INTERVALS_MS: u64 = 2 * HOUR_MS;

#[derive(Default)]
pub struct Verdict {
    /// Every address that may be paid, with the times of the operator's changes to it.
    pub changes: BTreeMap<String, Vec<(u64, Change)>>,
    pub deposit_atomic: u64,
    pub withdrawn_atomic: u64,
    /// The hours in which a payout awaited the approval of a sleeping operator.
    pub slept_ms: Vec<Range<u64>>,
    /// When each seller's destination takes effect.
    pub sells_from_ms: BTreeMap<String, u64>,
    /// The hours in which a seller awaited approval while the office was closed.
    pub closed_ms: BTreeMap<String, Vec<Range<u64>>>,
    pub approved_sales: Vec<Approval>,
    pub earnings: Earnings,
    /// The times of the chain's transactions, in their order.
    executed_at_ms: Vec<u64>,
}

#[derive(Debug, Clone, Copy)]
pub enum Change {
    Minimum(u64),
    Hold,
    Release,
    /// `miner pay`.
    Request,
}

#[derive(Debug)]
struct Transfer {
    hash: String,
    time_ms: u64,
    amount_atomic: u64,
}

enum Event<'a> {
    Change(Change),
    Entry(&'a Entry),
}

impl Verdict {
    pub fn new(miners: &[Miner]) -> Self {
        let changes = miners.iter().map(|miner| (miner.address.clone(), Vec::new())).collect();
        Self { changes, ..Self::default() }
    }

    /// Returns how often the operator has put an address on hold.
    pub fn holds(&self, address: &str) -> usize {
        self.changes[address].iter().filter(|(_, change)| matches!(change, Change::Hold)).count()
    }

    /// Judges all days so far, and reports every address that fails.
    pub async fn check(
        &mut self,
        stage: &Stage,
        miners: &[Miner],
        market: Option<&Market>,
    ) -> Result<()> {
        let chain: NetworkState = serde_json::from_value(stage.pool.network.state().await?)?;
        let mut received = self.read_transfers(stage, &chain).await?;
        let count: usize = received.values().map(Vec::len).sum();
        println!("the chain has {} payouts with {count} transfers", chain.executed.len());
        let index = number(&stage.admin("fees").await?["index"])?;
        let now_ms = stage.pool.now_ms()?;
        let mut results = Vec::new();
        let mut statements = BTreeMap::new();
        for address in self.changes.keys() {
            let changes = &self.changes_on_chain(address);
            let transfers = received.remove(address).unwrap_or_default();
            let files = Files { stage, address, index };
            let statement = files.statement().await?;
            // The daily limit allows the large withdrawal one part a day.
            let wait_ms = TWO_INTERVALS_MS + if *address == treasury() { DAY_MS } else { 0 };
            let checks = [
                check_payments(&statement, changes, &transfers, &self.slept_ms, wait_ms, now_ms),
                check_paid_total(&statement, &transfers),
                files.check_tax_reports(&transfers).await,
            ];
            results.extend(checks.map(|result| result.context(address.clone())));
            statements.insert(address.as_str(), statement);
        }
        ensure!(received.is_empty(), "strangers were paid: {received:?}");
        let entries: Vec<_> = statements.values().flatten().collect();
        results.push(self.check_income(stage, &chain, &entries).await);
        if let Some(market) = market {
            let statements: Vec<_> =
                miners.iter().map(|it| &statements[&*it.address][..]).collect();
            results.extend(self.check_sales(stage, market, miners, &statements, index).await?);
            results.push(self.earnings.check_rewards(stage, &statements).await);
            // The run for the day that has just ended may be unfinished.
            let end_day = (now_ms - TWO_INTERVALS_MS) / DAY_MS;
            results.push(self.earnings.check_incentives(&statements, end_day));
        }
        let failures: Vec<_> =
            results.into_iter().filter_map(Result::err).map(|it| format!("{it:#}")).collect();
        ensure!(failures.is_empty(), "{}", failures.join("\n"));
        Ok(())
    }

    /// To the chain, a destination is a hold that never ends.
    fn changes_on_chain(&self, address: &str) -> Vec<(u64, Change)> {
        let mut changes = self.changes[address].clone();
        if let Some(&from_ms) = self.sells_from_ms.get(address) {
            changes.retain(|(time_ms, _)| *time_ms < from_ms);
            changes.push((from_ms, Change::Hold));
        }
        changes
    }

    async fn check_sales(
        &self,
        stage: &Stage,
        market: &Market,
        miners: &[Miner],
        statements: &[&[Entry]],
        index: u64,
    ) -> Result<Vec<Result<()>>> {
        let all = sales::read(stage, market).await?;
        let mut results =
            vec![sales::check_costs(&all), sales::check_stated_fees(stage, market).await];
        for (Miner { address, destination, .. }, statement) in miners.iter().zip(statements) {
            let sales: Vec<_> = all.iter().filter(|sale| sale.address == *address).collect();
            let Some(destination) = destination else {
                ensure!(sales.is_empty(), "a miner without a destination has {sales:?}");
                continue;
            };
            let seller = Seller {
                account: &destination.account,
                from_ms: self.sells_from_ms[address],
                sales,
                statement,
                changes: &self.changes[address],
                approvals: &self.approved_sales,
                prices: market.prices,
                empty_ms: market.empty_ms().filter(|_| destination.provider == "paypal"),
                excused_ms: self.closed_ms.get(address).map_or(&[], Vec::as_slice),
            };
            let checks = [
                seller.check_values(),
                seller.check_frequency(),
                seller.check_waits(&all, stage.pool.now_ms()?),
                sales::check_approvals(&seller.sales, &self.approved_sales),
                seller
                    .check_tax_reports(&Files { stage, address, index }, &destination.user_name)
                    .await,
            ];
            results.extend(checks.map(|result| result.context(destination.account.clone())));
        }
        Ok(results)
    }

    async fn read_transfers(
        &mut self,
        stage: &Stage,
        chain: &NetworkState,
    ) -> Result<BTreeMap<String, Vec<Transfer>>> {
        for transaction in &chain.executed[self.executed_at_ms.len()..] {
            let block = stage.daemon("get_block_by_hash", json!({"hash": transaction.block_hash}));
            self.executed_at_ms.push(number(&block.await?["timestamp"])?);
        }
        let mut received = BTreeMap::<_, Vec<_>>::new();
        for (transaction, &time_ms) in chain.executed.iter().zip(&self.executed_at_ms) {
            for (address, amount_atomic) in transaction.payments.iter().cloned() {
                let hash = transaction.hash.to_string();
                received.entry(address).or_default().push(Transfer {
                    hash,
                    time_ms,
                    amount_atomic,
                });
            }
        }
        Ok(received)
    }

    /// Checks the operator's statement: its rewards are the chain's, and its net income is what the
    /// wallet has gained beyond the miners' balances and the coins that the pool has bought.
    async fn check_income(
        &self,
        stage: &Stage,
        chain: &NetworkState,
        all: &[&Entry],
    ) -> Result<()> {
        let address = &stage.pool.network.addresses.pool_address;
        let wallet = chain.accounts.iter().find(|account| account.address == *address);
        let gain = wallet.map_or(0, |it| it.balance_atomic).cast_signed()
            - self.deposit_atomic.cast_signed();
        let fees: u64 = chain.executed.iter().map(|it| it.fee_atomic).sum();
        let sent: u64 = chain.executed.iter().flat_map(|it| &it.payments).map(|it| it.1).sum();
        let charged: i64 = all.iter().map(|entry| entry.network_fee_atomic).sum();
        ensure!(charged == fees.cast_signed(), "network fees of {fees} are stated as {charged}");

        let owed: i64 = all.iter().map(|it| it.balance_atomic + it.in_flight_atomic).sum();
        let bought: i64 = all.iter().map(|it| it.selling_atomic + it.sold_atomic).sum();
        let net = gain - owed - bought + self.withdrawn_atomic.cast_signed();
        let expected = [gain + (sent + fees).cast_signed(), net];
        let mut stated = [0; 2];
        for year in [0..NEW_YEAR_MS, NEW_YEAR_MS..u64::MAX] {
            let mut next_index = Some(0);
            while let Some(index) = next_index {
                let path = format!("income?since_ms={}&from_index={index}", year.start);
                let page = stage.admin(&path).await?;
                for day in page["days"].as_array().context("no days")? {
                    if number(&day["day"])? * DAY_MS < year.end {
                        stated[0] += text(&day["blocks_atomic"])?.parse::<i64>()?;
                        stated[1] += text(&day["net_atomic"])?.parse::<i64>()?;
                    }
                }
                next_index = page["next_from_index"].as_u64();
            }
        }
        ensure!(stated == expected, "rewards and net income are {expected:?}, not {stated:?}");
        Ok(())
    }
}

/// Checks that one address is paid within `wait_ms` of becoming due, apart from the excused times,
/// never less than its minimum, and never during a hold.
fn check_payments(
    statement: &[Entry],
    changes: &[(u64, Change)],
    transfers: &[Transfer],
    excused_ms: &[Range<u64>],
    wait_ms: u64,
    now_ms: u64,
) -> Result<()> {
    let mut events: Vec<_> = changes
        .iter()
        .map(|(time_ms, change)| (*time_ms, Event::Change(*change)))
        .chain(without_cancelled(statement).into_iter().map(|it| (it.time_ms, Event::Entry(it))))
        .collect();
    events.sort_by_key(|(time_ms, _)| *time_ms);
    let check_wait = |since_ms, until_ms| check_wait(since_ms, until_ms, excused_ms, wait_ms);
    let mut transfers = transfers.iter();
    let mut minimum_atomic = DEFAULT_MINIMUM_ATOMIC;
    let mut balance_atomic = 0;
    let mut is_held = false;
    let mut is_requested = false;
    let mut due_since_ms = None;
    for (time_ms, event) in events {
        match event {
            Event::Change(Change::Minimum(amount_atomic)) => minimum_atomic = amount_atomic,
            Event::Change(Change::Hold) => is_held = true,
            Event::Change(Change::Release) => is_held = false,
            Event::Change(Change::Request) => is_requested = true,
            Event::Entry(entry) if entry.kind == "payout_reserved" => {
                ensure!(!is_held, "paid at {time_ms} despite a hold or a gateway");
                let Some(transfer) = transfers.next() else {
                    return check_wait(due_since_ms.or(Some(time_ms)), now_ms);
                };
                check_wait(due_since_ms.take(), transfer.time_ms)?;
                let is_enough = is_requested || transfer.amount_atomic >= minimum_atomic;
                ensure!(is_enough, "{transfer:?} is below the minimum of {minimum_atomic}");
                is_requested = false;
                balance_atomic += entry.balance_atomic;
            }
            Event::Entry(entry) => balance_atomic += entry.balance_atomic,
        }
        let is_payable = balance_atomic >= (minimum_atomic + FEE_BUDGET_ATOMIC).cast_signed();
        if !is_held && (is_payable || is_requested) {
            due_since_ms.get_or_insert(time_ms);
        } else {
            check_wait(due_since_ms.take(), time_ms)?;
        }
    }
    check_wait(due_since_ms, now_ms)
}

/// Leaves out the cancelled payouts, whose payees go on waiting.
fn without_cancelled(statement: &[Entry]) -> Vec<&Entry> {
    let mut kept: Vec<&Entry> = Vec::new();
    for entry in statement {
        if entry.kind != "payout_released" {
            kept.push(entry);
        } else if let Some(position) = kept.iter().rposition(|it| it.kind == "payout_reserved") {
            kept.remove(position);
        }
    }
    kept
}

fn check_wait(
    since_ms: Option<u64>,
    until_ms: u64,
    excused_ms: &[Range<u64>],
    wait_ms: u64,
) -> Result<()> {
    let waited_ms = since_ms.map_or(0, |since_ms| unexcused_ms(since_ms..until_ms, excused_ms));
    ensure!(waited_ms <= wait_ms, "due for {} minutes at {until_ms}", waited_ms / MINUTE_MS);
    Ok(())
}

/// Returns how much of a wait lies outside the excused times, which do not overlap.
fn unexcused_ms(wait: Range<u64>, excused_ms: &[Range<u64>]) -> u64 {
    let overlap = |it: &Range<u64>| it.end.min(wait.end).saturating_sub(it.start.max(wait.start));
    wait.end.saturating_sub(wait.start).saturating_sub(excused_ms.iter().map(overlap).sum())
}

fn check_paid_total(statement: &[Entry], transfers: &[Transfer]) -> Result<()> {
    let stated: i64 = statement.iter().map(|entry| entry.paid_atomic).sum();
    let received: u64 = transfers.iter().map(|transfer| transfer.amount_atomic).sum();
    ensure!(stated == received.cast_signed(), "received {received}, but {stated} is stated");
    Ok(())
}
