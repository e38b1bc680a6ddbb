//! Finality depths and transaction construction rules. Performs no I/O.

use std::collections::BTreeSet;

use raftpool_coin_traits::payout::{Capacity, Input, InputRequest, Selection, Tip};
use raftpool_monero_chain::daemon::FeeEstimate;
use raftpool_monero_chain::wallet::{Output, Priority};
use raftpool_monero_chain::{COINBASE_LOCK_BLOCKS, Network, PAYEES_MAX};

use crate::demand::Demand;
use crate::link::BuildOrder;

/// Number of blocks on top of a payout that make it final. Mainnet has had a reorganization of 18
/// blocks.
pub const PAYOUT_STABILITY_BLOCKS: u64 = 20;
/// Number of blocks on top of a found block before it is settled. Its reward is spendable by then.
pub const BLOCK_STABILITY_BLOCKS: u64 = COINBASE_LOCK_BLOCKS;

/// Emission of every mainnet block since 2022.
pub(crate) const TAIL_EMISSION_ATOMIC: u64 = 600_000_000_000;
/// Emission of the first block on any network.
const EMISSION_MAX_ATOMIC: u64 = 1 << 45;
/// Maximum number of payees per payout. One more output is reserved for a transfer to the pool
/// itself.
pub const PAYEES_PER_TRANSACTION: usize = PAYEES_MAX as usize - 1;
/// The wallet rejects transactions with about 140 inputs.
const INPUTS_MAX: usize = 100;
/// Other addresses have 95 characters.
const INTEGRATED_LENGTH: usize = 106;

/// Returns the network name used in the ledger's settings.
pub(crate) fn network_name(network: Network) -> String {
    match network {
        Network::Regtest => "devnet".to_owned(),
        other => other.name().to_owned(),
    }
}

pub(crate) fn tip_at(height: u64, network: Network) -> Tip {
    Tip {
        topoheight: height,
        stable_height: height.saturating_sub(BLOCK_STABILITY_BLOCKS),
        stable_topoheight: height.saturating_sub(PAYOUT_STABILITY_BLOCKS),
        pruned_topoheight: None,
        reward_max_atomic: match network {
            Network::Mainnet => TAIL_EMISSION_ATOMIC,
            _ => EMISSION_MAX_ATOMIC,
        },
    }
}

/// Returns how many leading payees fit into one transaction. An integrated address is paid alone.
pub(crate) fn payees_per_transaction(payees: &[(String, u64)]) -> usize {
    let first = payees.iter().take(PAYEES_PER_TRANSACTION);
    first.take_while(|(address, _)| !is_integrated(address)).count().max(1)
}

/// Tells valid addresses apart by their length, because parsing the whole queue is too slow.
pub(crate) fn is_integrated(address: &str) -> bool {
    address.len() == INTEGRATED_LENGTH
}

/// Selects inputs from stable outputs only, because a reorganization could remove an unstable
/// anchor.
pub(crate) fn select_inputs(
    request: InputRequest<'_>,
    outputs: &[Output],
    height: u64,
) -> Selection {
    let stable = outputs.iter().filter(|output| is_stable(output, height));
    let stable = stable.map(|output| (output.key_image.0, output.amount_atomic));
    request.largest_first(stable.collect(), INPUTS_MAX)
}

/// Returns the limits of the next payout. `outputs` lists all unspent outputs.
pub(crate) fn capacity(
    demand: Demand,
    outputs: &[Output],
    taken: &BTreeSet<Input>,
    height: u64,
) -> Capacity {
    let free = outputs.iter().filter(|output| !taken.contains(&output.key_image.0));
    let stable = free.clone().filter(|output| is_stable(output, height));
    let anchor_atomic = stable.map(|output| output.amount_atomic).max().unwrap_or(0);
    // An old output that is still locked may stay so for any time.
    let unlocking = free.filter(|output| output.is_unlocked || !is_final(output, height));
    Capacity {
        payees_max: Some(demand.payees_max(outputs, anchor_atomic)),
        spendable_soon_atomic: transaction_max_atomic(unlocking),
        transaction_max_atomic: (outputs.len() > INPUTS_MAX)
            .then(|| transaction_max_atomic(outputs.iter())),
    }
}

