use std::cell::Cell;
use std::time::Duration;

use raftpool_xelis_chain::MinerWork;

use super::*;
use crate::extra_nonce::ExtraNonces;
use crate::jobs::JobBoard;
use crate::testing::{sent_job, template};

const KEY: [u8; 32] = [5; 32];
const TEMPLATE_MS: u64 = 1_000_000;

/// A connection with its own job board.
struct Fixture {
    board: JobBoard,
    nonces: ExtraNonces,
    sent: SentWorks,
    last_number: Cell<u64>,
}

impl Fixture {
    fn new() -> Self {
        Self {
            board: JobBoard::new(0, KEY),
            nonces: ExtraNonces::new([7; 32], 1, 1).unwrap(),
            sent: SentWorks::default(),
            last_number: Cell::new(0),
        }
    }

    fn next_number(&self) -> u64 {
        self.last_number.set(self.last_number.get() + 1);
        self.last_number.get()
    }

    /// Sends a job and returns its work.
    fn send(&mut self, height: u64, timestamp_ms: u64, difficulty: u64) -> MinerWork {
        self.send_template(height, TEMPLATE_MS, timestamp_ms, difficulty)
    }

    fn send_template(
        &mut self,
        height: u64,
        template_ms: u64,
        timestamp_ms: u64,
        difficulty: u64,
    ) -> MinerWork {
        let template = template(height, template_ms, 0);
        let job = self.board.publish(template, timestamp_ms);
        let number = self.next_number();
        self.sent.record(number, &job, sent_job(difficulty), self.board.oldest_number());
        job.work(0, self.nonces.numbered(0, number)).0
    }

    /// Returns the difficulty of `work` after replacing its timestamp.
    fn difficulty_at(&self, mut work: MinerWork, timestamp_ms: u64) -> Result<u64, InvalidWork> {
        work.timestamp_ms = timestamp_ms;
        self.difficulty_of(&work)
    }

    fn difficulty_of(&self, work: &MinerWork) -> Result<u64, InvalidWork> {
        let oldest = self.board.oldest_number();
        let number = self.nonces.number_of(0, &work.extra_nonce).unwrap();
        self.sent.find(&Work(*work), number, oldest).map(|(_, terms)| terms.difficulty)
    }
}

#[tokio::test(start_paused = true)]
async fn work_gets_its_own_jobs_difficulty_despite_shared_work_hash() {
    let mut fixture = Fixture::new();
    let first = fixture.send(10, TEMPLATE_MS, 100);
    let second = fixture.send(10, TEMPLATE_MS + 7, 400);
    assert_eq!(first.work_hash, second.work_hash);
    for (work, difficulty) in [(first, 100), (second, 400)] {
        let mut work = work;
        assert_eq!(fixture.difficulty_of(&work), Ok(difficulty));
        work.extra_nonce[28..].copy_from_slice(&[1, 2, 3, 4]);
        work.nonce = 77;
        assert_eq!(fixture.difficulty_of(&work), Ok(difficulty));
    }
}

#[tokio::test(start_paused = true)]
async fn changes_to_fixed_fields_are_rejected() {
    let mut fixture = Fixture::new();
    let work = fixture.send(10, TEMPLATE_MS, 100);
    let other = fixture.send(11, TEMPLATE_MS, 100);

    let mut changed = work;
    changed.work_hash[0] ^= 1;
    assert_eq!(fixture.difficulty_of(&changed), Err(InvalidWork::JobNotFound));
    let mut changed = work;
    changed.miner_key[31] ^= 1;
    assert_eq!(fixture.difficulty_of(&changed), Err(InvalidWork::WrongKey));
    let mut changed = work;
    changed.extra_nonce = other.extra_nonce;
    let found = fixture.difficulty_of(&changed);
    assert_eq!(found, Err(InvalidWork::ChangedTimestamp), "that of a later job");
}

#[tokio::test(start_paused = true)]
async fn work_with_a_kept_extra_nonce_has_only_one_set_of_terms() {
    let mut fixture = Fixture::new();
    let extra_nonce = fixture.send(10, TEMPLATE_MS, 100).extra_nonce;
    let same_hash = MinerWork { extra_nonce, ..fixture.send(10, TEMPLATE_MS + 1, 200) };
    let next = MinerWork { extra_nonce, ..fixture.send(11, TEMPLATE_MS, 300) };
    fixture.send(11, TEMPLATE_MS + 1, 400);
    assert_eq!(fixture.difficulty_of(&same_hash), Ok(100));
    assert_eq!(fixture.difficulty_of(&next), Ok(300));
    assert_eq!(fixture.difficulty_at(next, TEMPLATE_MS + 1), Ok(400));
    assert_eq!(fixture.difficulty_at(next, TEMPLATE_MS + 2), Err(InvalidWork::ChangedTimestamp));

    // Each share causes a job, so a miner can evict the first one at will.
    let job = fixture.board.newest().unwrap();
    for _ in 0..SENT_MAX - 3 {
        let number = fixture.next_number();
        fixture.sent.record(number, &job, sent_job(400), 0);
    }
    assert_eq!(fixture.difficulty_of(&same_hash), Err(InvalidWork::Expired(10)));
    assert_eq!(fixture.difficulty_of(&next), Ok(300));
}

