//! The tally of shares from which a node assesses its health (guarantee P17).

use raftpool_ledger::command::RejectReason;
use raftpool_xelis_testkit::*;

#[tokio::test]
async fn tally_reports_each_share_once_under_its_address() {
    let pool = Pool::start().await;
    for (address, difficulty) in [(MINER, 4), (MINER, 2), (OTHER_MINER, 3)] {
        let user = format!("{address}.rig{difficulty}");
        let mut client = pool.miner(&user, &format!("d={difficulty}")).await;
        let job = client.job.clone().unwrap();
        let nonce = client.find_nonce(&job, difficulty, true, 0);
        assert!(is_accepted(&client.submit(&job.id, nonce).await));
        assert!(!is_accepted(&client.submit(&job.id, nonce).await));
    }

    let tally = pool.server.take_tally();
    assert_eq!((tally.accepted, tally.work, tally.work_squares), (3, 9.0, 29.0));
    assert_eq!(Vec::from_iter(tally.rejected), [(RejectReason::Duplicate, 3)]);
    for (address, expected) in [(MINER, (2, 6.0)), (OTHER_MINER, (1, 3.0))] {
        let miner = &tally.miners[address];
        assert_eq!((miner.accepted, miner.work), expected, "{address}");
    }

    let next = pool.server.take_tally();
    assert_eq!((next.accepted, next.rejected.len(), next.miners.len()), (0, 0, 0));
}
