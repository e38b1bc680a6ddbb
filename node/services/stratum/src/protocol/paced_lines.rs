//! Sends lines one at a time, for miners that keep the first line of each read and drop the rest.
//!
//! Lines are queued, and each is sent once the miner has had time to read the previous one. Pacing
//! does not block: the connection task is woken when the next line is due, and handles other events
//! meanwhile. A new job replaces a queued one, which keeps the queue small.
//!
//! Networks and busy machines can still coalesce lines. The miner always reads the same number of
//! bytes, so lines are padded with spaces to that size, and every read ends at the end of a line.

use std::collections::VecDeque;
use std::time::Duration;

use bytes::{Bytes, BytesMut};
use tokio::time::Instant;

/// Maximum number of queued lines other than the job. Above it they are sent together, which bounds
/// memory.
const OTHERS_MAX: usize = 32;

/// Pacing parameters for a miner that keeps only the first line of each read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LinePacing {
    /// Time that the miner needs to read a line. Each line wakes it, but all of its threads are
    /// busy hashing.
    pub gap: Duration,
    /// The miner's read size, if lines may be padded with trailing spaces.
    pub read_bytes: Option<usize>,
}

/// A queue of lines that are sent at a limited pace.
pub(crate) struct PacedLines {
    pacing: LinePacing,
    next_at: Instant,
    job: Option<PendingJob>,
    /// The newest job's difficulty line, to be repeated in case an earlier one was lost.
    repeat: Option<(u64, Bytes)>,
    others: VecDeque<Bytes>,
    /// The last difficulty sent to the miner; 0 before the first.
    announced: u64,
    /// Whether any job has been written.
    has_job: bool,
    /// Whether the last line was a job, in which case another line goes next.
    is_others_turn: bool,
    is_repeat_turn: bool,
}

/// The part of the newest job that has not been written yet.
struct PendingJob {
    difficulty: u64,
    /// The difficulty line, if the protocol has one.
    announced: Option<Bytes>,
    /// Whether the difficulty line is also sent before the job, which is only necessary when the
    /// difficulty rises. A share that is too easy counts against the miner, but one that is too
    /// hard does not.
    is_announced_first: bool,
    job: Bytes,
}

impl PacedLines {
    pub(crate) fn new(pacing: LinePacing, now: Instant) -> Self {
        Self {
            pacing,
            next_at: now,
            job: None,
            repeat: None,
            others: VecDeque::new(),
            announced: 0,
            has_job: false,
            is_others_turn: false,
            is_repeat_turn: false,
        }
    }

    /// Queues a job. `lines` holds the difficulty line, if the protocol has one, and then the job
    /// line.
    pub(crate) fn job(&mut self, difficulty: u64, mut lines: BytesMut) {
        let job = lines.split_off(first_line_len(&lines));
        let (announced, job) =
            if job.is_empty() { (None, lines) } else { (Some(self.pad(lines)), job) };
        self.job = Some(PendingJob {
            difficulty,
            is_announced_first: announced.is_some() && difficulty > self.announced,
            announced,
            job: self.pad(job),
        });
    }

    /// Queues lines other than jobs.
    pub(crate) fn others(&mut self, mut lines: BytesMut) {
        while !lines.is_empty() {
            let line = lines.split_to(first_line_len(&lines));
            // Login responses are not padded.
            self.others.push_back(if self.has_job { self.pad(line) } else { line.freeze() });
        }
    }

    fn pad(&self, mut line: BytesMut) -> Bytes {
        if let Some(size) = self.pacing.read_bytes
            && line.ends_with(b"\n")
        {
            line.truncate(line.len() - 1);
            line.resize((line.len() + 1).next_multiple_of(size) - 1, b' ');
            line.extend_from_slice(b"\n");
        }
        line.freeze()
    }

    /// Returns when the next line is due; `None` if the queue is empty.
    pub(crate) fn due(&self) -> Option<Instant> {
        let is_waiting = self.job.is_some() || self.repeat.is_some() || !self.others.is_empty();
        is_waiting.then_some(self.next_at)
    }

    /// Returns the bytes to write now.
    pub(crate) fn next(&mut self, now: Instant) -> Option<Bytes> {
        if self.due()? > now {
            return None;
        }
        self.next_at = now + self.pacing.gap;
        if self.others.len() > OTHERS_MAX {
            return Some(self.others.drain(..).flatten().collect());
        }
        // Login responses precede the first job.
        if self.is_others_turn || !self.has_job {
            self.next_other().or_else(|| self.next_job_line())
        } else {
            self.next_job_line().or_else(|| self.next_other())
        }
    }

    fn next_job_line(&mut self) -> Option<Bytes> {
        let mut pending = self.job.take()?;
        if std::mem::take(&mut pending.is_announced_first) {
            let announced = pending.announced.clone();
            // Set even if another job replaces this one, so that frequent jobs are still sent.
            self.announced = pending.difficulty;
            self.job = Some(pending);
            return announced;
        }
        self.repeat = pending.announced.map(|announced| (pending.difficulty, announced));
        self.has_job = true;
        self.is_others_turn = true;
        Some(pending.job)
    }

