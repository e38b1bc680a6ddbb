//! Limits the number of malformed lines or messages per connection.
//!
//! The count decays over time: a connection may live for weeks, and an occasional broken line from
//! a proxy does not justify disconnecting all of its miners.

use std::time::Duration;

use tokio::time::Instant;

/// Time after which the count decreases by one.
const DECAY_INTERVAL: Duration = Duration::from_secs(60);

/// A decaying count of one connection's malformed lines.
#[derive(Debug, Default)]
pub struct MalformedLines {
    /// When the count reaches zero; `None` before the first malformed line.
    decayed_at: Option<Instant>,
}

impl MalformedLines {
    /// Counts a malformed line and returns whether the count has reached `max`.
    pub fn note(&mut self, max: u32) -> bool {
        let now = Instant::now();
        let since = self.decayed_at.map_or(now, |at| at.max(now));
        let decayed_at = since + DECAY_INTERVAL;
        self.decayed_at = Some(decayed_at);
        decayed_at > now + DECAY_INTERVAL * max.saturating_sub(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn burst_reaches_the_limit_but_occasional_lines_do_not() {
        let mut malformed = MalformedLines::default();
        let noted: Vec<_> = (0..8).map(|_| malformed.note(8)).collect();
        assert_eq!(noted, [[false; 7].as_slice(), &[true]].concat());

        let mut malformed = MalformedLines::default();
        for number in 0..100 {
            assert!(!malformed.note(8), "{number}");
            tokio::time::advance(DECAY_INTERVAL).await;
        }
        for _ in 0..7 {
            assert!(!malformed.note(8));
        }
        tokio::time::advance(DECAY_INTERVAL / 2).await;
        assert!(malformed.note(8), "half of one is not forgiven yet");
        assert!(MalformedLines::default().note(1) && MalformedLines::default().note(0));
    }
}
