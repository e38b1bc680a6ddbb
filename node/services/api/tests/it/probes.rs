//! The probe listener: readiness per purpose, and availability while the API is overloaded.

use std::sync::Arc;

use anyhow::ensure;
use raftpool_api::{HealthCoinDeps, HealthDeps, HealthServer};
use raftpool_coin_traits::Condition;
use raftpool_ledger::cluster::Leadership;
use raftpool_ledger::coin::CoinId;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::support::TestPool;

/// A probe listener that runs alongside a pool's API.
struct Probes {
    pool: TestPool,
    server: HealthServer,
}

impl Probes {
    async fn start(pool: TestPool) -> anyhow::Result<Self> {
        pool.set_up()?;
        let deps = HealthDeps {
            default_coin: Default::default(),
            cluster: pool.cluster.clone(),
            coins: vec![HealthCoinDeps {
                id: CoinId::DEFAULT,
                live: pool.info.clone(),
                registry: pool.registry.clone(),
            }],
        };
        let server = HealthServer::start("127.0.0.1:0".parse()?, deps).await?;
        Ok(Self { pool, server })
    }

    async fn get(&self, path: &str) -> anyhow::Result<(u16, String)> {
        let url = format!("http://{}{path}", self.server.local_addr());
        let response = reqwest::get(url).await?;
        Ok((response.status().as_u16(), response.text().await?))
    }

    /// Returns the readiness status codes for `stratum`, `api` and `leader`.
    async fn ready(&self) -> anyhow::Result<[u16; 3]> {
        let mut statuses = [0; 3];
        for (status, purpose) in statuses.iter_mut().zip(["stratum", "api", "leader"]) {
            *status = self.get(&format!("/readyz?for={purpose}")).await?.0;
        }
        Ok(statuses)
    }
}

fn set(condition: &std::sync::Mutex<Condition>, name: &'static str, is_met: bool) {
    *condition.lock().expect("lock") = Condition::new(name, is_met, "as the test says");
}

#[tokio::test]
async fn readiness_conditions_depend_on_purpose() -> anyhow::Result<()> {
    let probes = Probes::start(TestPool::empty().await?).await?;
    let (info, cluster) = (&probes.pool.info, &probes.pool.cluster);
    assert_eq!(probes.ready().await?, [200, 200, 200]);
    set(&info.template_fresh, "template_fresh", false);
    assert_eq!(probes.ready().await?, [503, 200, 200], "an old template");
    set(&info.template_fresh, "template_fresh", true);
    set(&info.caught_up, "caught_up", false);
    assert_eq!(probes.ready().await?, [503, 503, 200], "a lagging ledger");
    set(&info.caught_up, "caught_up", true);
    set(&info.quorum_confirmed, "quorum_confirmed", false);
    assert_eq!(probes.ready().await?, [503, 200, 503], "cut off");
    set(&info.quorum_confirmed, "quorum_confirmed", true);
    let leader = |leader_id| Leadership { node_id: 1, term: 2, leader_id };
    cluster.set_leadership(leader(Some(2)));
    assert_eq!(probes.ready().await?, [200, 200, 503], "another one leads");
    cluster.set_leadership(leader(None));
    assert_eq!(probes.ready().await?, [200, 200, 503], "an election");
    Ok(())
}

#[tokio::test]
async fn unknown_purpose_is_rejected_with_valid_choices() -> anyhow::Result<()> {
    let probes = Probes::start(TestPool::empty().await?).await?;
    let (status, body) = probes.get("/readyz?for=payouts").await?;
    assert_eq!(status, 400, "{body}");
    assert!(body.contains("stratum, api, leader"), "{body}");
    let (status, _) = probes.get("/readyz?until=now").await?;
    assert_eq!(status, 400);
    let (status, body) = probes.get("/api/v1/pool").await?;
    assert_eq!(status, 404, "the API is elsewhere: {body}");
    Ok(())
}

#[tokio::test]
async fn verbose_response_has_one_line_per_condition() -> anyhow::Result<()> {
    let probes = Probes::start(TestPool::empty().await?).await?;
    assert_eq!(
        probes.get("/livez?verbose").await?,
        (200, "[+]main_loop ok\nlivez check passed\n".to_owned())
    );
    set(&probes.pool.info.template_fresh, "template_fresh", false);
    let (status, text) = probes.get("/readyz?for=stratum&verbose").await?;
    assert_eq!(status, 503);
    let expected = "[+]leader_known ok\n\
                    [+]quorum_confirmed ok\n\
                    [-]template_fresh failed: as the test says\n\
                    [+]storage ok\n\
                    [+]serving ok\n\
                    [+]caught_up ok\n\
                    readyz check failed\n";
    assert_eq!(text, expected);
    Ok(())
}

#[tokio::test]
async fn probes_succeed_while_api_is_at_connection_and_rate_limits() -> anyhow::Result<()> {
    let pool = TestPool::with(|config| {
        config.connections_max = 1;
        config.requests_per_minute_per_ip_max = 2;
    });
    let probes = Probes::start(pool.await?).await?;
    // Occupy the only connection slot with an event stream.
    let mut hog = TcpStream::connect(probes.pool.server.local_addr()).await?;
    hog.write_all(b"GET /api/v1/events HTTP/1.1\r\nhost: pool\r\n\r\n").await?;
    ensure!(hog.read(&mut [0; 64]).await? > 0);
    ensure!(probes.pool.get("/livez").await.is_err(), "the API should be full");
    let probes = Arc::new(probes);
    let requests = (0..60).map(|_| async { probes.get("/readyz?for=stratum").await });
    for response in futures_util::future::join_all(requests).await {
        assert_eq!(response?.0, 200);
    }
    let (status, metrics) = probes.get("/metrics").await?;
    assert_eq!(status, 200);
    assert!(metrics.contains("raftpool_http_requests_total"), "{metrics}");
    Ok(())
}
