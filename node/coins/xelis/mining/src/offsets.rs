//! Ties a job's work to its terms with a secret offset of the timestamp (guarantee P14).
//!
//! A miner that keeps its extra nonce can read the jobs on another connection. It could hash first,
//! and then choose the address, scheme and difficulty that suit the hash. Its timestamp therefore has
//! a secret offset, which changes whenever the terms do. Work on a guessed offset is lost at least
//! 223 times out of 224, far more often than any choice of terms could make up for.

use std::collections::VecDeque;

use raftpool_stratum::JobTerms;

use crate::jobs::Job;

/// Number of recent offsets that are not drawn again, because the miner knows them. The terms do
/// not change this often during one job.
const RECENT_MAX: usize = 32;

/// The connection's own part of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SentJob {
    pub(crate) terms: JobTerms,
    /// Added to the job's timestamp. Daemons accept a block up to 2000 ms ahead of their clock.
    offset_ms: u8,
}

impl SentJob {
    pub(crate) fn timestamp_ms(self, job: &Job) -> u64 {
        job.timestamp_ms.saturating_add(self.offset_ms.into())
    }
}

/// The offsets of one connection.
#[derive(Debug, Default)]
pub(crate) struct Offsets {
    newest: Option<SentJob>,
    recent: VecDeque<u8>,
    draws: u64,
}

impl Offsets {
    /// Returns the offset for a job with these terms. `secret` maps a number that is new at each
    /// call to a byte that the miner cannot predict.
    pub(crate) fn bind(&mut self, terms: JobTerms, secret: impl Fn(u64) -> u8) -> SentJob {
        if let Some(newest) = self.newest.filter(|newest| newest.terms == terms) {
            return newest;
        }
        let offset_ms = loop {
            self.draws += 1;
            let offset_ms = secret(self.draws);
            if !self.recent.contains(&offset_ms) {
                break offset_ms;
            }
        };
        if self.recent.len() == RECENT_MAX {
            self.recent.pop_front();
        }
        self.recent.push_back(offset_ms);
        *self.newest.insert(SentJob { terms, offset_ms })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::terms;

    #[test]
    fn offset_changes_with_the_terms_and_avoids_recent_ones() {
        let mut offsets = Offsets::default();
        let secret = |draw: u64| [7, 9, 7, 9, 8][draw as usize - 1];
        let drawn = [100, 100, 400, 100].map(|it| offsets.bind(terms(it), secret).offset_ms);
        assert_eq!(drawn, [7, 7, 9, 8]);
    }
}