fn is_stable(output: &Output, height: u64) -> bool {
    output.is_unlocked && is_final(output, height)
}

fn is_final(output: &Output, height: u64) -> bool {
    output.height.saturating_add(PAYOUT_STABILITY_BLOCKS) <= height
}

fn transaction_max_atomic<'a>(outputs: impl Iterator<Item = &'a Output>) -> u64 {
    let mut amounts = Vec::from_iter(outputs.map(|output| output.amount_atomic));
    amounts.sort_unstable();
    amounts.into_iter().rev().take(INPUTS_MAX).fold(0, u64::saturating_add)
}

/// Returns the amounts that a payout's transaction sends to the pool in addition to its change.
/// `outputs` lists all unspent outputs.
///
/// These transfers force the wallet to spend an anchor that it would not otherwise need, or split
/// the change while the wallet has too few outputs for the demand.
pub(crate) fn own_transfers_atomic(order: &BuildOrder, outputs: &[Output]) -> Vec<u64> {
    let Some(anchor) = outputs.iter().find(|it| order.inputs.first() == Some(&it.key_image)) else {
        return Vec::new();
    };
    let inputs = outputs.iter().filter(|output| order.inputs.contains(&output.key_image));
    let total = inputs.map(|output| output.amount_atomic).fold(0, u64::saturating_add);
    let paid = order.transfers.iter().map(|(_, amount)| *amount).fold(0, u64::saturating_add);
    let spare = total.saturating_sub(paid).saturating_sub(order.fee_budget_atomic);
    if spare > 0 && total - anchor.amount_atomic >= paid {
        // The change is then smaller than the anchor, so the other inputs are not enough.
        return vec![spare - spare.min(anchor.amount_atomic) / 2];
    }
    let parts = order.demand.change_outputs(outputs, spare, order.transfers.len());
    vec![spare / parts as u64; parts - 1]
}

/// Returns the fee for `weight`, or `None` if the daemon has no rate for the priority.
pub(crate) fn fee_atomic(fees: &FeeEstimate, priority: Priority, weight: u64) -> Option<u64> {
    let rate = match priority {
        Priority::Low => fees.per_weight_atomic,
        higher => *fees.by_priority_atomic.get(higher as usize - 1)?,
    };
    Some(rate.saturating_mul(weight))
}

/// Returns the highest priority up to `requested` that the order's budget covers, or else the
/// lowest. A signed payout keeps its budget, and must remain replaceable after the configured
/// priority is raised.
pub(crate) fn affordable_priority(
    fees: &FeeEstimate,
    requested: Priority,
    order: &BuildOrder,
) -> Priority {
    let weight = weight_min(order.inputs.len(), order.transfers.len());
    let is_affordable = |priority: &Priority| {
        let fee = fee_atomic(fees, *priority, weight);
        *priority <= requested && fee.is_some_and(|fee| fee <= order.fee_budget_atomic)
    };
    let higher = [Priority::Highest, Priority::Elevated, Priority::Normal];
    higher.into_iter().find(is_affordable).unwrap_or_default()
}

/// Returns a lower bound on the weight of a transaction with change. Real transactions are 1 to 10
/// percent heavier.
pub(crate) fn weight_min(inputs: usize, payees: usize) -> u64 {
    const FIXED: u64 = 43;
    // A ring of 16, a key image, a signature and a commitment.
    const PER_INPUT: u64 = 51 + 576 + 32;
    // A key, an encrypted amount and a commitment.
    const PER_OUTPUT: u64 = 35 + 8 + 32;
    let outputs = payees.max(1) as u64 + 1;
    let padded = outputs.next_power_of_two();
    let range_proof = 32 * (18 + 2 * u64::from(padded.ilog2()));
    // Consensus charges for most of the size that a separate proof per pair of outputs would add.
    let surcharge = (320 * padded).saturating_sub(range_proof) * 4 / 5;
    FIXED + inputs.max(1) as u64 * PER_INPUT + outputs * PER_OUTPUT + range_proof + surcharge
}
