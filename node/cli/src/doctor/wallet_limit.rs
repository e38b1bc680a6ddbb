//! Checks the daily limit of each wallet, and suggests one for a pool that holds a reserve.

use raftpool_api::paths;
use raftpool_base::time::DAY_MS;
use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::coin::Currency;
use raftpool_ledger::view::LedgerView;
use raftpool_server::config::{CoinConfig, Config};
use raftpool_server::finding::Finding;
use raftpool_server::system::now_ms;
use raftpool_store::OfflineLedger;

/// Number of recent payouts from which an average day is estimated.
const PAYOUTS_MAX: usize = 100;
/// The suggested limit covers this many average days, to allow for luck and for a backlog.
const DAYS_COVERED: u128 = 4;
/// It is at least this part of the reserve, because a new pool has no average day.
const RESERVE_PARTS: u128 = 10;

struct Funds {
    reserve_atomic: u128,
    threshold_atomic: u64,
    /// The ledger's daily limit, or 0. Below it, the wallet's limit raises alarms for routine payouts.
    ledger_limit_atomic: u64,
    /// The time and the total of the recent confirmed payouts.
    payouts: Vec<(u64, u128)>,
    /// Whether the pool has had no other payouts.
    is_complete: bool,
}

/// A node without the wallet, or with an unreadable ledger, has no finding.
pub(super) async fn examine(
    config: &Config,
    coins: &[CoinConfig],
    client: &AdminClient,
    is_running: bool,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for coin in coins {
        let Some(wallet) = &coin.sections.wallet else {
            continue;
        };
        let funds = if is_running {
            funds_of_node(client, coin).await
        } else {
            funds_on_disk(config, coin)
        };
        let key = coin.key("wallet.daily_limit_atomic");
        let currency = coin.kind.coin().params.currency;
        let limit_atomic = wallet.daily_limit_atomic;
        findings.extend(funds.and_then(|it| it.judge(&key, limit_atomic, currency, now_ms())));
    }
    findings
}

async fn funds_of_node(client: &AdminClient, coin: &CoinConfig) -> Option<Funds> {
    let mut served = client.coins().await.ok()?.into_iter();
    let client = client.for_coin(served.find(|it| it.name == coin.kind.coin().name)?);
    let reserve = client.get(paths::ACCOUNTS).await.ok()?.value.reserve;
    let history = client.get(paths::PAYOUTS.with("limit", PAYOUTS_MAX)).await.ok()?;
    let payouts = history.value.payouts.items;
    let confirmed = payouts.iter().map(|it| &it.summary).filter(|it| it.tx_hash.is_some());
    let settings = client.settings().await.ok()?;
    Some(Funds {
        reserve_atomic: reserve.map_or(0, |reserve| reserve.held_atomic.0),
        threshold_atomic: settings.payout_threshold_atomic,
        ledger_limit_atomic: settings.payout_daily_limit_atomic,
        payouts: confirmed.filter_map(|it| Some((it.reserved_at_ms, it.debit_atomic?.0))).collect(),
        is_complete: payouts.len() < PAYOUTS_MAX,
    })
}

fn funds_on_disk(config: &Config, coin: &CoinConfig) -> Option<Funds> {
    let ledger = OfflineLedger::open(&config.raw.node.data_directory).ok()??;
    let found = ledger.read(|state| {
        LedgerView::new(state).in_coin(coin.kind.coin().params.id, |view| {
            Ok((view.accounts()?, view.settings()?, view.payouts(None, PAYOUTS_MAX)?))
        })
    });
    let (accounts, settings, payouts) = found.ok()?;
    let settings = settings?;
    let confirmed = payouts.iter().filter(|it| it.status.is_confirmed());
    let totals = confirmed.map(|payout| {
        (payout.reserved_at_ms, payout.payees.iter().map(|it| u128::from(it.debit_atomic)).sum())
    });
    Some(Funds {
        reserve_atomic: accounts.reserve_atomic,
        threshold_atomic: settings.payout_threshold_atomic,
        ledger_limit_atomic: settings.payout_daily_limit_atomic,
        payouts: totals.collect(),
        is_complete: payouts.len() < PAYOUTS_MAX,
    })
}