#[tokio::test(start_paused = true)]
async fn timestamp_is_bounded_by_parents_and_daemon_clock() {
    let mut fixture = Fixture::new();
    let sent_ms = TEMPLATE_MS + 15_000;
    let work = fixture.send(10, sent_ms, 100);
    assert_eq!(fixture.difficulty_at(work, TEMPLATE_MS), Ok(100));
    let early = fixture.difficulty_at(work, TEMPLATE_MS - 1);
    assert_eq!(early, Err(InvalidWork::TimestampTooEarly(1)));
    assert_eq!(fixture.difficulty_at(work, sent_ms + 1_500), Ok(100));
    let late = fixture.difficulty_at(work, sent_ms + 1_501);
    assert_eq!(late, Err(InvalidWork::TimestampTooLate(1_501)));
    assert_eq!(
        fixture.difficulty_at(work, u64::MAX),
        Err(InvalidWork::TimestampTooLate(u64::MAX - sent_ms))
    );

    tokio::time::advance(Duration::from_secs(4)).await;
    assert_eq!(fixture.difficulty_at(work, sent_ms + 5_500), Ok(100));
    let late = fixture.difficulty_at(work, sent_ms + 5_501);
    assert_eq!(late, Err(InvalidWork::TimestampTooLate(1_501)));
}

#[tokio::test(start_paused = true)]
async fn job_timestamp_is_valid_when_parent_is_far_ahead_of_daemon() {
    let mut fixture = Fixture::new();
    fixture.send(10, TEMPLATE_MS, 100);
    let parents = fixture.board.subscribe_parents().borrow().clone().unwrap();
    parents.set_latest(TEMPLATE_MS + 1_900);
    let work = fixture.send(10, TEMPLATE_MS, 100);
    assert_eq!(work.timestamp_ms, TEMPLATE_MS + 1_900);
    assert_eq!(fixture.difficulty_of(&work), Ok(100));
    let later = fixture.difficulty_at(work, work.timestamp_ms + 1);
    assert_eq!(later, Err(InvalidWork::TimestampTooLate(1_901)));
}

#[tokio::test(start_paused = true)]
async fn earliest_timestamp_depends_on_tips_not_transactions() {
    let mut fixture = Fixture::new();
    fixture.send(10, TEMPLATE_MS, 100);
    let later_ms = TEMPLATE_MS + 4_000;
    let work = fixture.send_template(10, later_ms, later_ms, 100);
    assert_eq!(fixture.difficulty_at(work, TEMPLATE_MS), Ok(100));
    let early = fixture.difficulty_at(work, TEMPLATE_MS - 700);
    assert_eq!(early, Err(InvalidWork::TimestampTooEarly(700)), "the tips may be as young");
    let parents = fixture.board.subscribe_parents().borrow().clone().unwrap();
    parents.set_latest(TEMPLATE_MS - 900);
    assert_eq!(fixture.difficulty_at(work, TEMPLATE_MS - 900), Ok(100));
    let early = fixture.difficulty_at(work, TEMPLATE_MS - 901);
    assert_eq!(early, Err(InvalidWork::TimestampTooEarly(1)));

    let next_ms = TEMPLATE_MS + 5_000;
    let next = fixture.send_template(11, next_ms, next_ms, 100);
    let early = fixture.difficulty_at(next, next_ms - 1);
    assert_eq!(early, Err(InvalidWork::TimestampTooEarly(1)), "other tips");
}

#[tokio::test(start_paused = true)]
async fn jobs_are_evicted_by_age_and_count() {
    let mut fixture = Fixture::new();
    let old = fixture.send(10, TEMPLATE_MS, 100);
    for _ in 0..2 * SENT_MAX {
        let job = fixture.board.newest().unwrap();
        let number = fixture.next_number();
        fixture.sent.record(number, &job, sent_job(100), 0);
    }
    assert_eq!(fixture.sent.known.len(), SENT_MAX);
    assert_eq!(fixture.difficulty_of(&old), Err(InvalidWork::Expired(10)));

    fixture.send(35, TEMPLATE_MS, 100);
    assert_eq!(fixture.sent.known.len(), 1, "what the board forgot");
    assert_eq!(fixture.difficulty_of(&old), Err(InvalidWork::Expired(10)));
}

#[tokio::test(start_paused = true)]
async fn parent_ahead_of_daemon_does_not_raise_timestamp_limit() {
    let mut fixture = Fixture::new();
    let early = fixture.send(10, TEMPLATE_MS, 100);
    let parents = fixture.board.subscribe_parents().borrow().clone().unwrap();
    parents.set_latest(TEMPLATE_MS + 1_400);
    let work = fixture.send(10, TEMPLATE_MS, 100);
    assert_eq!(work.timestamp_ms, TEMPLATE_MS + 1_400);
    assert_eq!(fixture.difficulty_of(&work), Ok(100));
    let found = fixture.difficulty_at(work, TEMPLATE_MS + 1_399);
    assert_eq!(found, Err(InvalidWork::TimestampTooEarly(1)));
    let found = fixture.difficulty_at(work, TEMPLATE_MS + 1_501);
    assert_eq!(found, Err(InvalidWork::TimestampTooLate(1_501)), "by the daemon's clock");
    // Work sent before the parents' timestamp was known stays valid.
    assert_eq!(fixture.difficulty_of(&early), Ok(100));
}
