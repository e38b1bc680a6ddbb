//! Determines the payees of a transaction that matches no payout record.
//!
//! A wallet's history may show the same data for several addresses, or no payees at all. A guess is
//! always reported, and the operator's statement overrides it. Without a single likely payee,
//! nothing can be recorded until the operator names one, because a wrong guess would charge one
//! miner for another's payout (guarantee P3).

use std::collections::{BTreeMap, BTreeSet};

use raftpool_coin_traits::payout::{Attribution, PayoutChain, SpentTo};
use raftpool_ledger::StateError;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::command::{ExecutedSpend, PaidTo};
use raftpool_ledger::view::LedgerView;

use super::Reconciliation;

/// The operator's statements about the differences.
#[derive(Debug, Clone, Default)]
pub struct Statements {
    /// Transfers, each with the hash of its transaction in hexadecimal.
    pub paid: Vec<(String, PaidTo)>,
    /// Hashes of transactions to charge to the pool instead of any miner.
    pub write_off: Vec<String>,
    /// The part of the wallet's shortfall to charge to the pool, in atomic units.
    pub shortfall_atomic: u64,
    /// The part of the wallet's surplus to record as a deposit, in atomic units.
    pub surplus_atomic: u64,
    /// Whether the operator has verified that the available daemons follow the network's chain.
    pub trusts_daemon: bool,
}

/// A transfer whose payee the wallet's history does not identify, and the operator has not named.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UncertainTransfer {
    pub tx_hash: Vec<u8>,
    /// The transfer as it appears in the wallet's history.
    pub entry: SpentTo,
    /// The address that is charged unless the operator names another, or `None` if one must be
    /// named.
    pub guess: Option<String>,
    /// Possible payees, if there is no guess.
    pub candidates: Vec<String>,
}

struct Transfer<'a> {
    /// The position of its transaction among the spends.
    position: usize,
    entry: &'a SpentTo,
    attribution: Attribution,
    named: Option<String>,
}

impl<'a> Transfer<'a> {
    fn appearance(&self) -> (&'a str, Option<&'a str>) {
        (&self.entry.address, self.entry.data.as_deref())
    }
}

impl Reconciliation {
    /// Fills in the payees of the spends that have none, from the history's transfers by hash.
    pub(super) fn assign_payees(
        &mut self,
        view: &LedgerView<'_>,
        coin: &dyn PayoutChain,
        history: &BTreeMap<Vec<u8>, Vec<SpentTo>>,
        statements: &Statements,
    ) -> Result<(), StateError> {
        self.check_hashes(view, statements)?;
        let (mut transfers, currency) = (Vec::new(), coin.params().currency);
        for (position, spend) in self.spends.iter_mut().enumerate() {
            if !spend.payees.is_empty() || spend.is_written_off {
                continue;
            }
            let mut own = Vec::new();
            let entry = history.get(&spend.tx_hash).into_iter().flatten();
            for entry in entry.filter(|it| it.amount_atomic > 0) {
                own.push(Transfer {
                    position,
                    entry,
                    attribution: coin.payee_of(view, entry)?,
                    named: None,
                });
            }
            if !own.is_empty() && statements.writes_off(&spend.tx_hash) {
                let amounts = own.drain(..).map(|transfer| transfer.entry.amount_atomic);
                spend.amount_atomic = amounts.fold(0, u64::saturating_add);
            }
            let stated = if own.is_empty() {
                apply_stated_payees(spend, statements, currency)
            } else {
                name_transfers(&spend.tx_hash, &mut own, coin, statements)
            };
            self.payee_problems.extend(stated.err());
            transfers.append(&mut own);
        }
        withdraw_ambiguous_guesses(&mut transfers);
        transfers.into_iter().for_each(|it| self.assign(it, currency));
        Ok(())
    }

    /// Validates the hashes in the statements, so that a typo cannot leave a guess in effect.
    /// Hashes already in the ledger are accepted, so that an interrupted reconciliation can be
    /// repeated unchanged.
    fn check_hashes(
        &mut self,
        view: &LedgerView<'_>,
        statements: &Statements,
    ) -> Result<(), StateError> {
        let paid = statements.paid.iter().map(|(hash, _)| hash);
        for text in BTreeSet::from_iter(paid.chain(&statements.write_off)) {
            let mut hash = [0; 32];
            let is_known = hex::decode_to_slice(text.trim(), &mut hash).is_ok()
                && (self.spends.iter().any(|it| it.tx_hash == hash)
                    || view.payout_id_of(&hash)?.is_some());
            if !is_known {
                let problem = format!("{text} is not the hash of a listed transaction");
                self.payee_problems.push(problem);
            }
        }
        Ok(())
    }

    fn assign(&mut self, transfer: Transfer<'_>, currency: Currency) {
        let spend = &mut self.spends[transfer.position];
        let SpentTo { address, amount_atomic, .. } = transfer.entry;
        let (guess, candidates) = match (transfer.named, transfer.attribution) {
            (Some(payee), _) | (None, Attribution::Certain(payee)) => {
                return add_payee(&mut spend.payees, payee, *amount_atomic);
            }
            (None, Attribution::Guessed(payee)) => (Some(payee), Vec::new()),
            (None, Attribution::Unknown(candidates)) => (None, candidates),
        };
        match &guess {
            Some(payee) => add_payee(&mut spend.payees, payee.clone(), *amount_atomic),
            None => self.payee_problems.push(format!(
                "transaction {} sent {} to an integrated address of {address} that cannot be \
                 identified: state its payee",
                hex::encode(&spend.tx_hash),
                currency.amount(*amount_atomic)
            )),
        }
        self.uncertain.push(UncertainTransfer {
            tx_hash: spend.tx_hash.clone(),
            entry: transfer.entry.clone(),
            guess,
            candidates,
        });
    }
}