impl Funds {
    fn judge(
        &self,
        key: &str,
        limit_atomic: Option<u64>,
        currency: Currency,
        now_ms: u64,
    ) -> Option<Finding> {
        let seen = match limit_atomic {
            None if self.reserve_atomic == 0 => return None,
            None => format!(
                "not set, so whoever controls the ledger can have this wallet pay out the reserve of {}",
                currency.amount(self.reserve_atomic)
            ),
            Some(limit_atomic) if limit_atomic <= self.threshold_atomic => format!(
                "{} does not cover the payout threshold and its fee, so this wallet pays nobody",
                currency.amount(limit_atomic)
            ),
            Some(limit_atomic) => {
                let limit = currency.amount(limit_atomic);
                return Some(Finding::note(key, format!("{limit} in any 24 hours")));
            }
        };
        let suggested_atomic = self.suggested_atomic(now_ms);
        let advice = format!(
            "set it to {suggested_atomic} ({}) on every node with this wallet; see `raftpool help \
             WalletLimitReached`",
            currency.amount(suggested_atomic)
        );
        Some(Finding::warning(key, seen, &advice))
    }

    fn suggested_atomic(&self, now_ms: u64) -> u128 {
        let first_ms = self.payouts.iter().map(|(at_ms, _)| *at_ms).min().unwrap_or(now_ms);
        let span_ms =
            now_ms.saturating_sub(first_ms).max(if self.is_complete { DAY_MS } else { 1 });
        let paid_atomic: u128 = self.payouts.iter().map(|(_, total_atomic)| total_atomic).sum();
        let daily_atomic = paid_atomic * u128::from(DAY_MS) / u128::from(span_ms);
        let busy_atomic = daily_atomic.max(self.threshold_atomic.into()) * DAYS_COVERED;
        let routine_atomic = busy_atomic.max(self.ledger_limit_atomic.into());
        round_up(routine_atomic.max(self.reserve_atomic / RESERVE_PARTS).max(1))
    }
}

/// Rounds a positive number up to two significant digits.
fn round_up(exact: u128) -> u128 {
    exact.next_multiple_of(10_u128.pow(exact.ilog10().saturating_sub(1)))
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::coin::CoinParams;
    use raftpool_server::finding::Severity;

    use super::*;

    const XEL: u128 = 100_000_000;
    const NOW_MS: u64 = 100 * DAY_MS;

    fn funds(reserve_atomic: u128, payouts: &[(u64, u128)], is_complete: bool) -> Funds {
        Funds {
            reserve_atomic,
            threshold_atomic: 1_000,
            ledger_limit_atomic: 0,
            payouts: payouts.to_vec(),
            is_complete,
        }
    }

    #[test]
    fn suggested_limit_covers_four_days_or_a_tenth_of_the_reserve() {
        let suggested = |funds: Funds| funds.suggested_atomic(NOW_MS) / XEL;
        assert_eq!(suggested(funds(500 * XEL, &[], true)), 50);
        let two_days = [(NOW_MS - DAY_MS, 41 * XEL), (NOW_MS - 2 * DAY_MS, 41 * XEL)];
        assert_eq!(suggested(funds(500 * XEL, &two_days, true)), 170);
        let six_hours = [(NOW_MS - DAY_MS / 4, 20 * XEL)];
        assert_eq!(suggested(funds(500 * XEL, &six_hours, true)), 80);
        assert_eq!(suggested(funds(500 * XEL, &six_hours, false)), 320);
    }

    #[test]
    fn suggested_limit_of_a_new_pool_is_not_below_the_ledgers() {
        let funds = Funds { ledger_limit_atomic: 9_950_000_000, ..funds(230 * XEL, &[], true) };
        assert_eq!(funds.suggested_atomic(NOW_MS), 100 * XEL);
    }

    #[test]
    fn wallet_limit_is_a_warning_only_if_a_reserve_lacks_it_or_nobody_can_be_paid() {
        let severity = |reserve_atomic, limit_atomic| {
            let funds = funds(reserve_atomic, &[], true);
            let finding = funds.judge("key", limit_atomic, CoinParams::DEFAULT.currency, NOW_MS);
            finding.map(|finding| finding.severity)
        };
        assert_eq!(severity(0, None), None);
        assert_eq!(severity(XEL, None), Some(Severity::Warning));
        assert_eq!(severity(0, Some(1_000)), Some(Severity::Warning));
        assert_eq!(severity(XEL, Some(2_000)), Some(Severity::Fine));
    }
}
