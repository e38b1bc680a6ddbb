//! Recognizes a balance that the old pool has paid without recording the payment.
//!
//! Other pools reduce a balance only after the wallet has responded, so a lost response leaves a
//! paid balance in their database. Importing it would pay the miner twice.
//!
//! 1. If the export's total of payments agrees with what the wallet sent, the balance is unpaid.
//! 2. If the wallet's last transfer equals the balance, apart from a fee, all of it is suspect.
//! 3. Otherwise, whatever the wallet sent beyond the export's total is suspect.

use raftpool_api::payouts::admin_types::PastRecipient;
use raftpool_client::pool_coin::PoolCoin;

use super::rows::Balance;

/// A pool pays a balance minus its withdrawal fee, which is assumed to be at most 2 %.
const FEE_DIVISOR: u128 = 50;
/// XELIS pools may charge up to 0.01 XEL instead. In another coin, that can be a whole payout.
const XELIS_FLAT_FEE_ATOMIC: u128 = 1_000_000;

/// Returns the part of a balance that the wallet appears to have paid, if any, with the evidence.
/// The part is at most the balance.
pub(super) fn evidence_of_payment(
    balance: &Balance,
    sent: &PastRecipient,
    coin: &PoolCoin,
) -> Option<(u64, String)> {
    let (amount_atomic, last_atomic) = (u128::from(balance.amount_atomic), sent.last_atomic.0);
    if amount_atomic == 0 || balance.paid_atomic.is_some_and(|paid| is_recorded(sent, paid, coin)) {
        return None;
    }
    let last = format!("{} in {}", coin.amount(last_atomic), sent.last_tx_hash);
    let is_match = is_net_of_fee(last_atomic, amount_atomic, coin);
    if let Some(paid_atomic) = balance.paid_atomic
        && sent.total_atomic.0 > u128::from(paid_atomic)
    {
        let unrecorded = u64::try_from(sent.total_atomic.0 - u128::from(paid_atomic));
        // Recorded payments include their fees, so the difference understates a matching transfer.
        let part_atomic = unrecorded.ok().filter(|_| !is_match).unwrap_or(u64::MAX);
        let (total, paid) = (coin.amount(sent.total_atomic), coin.amount(paid_atomic));
        let evidence =
            format!("the wallet sent {total} but only {paid} is recorded as paid; last {last}");
        return Some((part_atomic.min(balance.amount_atomic), evidence));
    }
    is_match.then(|| (balance.amount_atomic, format!("the wallet last sent {last}")))
}

/// Returns whether the recorded payments account for every transfer. Some pools record them with
/// their fees, which over many payments can add up to a transfer that was not recorded.
fn is_recorded(sent: &PastRecipient, paid_atomic: u64, coin: &PoolCoin) -> bool {
    let (total_atomic, paid_atomic) = (sent.total_atomic.0, u128::from(paid_atomic));
    let earlier_atomic = total_atomic.saturating_sub(sent.last_atomic.0);
    total_atomic == paid_atomic
        || (is_net_of_fee(total_atomic, paid_atomic, coin)
            && !is_net_of_fee(earlier_atomic, paid_atomic, coin))
}

/// Returns whether a pool may have sent `net_atomic` for a balance of `gross_atomic`.
fn is_net_of_fee(net_atomic: u128, gross_atomic: u128, coin: &PoolCoin) -> bool {
    let flat_fee_atomic = if coin.is_xelis() { XELIS_FLAT_FEE_ATOMIC } else { 0 };
    let fee_max_atomic = (gross_atomic / FEE_DIVISOR).max(flat_fee_atomic);
    gross_atomic.checked_sub(net_atomic).is_some_and(|fee_atomic| fee_atomic <= fee_max_atomic)
}

#[cfg(test)]
mod tests {
    use super::super::plan::tests::{MILLI, MINER, balance};
    use super::*;

    fn paid_part_in(coin: PoolCoin) -> impl Fn(u64, Option<u64>, u64, u64) -> Option<u64> {
        move |amount_atomic, paid_atomic, total, last| {
            let sent = PastRecipient {
                address: MINER.into(),
                data: None,
                total_atomic: total.into(),
                last_atomic: last.into(),
                last_tx_hash: "ab".into(),
            };
            evidence_of_payment(&balance(amount_atomic, 0, paid_atomic), &sent, &coin)
                .map(|(part, _)| part)
        }
    }

    #[test]
    fn small_monero_balance_is_not_taken_for_a_fee() {
        let paid_part = paid_part_in(PoolCoin::sample());
        for (unpaid, sent) in [(13 * MILLI, 4 * MILLI), (19 * MILLI, 11 * MILLI)] {
            assert_eq!(paid_part(unpaid, Some(sent), sent, sent), None);
            assert_eq!(paid_part(unpaid, None, sent, sent), None);
            assert_eq!(paid_part(unpaid, Some(0), sent, sent), Some(sent), "not recorded");
        }
    }

    #[test]
    fn balance_whose_records_match_the_wallet_is_never_called_paid() {
        for (coin, gross) in [(PoolCoin::default(), 100_000_000), (PoolCoin::sample(), 10 * MILLI)]
        {
            let (paid_part, net) = (paid_part_in(coin), gross / 1_000 * 993);
            for count in 1..500 {
                let sent = count * net;
                assert_eq!(paid_part(gross, Some(sent), sent, net), None, "{count}");
                let last_lost = Some((count - 1) * gross);
                assert_eq!(paid_part(gross, last_lost, sent, net), Some(gross), "{count}");
            }
            assert_eq!(paid_part(gross, Some(20 * gross), 20 * net, net), None, "with fees");
        }
    }

    #[test]
    fn paid_part_is_the_matching_last_transfer_or_the_unrecorded_amount() {
        let paid_part = paid_part_in(PoolCoin::default());
        let coin = 100_000_000;
        assert_eq!(paid_part(coin, None, coin, coin), Some(coin));
        assert_eq!(paid_part(coin, None, 5 * coin, coin - 50_000), Some(coin), "less a fee");
        assert_eq!(paid_part(coin / 2, None, coin, coin), None, "earned since");
        assert_eq!(paid_part(2 * coin, None, coin, coin), None, "earned since");
        assert_eq!(paid_part(5 * coin, Some(0), coin, coin), Some(coin), "not recorded");
        assert_eq!(paid_part(coin, Some(0), 9 * coin, 3 * coin), Some(coin), "no debt");
        let net = coin - 50_000;
        assert_eq!(paid_part(coin, Some(3 * coin), 4 * net, net), Some(coin), "with all fees");
        assert_eq!(paid_part(2 * coin, Some(coin + 50_000), coin, coin), None);
        assert_eq!(paid_part(0, Some(0), coin, coin), None, "nothing to pay twice");
    }
}