impl Statements {
    fn paid_by<'a>(&'a self, tx_hash: &'a [u8]) -> impl Iterator<Item = &'a PaidTo> {
        let own = self.paid.iter().filter(|(text, _)| is_hash(text, tx_hash));
        own.map(|(_, paid)| paid)
    }

    fn writes_off(&self, tx_hash: &[u8]) -> bool {
        self.write_off.iter().any(|text| is_hash(text, tx_hash))
    }
}

fn is_hash(text: &str, tx_hash: &[u8]) -> bool {
    hex::decode(text.trim()).is_ok_and(|bytes| bytes == tx_hash)
}

/// Applies the statements to a transaction for which the wallet knows only the total.
fn apply_stated_payees(
    spend: &mut ExecutedSpend,
    statements: &Statements,
    currency: Currency,
) -> Result<(), String> {
    let mut payees = Vec::new();
    let mut total = 0_u128;
    for paid in statements.paid_by(&spend.tx_hash) {
        add_payee(&mut payees, paid.address.clone(), paid.amount_atomic);
        total += u128::from(paid.amount_atomic);
    }
    let hash = hex::encode(&spend.tx_hash);
    let sent = spend.amount_atomic;
    match (payees.is_empty(), statements.writes_off(&spend.tx_hash)) {
        (true, true) => spend.is_written_off = true,
        (false, false) if total == u128::from(sent) => spend.payees = payees,
        (false, false) => {
            return Err(format!(
                "transaction {hash} sent {}, but its stated transfers add up to {}",
                currency.amount(sent),
                currency.amount(total)
            ));
        }
        _ => {
            return Err(format!(
                "transaction {hash} has unknown payees: either state them or write it off"
            ));
        }
    }
    Ok(())
}

/// Matches each statement to one transfer of the same amount that the stated address could have
/// received.
fn name_transfers(
    tx_hash: &[u8],
    transfers: &mut [Transfer<'_>],
    coin: &dyn PayoutChain,
    statements: &Statements,
) -> Result<(), String> {
    let hash = hex::encode(tx_hash);
    for paid in statements.paid_by(tx_hash) {
        let address = &paid.address;
        let amount_atomic = paid.amount_atomic;
        let matching = transfers.iter_mut().find(|it| {
            it.named.is_none()
                && it.entry.amount_atomic == amount_atomic
                && coin.may_have_paid(it.entry, address)
        });
        let Some(transfer) = matching else {
            return Err(format!(
                "transaction {hash} has no further transfer of {} that can have paid {address}",
                coin.params().currency.amount(amount_atomic)
            ));
        };
        transfer.named = Some(address.clone());
    }
    Ok(())
}

/// Withdraws the guesses for transfers whose history entry is known to be ambiguous.
///
/// A payout pays each address once, so identical entries within one transaction imply a second
/// address. So does a statement that contradicts a guess.
fn withdraw_ambiguous_guesses(transfers: &mut [Transfer<'_>]) {
    let mut seen = BTreeSet::new();
    let mut ambiguous = BTreeSet::new();
    for transfer in transfers.iter() {
        let Attribution::Guessed(guess) = &transfer.attribution else {
            continue;
        };
        let is_repeated = !seen.insert((transfer.position, transfer.appearance()));
        if is_repeated || transfer.named.as_ref().is_some_and(|it| it != guess) {
            ambiguous.insert(transfer.appearance());
        }
    }
    for transfer in transfers {
        if let Attribution::Guessed(guess) = &transfer.attribution
            && ambiguous.contains(&transfer.appearance())
        {
            transfer.attribution = Attribution::Unknown(vec![guess.clone()]);
        }
    }
}

/// Adds a transfer, merging it with earlier ones to the same address.
fn add_payee(payees: &mut Vec<PaidTo>, address: String, amount_atomic: u64) {
    match payees.iter_mut().find(|known| known.address == address) {
        Some(known) => known.amount_atomic = known.amount_atomic.saturating_add(amount_atomic),
        None => payees.push(PaidTo { address, amount_atomic }),
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::coin::CoinParams;

    use super::*;

    #[test]
    fn unknown_payees_must_be_fully_stated_or_written_off() {
        let state = |amounts: &[u64], write_off: &[String]| {
            let mut spend = ExecutedSpend {
                tx_hash: vec![0xab],
                amount_atomic: 10,
                ..ExecutedSpend::default()
            };
            let transfer = |amount: &u64| {
                let paid = PaidTo { address: format!("miner{amount}"), amount_atomic: *amount };
                ("AB".to_owned(), paid)
            };
            let statements = Statements {
                paid: amounts.iter().map(transfer).collect(),
                write_off: write_off.to_vec(),
                ..Statements::default()
            };
            apply_stated_payees(&mut spend, &statements, CoinParams::DEFAULT.currency).ok()?;
            Some((spend.payees.len(), spend.is_written_off))
        };
        assert_eq!(state(&[4, 6], &[]), Some((2, false)));
        assert_eq!(state(&[], &["ab".into()]), Some((0, true)));
        assert_eq!(state(&[4], &[]), None);
        assert_eq!(state(&[], &["cd".into()]), None);
        assert_eq!(state(&[10], &["ab".into()]), None);
    }
}
