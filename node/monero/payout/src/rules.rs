//! Finality depths and transaction construction rules. Performs no I/O.

use raftpool_coin::payout::{InputRequest, Selection, Tip};
use raftpool_monero_chain::daemon::FeeEstimate;
use raftpool_monero_chain::wallet::{Output, Priority};
use raftpool_monero_chain::{Address, AddressKind, COINBASE_LOCK_BLOCKS, Network, PAYEES_MAX};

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
/// Target number of wallet outputs: two per payout that may be open, because change cannot be used
/// until it is stable.
const OUTPUTS_TARGET: usize = 16;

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
pub(crate) fn payees_per_transaction(payees: &[(String, u64)], network: Network) -> usize {
    let can_share = |(address, _): &&(String, u64)| {
        !Address::parse(address, network).is_ok_and(|it| it.kind() == AddressKind::Integrated)
    };
    let first = payees.iter().take(PAYEES_PER_TRANSACTION);
    first.take_while(can_share).count().max(1)
}

/// Selects inputs from stable outputs only, because a reorganization could remove an unstable
/// anchor.
pub(crate) fn select_inputs(
    request: InputRequest<'_>,
    outputs: &[Output],
    height: u64,
) -> Selection {
    let is_stable = |output: &&Output| {
        output.is_unlocked && output.height.saturating_add(PAYOUT_STABILITY_BLOCKS) <= height
    };
    let stable = outputs.iter().filter(is_stable);
    let stable = stable.map(|output| (output.key_image.0, output.amount_atomic));
    request.largest_first(stable.collect(), INPUTS_MAX)
}

/// Returns the amount that a payout's transaction sends to the pool in addition to its change.
/// `outputs` lists all unspent outputs.
///
/// This transfer forces the wallet to spend an anchor that it would not otherwise need. It also
/// splits the change while the wallet has too few outputs for concurrent payouts.
pub(crate) fn own_transfer_atomic(order: &BuildOrder, outputs: &[Output]) -> Option<u64> {
    let (inputs, others): (Vec<&Output>, Vec<&Output>) =
        outputs.iter().partition(|output| order.inputs.contains(&output.key_image));
    let anchor = order.inputs.first()?;
    let anchor = inputs.iter().find(|it| it.key_image == *anchor)?;
    let amounts = inputs.iter().map(|output| output.amount_atomic);
    let total = amounts.fold(0, u64::saturating_add);
    let amounts = order.transfers.iter().map(|(_, amount)| *amount);
    let paid = amounts.fold(0, u64::saturating_add);
    let spare = total.checked_sub(paid)?.checked_sub(order.fee_budget_atomic)?;
    if total - anchor.amount_atomic >= paid {
        // The change is then smaller than the anchor, so the other inputs are not enough.
        return Some(spare - spare.min(anchor.amount_atomic) / 2).filter(|amount| *amount > 0);
    }
    let useful = others.iter().filter(|it| it.amount_atomic > paid).count();
    (useful < OUTPUTS_TARGET && spare / 2 > paid).then_some(spare / 2)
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
