//! Runs the miner emulators against one server, in plaintext and over TLS on the same port.

use raftpool_xelis_pow::Algorithm;
use raftpool_xelis_testkit::emulators::{
    Emulator, GetworkEmulator, GetworkKind, Kind, ShareResponse, XatumEmulator,
};
use raftpool_xelis_testkit::tls::*;
use raftpool_xelis_testkit::*;
use tokio::net::TcpStream;

const BOTH: [Transport; 2] = [Transport::Plain, Transport::Tls];

#[tokio::test]
async fn known_miners_mine_and_parse_rejections() {
    for algorithm in [Algorithm::V3, Algorithm::V2] {
        // No server task runs in between, so this is the first template that the server sees.
        let pool = Pool::one_port().await;
        let mut first = template(100);
        first.algorithm = algorithm;
        pool.new_template(first);
        for kind in Kind::supporting(algorithm) {
            assert_mines_and_parses_rejection(&pool, kind).await;
        }
    }
}

async fn assert_mines_and_parses_rejection(pool: &Pool, kind: Kind) {
    for protection in BOTH {
        let wire: Box<dyn Wire> = Box::new(pool.wire(protection).await);
        let name = format!("{kind:?}-{protection:?}");
        println!("{name}");
        let mut miner = Emulator::login(kind, wire, MINER, &name).await.unwrap();
        for _ in 0..3 {
            assert_eq!(miner.share(true).await, Ok(ShareResponse::Accepted), "{name}");
        }
        match miner.share_for_unknown_job().await.unwrap() {
            ShareResponse::Rejected(message) => {
                assert!(message.contains("job not found"), "{message}")
            }
            ShareResponse::Accepted => panic!("{name}: a share for no job was accepted"),
        }
        let session = pool.server.sessions().pop().unwrap();
        assert_eq!((&*session.worker, session.accepted), (&*name, 3));
        assert_eq!(miner.difficulty, session.difficulty);
        assert_eq!(pool.ledger_worker(MINER, &name).unwrap().shares, 3);
    }
}

#[tokio::test]
async fn miner_gets_requested_difficulty_and_algorithm_spelling() {
    let pool = Pool::one_port().await;
    for protection in BOTH {
        let wire: Box<dyn Wire> = Box::new(pool.wire(protection).await);
        let mut miner = Emulator::login(Kind::SrbMiner, wire, MINER, "rig7").await.unwrap();
        assert_eq!(miner.difficulty, 5);
        pool.new_template(template(101));
        miner.next_job().await.unwrap();
        pool.new_template(template(100));
    }
}

#[tokio::test]
async fn unsupported_algorithm_is_reported_to_miner() {
    let pool = Pool::start().await;
    let mut client = pool.connect().await;
    client
        .send(r#"{"id":1,"method":"mining.subscribe","params":["tnn-miner/0.5",["xel/1"]]}"#)
        .await;
    let (code, message) = rejection(&client.response(1).await);
    assert!(code == 20 && message.contains("this pool mines xel/v3"), "{message}");
    let print = client.line().await;
    assert_eq!((&print["method"], &print["params"][1]), (&"mining.print".into(), &message.into()));
}

#[tokio::test]
async fn known_getwork_and_xatum_miners_mine() {
    let pool = Pool::one_port().await;
    let http = pool.serve_http().await;
    // These emulators do not hash, so the difficulty must be fixed at 1.
    let user = format!("{MINER}+1");
    for kind in GetworkKind::ALL {
        let wire = TcpStream::connect(http).await.unwrap();
        let name = format!("{kind:?}");
        let miner = GetworkEmulator::login(kind, Box::new(wire), &user, &name);
        let mut miner = miner.await.unwrap();
        assert_eq!(miner.difficulty, 1, "{name}");
        for _ in 0..3 {
            assert_eq!(miner.share().await, Ok(ShareResponse::Accepted), "{name}");
        }
        let worker = pool.ledger_worker(MINER, &name);
        assert_eq!(worker.unwrap().shares, 3, "{name}");
    }
    for protection in BOTH {
        let name = format!("xatum-{protection:?}");
        let wire: Box<dyn Wire> = Box::new(pool.wire(protection).await);
        let mut miner = XatumEmulator::login(wire, &user, &name).await.unwrap();
        for _ in 0..3 {
            assert_eq!(miner.share().await, Ok(ShareResponse::Accepted), "{name}");
        }
        assert_eq!(pool.ledger_worker(MINER, &name).unwrap().shares, 3);
    }
}
