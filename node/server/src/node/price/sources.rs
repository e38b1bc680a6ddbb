//! Tracks which sources count towards the price and which are faulty.
//!
//! A source without `time_pointer` shows that it is live only by changing its price. One that stops
//! doing so is frozen, and is ignored until its price changes.

use raftpool_ledger::price::{Prices, format_nano};

use crate::config::PriceSource;

/// Prices agree if the highest exceeds the lowest by less than this.
const SPREAD_PERCENT: u128 = 5;
/// A price that is unchanged for this long is frozen if all live sources contradict it.
const QUIET_MS: u64 = 3_600_000;
/// A price that is unchanged for this long is frozen in any case.
const FROZEN_MS: u64 = 6 * QUIET_MS;

/// The poll history of each source, in configuration order.
pub(super) struct Sources(Vec<History>);

#[derive(Default)]
struct History {
    host: String,
    has_timestamp: bool,
    /// The latest price, and when the source first returned it.
    quote: Option<(u64, u64)>,
    /// The start of the current run of faulty polls, and the latest problem.
    fault: Option<(u64, String)>,
}

impl Sources {
    pub(super) fn new(sources: &[PriceSource]) -> Self {
        let history = |source: &PriceSource| History {
            host: source.host().unwrap_or_default(),
            has_timestamp: source.time_pointer.is_some(),
            ..History::default()
        };
        Self(sources.iter().map(history).collect())
    }

    /// Records one result per source, and returns the agreed price or the reason why there is none.
    pub(super) fn update(
        &mut self,
        results: &[Result<u64, String>],
        now_ms: u64,
        prices: &Prices,
    ) -> Result<u64, String> {
        self.record_quotes(results, now_ms, prices);
        let results = self.without_frozen(results, now_ms);
        let quotes = quotes_of(&results);
        let agreed = agreed_price(quotes.clone());
        let mut lines = Vec::new();
        for (history, result) in self.0.iter_mut().zip(results) {
            let host = history.host.as_str();
            let text = (result.clone()).map_or_else(|error| error, format_nano);
            lines.push(format!("{host}: {text}"));
            let problem = match (result, agreed) {
                (Err(error), _) => Some(error),
                (Ok(nano), Some(agreed)) if !agree(nano, agreed) => {
                    Some(format!("{text} instead of {}", format_nano(agreed)))
                }
                (Ok(_), None) if quotes.len() > 1 => Some(format!("{text}, without a majority")),
                (Ok(_), _) => None,
            };
            if let Some(problem) = &problem {
                tracing::warn!(host, problem, "cannot use a price source");
            }
            let since_ms = history.fault.as_ref().map_or(now_ms, |fault| fault.0);
            history.fault = problem.map(|problem| (since_ms, problem));
        }
        agreed.ok_or_else(|| format!("the sources do not agree ({})", lines.join("; ")))
    }

    /// Describes each source that has been faulty since `since_ms` or earlier.
    pub(super) fn faulty(&self, since_ms: u64) -> Vec<String> {
        let describe = |history: &History| {
            let (_, problem) = history.fault.as_ref().filter(|it| it.0 <= since_ms)?;
            Some(format!("{}: {problem}", history.host))
        };
        self.0.iter().filter_map(describe).collect()
    }

    /// Records each source's price and when it last changed. A new leader has no history, so if its
    /// sources still return the ledger's price, it takes the age from the ledger. This keeps a
    /// leader change from reviving frozen sources.
    fn record_quotes(&mut self, results: &[Result<u64, String>], now_ms: u64, prices: &Prices) {
        let agreed = agreed_price(quotes_of(results));
        let unchanged = (prices.feed.as_ref()).filter(|feed| Some(feed.price_nano) == agreed);
        for (history, result) in self.0.iter_mut().zip(results) {
            let Ok(nano) = *result else {
                continue;
            };
            let since_ms = match (history.quote, unchanged) {
                (Some((last, since_ms)), _) if last == nano => since_ms,
                (None, Some(feed)) if agree(nano, feed.price_nano) => {
                    match prices.feed_changed_at_ms {
                        0 => feed.set_at_ms,
                        changed_at_ms => changed_at_ms,
                    }
                }
                _ => now_ms,
            };
            history.quote = Some((nano, since_ms));
        }
    }

    fn without_frozen(
        &self,
        results: &[Result<u64, String>],
        now_ms: u64,
    ) -> Vec<Result<u64, String>> {
        let all = || self.0.iter().zip(results);
        let live = all().filter(|(history, _)| history.unchanged_ms(now_ms) < QUIET_MS);
        let live: Vec<u64> = live.filter_map(|(_, result)| result.clone().ok()).collect();
        let check = |(history, result): (&History, &Result<u64, String>)| {
            let (nano, unchanged_ms) = (result.clone()?, history.unchanged_ms(now_ms));
            // A live source agrees with itself.
            let is_contradicted = !live.is_empty() && !live.iter().any(|it| agree(*it, nano));
            if is_contradicted || unchanged_ms >= FROZEN_MS {
                Err(format!("frozen at {}", format_nano(nano)))
            } else {
                Ok(nano)
            }
        };
        all().map(check).collect()
    }
}

impl History {
    /// Returns how long the price has been unchanged. Returns 0 for a source with timestamps, for
    /// which an outdated price is already an error.
    fn unchanged_ms(&self, now_ms: u64) -> u64 {
        let quote = self.quote.filter(|_| !self.has_timestamp);
        quote.map_or(0, |(_, since_ms)| now_ms.saturating_sub(since_ms))
    }
}

fn quotes_of(results: &[Result<u64, String>]) -> Vec<u64> {
    results.iter().flatten().copied().collect()
}

pub(super) fn agree(one: u64, other: u64) -> bool {
    u128::from(one.max(other)) * 100 < u128::from(one.min(other)) * (100 + SPREAD_PERCENT)
}

/// Returns the median, rounded down, of the largest group of at least two prices that agree.
///
/// Returns `None` if there is no such group, or if a separate group is as large.
pub(super) fn agreed_price(mut quotes: Vec<u64>) -> Option<u64> {
    quotes.sort_unstable();
    let is_group = |group: &&[u64]| agree(group[0], group[group.len() - 1]);
    let size = (2..=quotes.len()).rfind(|size| quotes.windows(*size).any(|it| is_group(&it)))?;
    let lowest = quotes.windows(size).find(is_group)?;
    let highest = quotes.windows(size).rfind(is_group)?;
    let is_unique = highest[0] <= lowest[size - 1];
    is_unique.then(|| lowest[(size - 1) / 2].midpoint(lowest[size / 2]))
}
