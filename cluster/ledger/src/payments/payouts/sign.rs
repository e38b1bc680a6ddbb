//! Stores a signed transaction before it may be broadcast.

use raftpool_proto::command::SignPayout;
use raftpool_proto::ledger as row;

use crate::accounting::check::{check_hash, invalid};
use crate::accounting::draft::Draft;
use crate::payments::miner_settings::check_not_held;
use crate::payments::payouts::approval;
use crate::payments::payouts::open::{check_term, find_open, sums};
use crate::payments::payouts::pause::check_not_paused;
use crate::storage::error::CommandError;
use crate::storage::key;
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::record::damaged;
use crate::storage::version::Rule;

/// Maximum transaction size that the chain accepts.
pub const TX_BYTES_MAX: usize = 1_048_576;

/// Large enough for the key images of the maximum number of inputs, plus transaction keys.
const COIN_DATA_BYTES_MAX: usize = 32_768;

/// Maximum number of variants per payout. A new variant is only created after a permanent rejection
/// by the chain, so reaching this limit indicates a fault that further variants will not fix.
pub const VARIANTS_MAX: u32 = 64;

/// Appends a variant. Idempotent for a variant that is already stored.
pub(crate) fn sign(draft: &mut Draft<'_>, command: &SignPayout) -> Result<Outcome, CommandError> {
    check_term(draft, command.term)?;
    let mut payout = find_open(draft, command.payout_id)?;
    check_hash("tx_hash", &command.tx_hash)?;
    if command.tx.is_empty() || command.tx.len() > TX_BYTES_MAX {
        return Err(invalid("tx", "must be 1 to 1048576 bytes long").into());
    }
    if command.coin_data.len() > COIN_DATA_BYTES_MAX {
        let problem = format!("must be at most {COIN_DATA_BYTES_MAX} bytes long");
        return Err(invalid("coin_data", problem).into());
    }
    let variant = row::Variant {
        coin_data: command.coin_data.clone(),
        tx_hash: command.tx_hash.clone(),
        tx: command.tx.clone(),
        fee_atomic: command.fee_atomic,
        reference_topoheight: command.reference_topoheight,
    };
    if let Some(owner) = draft.get(&key::variant_owner(&command.tx_hash))? {
        return check_repeated(draft, &payout, &variant, owner.number);
    }
    check_not_paused(draft)?;
    approval::check(&payout)?;
    // A signed payout may already have been sent and must complete, so holds and debits only apply
    // to the first variant.
    if payout.variants == 0 {
        for payee in &payout.payees {
            check_not_held(draft, &payee.address)?;
        }
        check_not_debited(draft, &payout)?;
    }
    let fee_budget = sums(&payout).fee_budget;
    if command.fee_atomic > fee_budget {
        let problem = format!(
            "must not exceed the payout's fee budget of {}",
            draft.coin.currency.amount(fee_budget)
        );
        return Err(invalid("fee_atomic", problem).into());
    }
    if payout.variants >= VARIANTS_MAX {
        return Err(invalid("payout_id", "has reached the limit of 64 variants per payout").into());
    }
    draft.put(key::variant(payout.id, payout.variants.into()), &variant);
    draft.put(key::variant_owner(&command.tx_hash), &row::Reference { number: payout.id });
    payout.variants += 1;
    draft.put(key::payout(payout.id), &payout);
    Ok(Outcome::Done)
}

fn check_not_debited(draft: &Draft<'_>, payout: &row::Payout) -> Result<(), CommandError> {
    let view = draft.view();
    let awaits_replan = view.has_rule(Rule::UndonePayments)? && view.debtor_of(payout)?.is_some();
    if awaits_replan || view.is_payout_debited(payout.id)? {
        return Err(Rejection::PayoutDebited(payout.id).into());
    }
    Ok(())
}

/// Enforces invariant L6: a hash identifies exactly one transaction of one payout.
fn check_repeated(
    draft: &Draft<'_>,
    payout: &row::Payout,
    variant: &row::Variant,
    owner: u64,
) -> Result<Outcome, CommandError> {
    if owner != payout.id {
        return Err(invalid("tx_hash", format!("belongs to payout {owner}")).into());
    }
    match find_variant(draft, payout, &variant.tx_hash)? {
        Some(known) if known == *variant => Ok(Outcome::Done),
        Some(_) => Err(invalid("tx", "differs from the variant stored under its hash").into()),
        None => Err(damaged("payout of a variant").into()),
    }
}

/// Returns the payout's variant with the given hash.
pub(crate) fn find_variant(
    draft: &Draft<'_>,
    payout: &row::Payout,
    tx_hash: &[u8],
) -> Result<Option<row::Variant>, CommandError> {
    for number in 0..payout.variants {
        let variant = draft.get(&key::variant(payout.id, number.into()))?;
        let variant = variant.ok_or_else(|| damaged("variant"))?;
        if variant.tx_hash == tx_hash {
            return Ok(Some(variant));
        }
    }
    Ok(None)
}
