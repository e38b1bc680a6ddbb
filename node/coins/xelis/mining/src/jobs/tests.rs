use tokio_util::sync::CancellationToken;

use super::*;
use crate::templates::{JobIntervals, follow};
use crate::testing;

const PACE: JobIntervals =
    JobIntervals { refresh: Duration::from_secs(15), same_tips: Duration::from_secs(1) };

fn template(height: u64, transactions: u8) -> Arc<Template> {
    testing::template(height, 1_000_000 + height, transactions)
}

async fn next_of<T: Clone>(cell: &mut watch::Receiver<Option<T>>) -> T {
    cell.changed().await.unwrap();
    cell.borrow_and_update().clone().unwrap()
}

#[test]
fn jobs_are_kept_until_too_old_for_a_block() {
    let board = JobBoard::new(7, [1; 32]);
    assert!(board.newest().is_none() && board.find(0).is_none());
    for height in 100..=124 {
        board.publish(template(height, 0), 5);
    }
    let first = board.oldest_number();
    assert_eq!(first >> 32, 7);
    let job = board.find(first).unwrap();
    assert_eq!((job.template.height, board.heights_late(&job)), (100, 24));
    assert!(board.find(first - 1).is_none() && board.find(first + 25).is_none());
    board.publish(template(125, 0), 5);
    assert!(board.find(first).is_none());
    assert_eq!(board.find(first + 1).unwrap().template.height, 101);
    for _ in 0..2 * JOBS_MAX {
        board.publish(template(126, 0), 5);
    }
    assert_eq!(board.known.read().jobs.len(), JOBS_MAX);
}

#[test]
fn lower_height_after_reorg_does_not_make_jobs_late() {
    let board = JobBoard::new(7, [1; 32]);
    board.publish(template(100, 0), 5);
    board.publish(template(99, 0), 5);
    let job = board.find(board.oldest_number()).unwrap();
    assert_eq!(board.heights_late(&job), 0);
}

#[tokio::test(start_paused = true)]
async fn new_tips_publish_immediately_and_new_transactions_wait() {
    let board = Arc::new(JobBoard::new(7, [1; 32]));
    let (sender, receiver) = watch::channel(None);
    let stop = CancellationToken::new();
    let task = tokio::spawn(follow(board.clone(), receiver, PACE, stop.clone()));
    let mut jobs = board.subscribe();
    let started = Instant::now();
    let mut next = async || {
        let job = next_of(&mut jobs).await;
        (
            job.template.height,
            job.template.header.transactions.len(),
            started.elapsed().as_millis(),
            job.timestamp_ms,
        )
    };

    sender.send_replace(Some(template(100, 0)));
    assert_eq!(next().await, (100, 0, 0, 1_000_100));
    sender.send_replace(Some(template(100, 1)));
    tokio::time::sleep(Duration::from_millis(100)).await;
    sender.send_replace(Some(template(100, 2)));
    let (height, transactions, elapsed_ms, _) = next().await;
    assert_eq!((height, transactions), (100, 2));
    assert!((1_000..1_010).contains(&elapsed_ms), "{elapsed_ms}");
    sender.send_replace(Some(template(101, 0)));
    assert_eq!((next().await.0, board.newest().unwrap().template.height), (101, 101));

    // A repeated template creates no job. Refreshes do, and they continue after the feed closes.
    sender.send_replace(Some(template(101, 0)));
    drop(sender);
    for refresh in 1..=3 {
        let (height, _, elapsed_ms, timestamp_ms) = next().await;
        assert_eq!(height, 101);
        assert!(elapsed_ms >= 1_000 + refresh * 15_000 && timestamp_ms >= 1_000_101 + 15_000);
    }
    stop.cancel();
    task.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn job_is_never_earlier_than_latest_parent() {
    let board = Arc::new(JobBoard::new(7, [1; 32]));
    let mut parents_rx = board.subscribe_parents();
    let (sender, receiver) = watch::channel(Some(template(100, 0)));
    let stop = CancellationToken::new();
    let task = tokio::spawn(follow(board.clone(), receiver, PACE, stop.clone()));
    let mut jobs = board.subscribe();

    // The latest parent's timestamp is 1.9 s ahead. The job waits for the daemon's response.
    let parents = next_of(&mut parents_rx).await;
    // A busy daemon on another continent takes this long.
    tokio::time::sleep(Duration::from_millis(800)).await;
    assert!(board.newest().is_none());
    parents.set_latest(1_000_100 + 1_900);
    let first = next_of(&mut jobs).await;
    assert_eq!(first.timestamp_ms, 1_000_100 + 1_900);
    // A second later the transactions change, with the same parents and the clock still behind.
    sender.send_replace(Some(template(100, 1)));
    let second = next_of(&mut jobs).await;
    assert_eq!(second.timestamp_ms, 1_000_100 + 1_900);

    // The response is late, so the job is published and then reissued when it arrives.
    sender.send_replace(Some(template(101, 0)));
    let early = next_of(&mut jobs).await;
    assert_eq!(early.timestamp_ms, 1_000_101);
    let responded_at = Instant::now();
    let parents = parents_rx.borrow_and_update().clone().unwrap();
    parents.set_latest(1_000_101 + 1_500);
    let corrected = next_of(&mut jobs).await;
    assert_eq!(
        (corrected.timestamp_ms, responded_at.elapsed()),
        (1_000_101 + 1_500, Duration::ZERO)
    );
    assert_eq!(corrected.template.height, 101);

    // Once the clock has passed the parent's timestamp, jobs use the clock again.
    let refreshed = next_of(&mut jobs).await;
    assert!(refreshed.timestamp_ms > 1_000_101 + 14_000);
    stop.cancel();
    task.await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn feed_is_stalled_only_while_no_template_arrives() {
    let board = Arc::new(JobBoard::new(7, [1; 32]));
    let (sender, receiver) = watch::channel(Some(template(100, 0)));
    let stop = CancellationToken::new();
    let task = tokio::spawn(follow(board.clone(), receiver, PACE, stop.clone()));
    let mut jobs = board.subscribe();
    jobs.changed().await.unwrap();
    // The chain does not advance, but a daemon keeps supplying the same template.
    for _ in 0..3 {
        tokio::time::sleep(TEMPLATE_TIMEOUT - Duration::from_secs(1)).await;
        assert!(!board.is_feed_stalled());
        sender.send_replace(Some(template(100, 0)));
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    tokio::time::sleep(TEMPLATE_TIMEOUT + Duration::from_secs(1)).await;
    assert!(board.is_feed_stalled(), "jobs are refreshed, but nobody knows the chain");
    sender.send_replace(Some(template(200, 0)));
    jobs.mark_unchanged();
    jobs.changed().await.unwrap();
    assert!(!board.is_feed_stalled());
    stop.cancel();
    task.await.unwrap();
}