    fn next_other(&mut self) -> Option<Bytes> {
        self.is_others_turn = false;
        let is_repeat = self.repeat.is_some() && (self.is_repeat_turn || self.others.is_empty());
        self.is_repeat_turn = !is_repeat;
        if !is_repeat {
            return self.others.pop_front();
        }
        let (difficulty, line) = self.repeat.take()?;
        self.announced = difficulty;
        Some(line)
    }

    /// Drops the queued job and returns all other queued lines, for a connection that is closing.
    pub(crate) fn rest(&mut self) -> Bytes {
        (self.job, self.repeat) = (None, None);
        self.others.drain(..).flatten().collect()
    }
}

fn first_line_len(lines: &[u8]) -> usize {
    let end = lines.iter().position(|byte| *byte == b'\n');
    end.map_or(lines.len(), |end| end + 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GAP: Duration = Duration::from_millis(100);
    const PACING: LinePacing = LinePacing { gap: GAP, read_bytes: None };

    fn lines(text: &str) -> BytesMut {
        BytesMut::from(text)
    }

    /// Drains the queue, taking each line at its due time.
    fn written(paced: &mut PacedLines) -> Vec<String> {
        let mut written = Vec::new();
        while let Some(due) = paced.due() {
            assert_eq!(paced.next(due - Duration::from_millis(1)), None, "too early");
            let line = paced.next(due).unwrap();
            written.push(String::from_utf8(line.to_vec()).unwrap());
        }
        written
    }

    #[tokio::test(start_paused = true)]
    async fn lines_are_sent_singly_and_a_higher_difficulty_precedes_its_job() {
        let mut paced = PacedLines::new(PACING, Instant::now());
        paced.others(lines("yes\n"));
        paced.job(5, lines("difficulty 5\njob 1\n"));
        let first = ["yes\n", "difficulty 5\n", "job 1\n", "difficulty 5\n"];
        assert_eq!(written(&mut paced), first);
        paced.others(lines("ok\nping\n"));
        paced.job(5, lines("difficulty 5\njob 2\n"));
        let same = ["job 2\n", "ok\n", "difficulty 5\n", "ping\n"];
        assert_eq!(written(&mut paced), same, "the job goes first");
        paced.job(3, lines("difficulty 3\njob 3\n"));
        assert_eq!(written(&mut paced), ["job 3\n", "difficulty 3\n"]);
        paced.job(9, lines("difficulty 9\njob 4\n"));
        let rising = ["difficulty 9\n", "job 4\n", "difficulty 9\n"];
        assert_eq!(written(&mut paced), rising);
        paced.job(9, lines("job with all in it\n"));
        assert_eq!(written(&mut paced), ["job with all in it\n"]);
    }

    #[tokio::test(start_paused = true)]
    async fn lines_are_padded_to_the_miners_read_size() {
        let pacing = LinePacing { read_bytes: Some(16), ..PACING };
        let mut paced = PacedLines::new(pacing, Instant::now());
        paced.others(lines("yes\n"));
        paced.job(5, lines("difficulty 5\njob 1\n"));
        let first = written(&mut paced);
        assert_eq!(first[0], "yes\n");
        paced.others(lines("0123456789abcde\n0123456789abcdef\n"));
        let sizes: Vec<_> = (first[1..].iter().cloned())
            .chain(written(&mut paced))
            .map(|line| (line.len(), line.trim_end().len()))
            .collect();
        assert_eq!(sizes, [(16, 12), (16, 5), (16, 12), (16, 15), (32, 16)]);
    }

    #[tokio::test(start_paused = true)]
    async fn frequent_jobs_do_not_starve_other_lines() {
        let mut now = Instant::now();
        let mut paced = PacedLines::new(PACING, now);
        let mut seen = Vec::new();
        for number in 0..12 {
            paced.job(5, lines("difficulty 5\njob\n"));
            if number == 4 {
                paced.others(lines("answer 1\nanswer 2\n"));
            }
            seen.extend(paced.next(now).unwrap());
            now += GAP;
        }
        let seen = String::from_utf8(seen).unwrap();
        for line in ["answer 1\n", "answer 2\n", "difficulty 5\n", "job\n"] {
            assert!(seen.contains(line), "{seen}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn queue_is_bounded_and_keeps_only_the_newest_job() {
        let now = Instant::now();
        let mut paced = PacedLines::new(PACING, now);
        paced.job(5, lines("difficulty 5\njob 1\n"));
        assert_eq!(&*paced.next(now).unwrap(), b"difficulty 5\n");
        paced.job(7, lines("difficulty 7\njob 2\n"));
        paced.job(6, lines("difficulty 6\njob 3\n"));
        let newest = ["difficulty 6\n", "job 3\n", "difficulty 6\n"];
        assert_eq!(written(&mut paced), newest, "of 5 no share has come");

        for _ in 0..=OTHERS_MAX {
            paced.others(lines("ok\n"));
        }
        assert_eq!(written(&mut paced), ["ok\n".repeat(OTHERS_MAX + 1)]);
        paced.others(lines("a\nb\n"));
        paced.job(1, lines("job\n"));
        assert_eq!(&*paced.rest(), b"a\nb\n");
        assert_eq!(paced.due(), None);
    }
}
