//! The drivers of both providers reserve sales in one ledger at the same time.

use std::sync::Arc;

use raftpool_base::time::HOUR_MS;
use raftpool_gateway::{Driver, DriverDeps};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Command, Provider, ReserveSale};
use raftpool_ledger::testing::MemoryCluster;
use raftpool_testkit::ClusterHooks;

use crate::fixture::GatewayFixture;
use crate::sellers::{COIN, address, established};

/// Takes the ID of the first sale for another seller, just before the driver's proposal is applied.
struct Rival {
    ledger: Arc<MemoryCluster>,
    miner: String,
}

impl ClusterHooks for Rival {
    fn ledger(&self) -> &MemoryCluster {
        &self.ledger
    }

    async fn before_propose(&self, command: &Command) {
        if let Some(Body::ReserveSale(sale @ ReserveSale { sale_id: 1, .. })) = &command.body {
            let sale = ReserveSale { miner: self.miner.clone(), ..sale.clone() };
            let body = Some(Body::ReserveSale(sale));
            self.ledger.propose_now(Command { body, ..command.clone() }).unwrap();
        }
    }
}

#[tokio::test]
async fn seller_is_paid_in_its_round_although_another_sale_takes_the_id() {
    let mut pool = GatewayFixture::with_sellers(Provider::Stripe, established()).await;
    pool.credit(2, 30 * COIN);
    pool.clock.advance(HOUR_MS);
    pool.credit(3, 30 * COIN);
    let rival = Arc::new(Rival { ledger: pool.cluster.clone(), miner: address(3) });
    pool.driver = Driver::new(DriverDeps { cluster: rival.handle(), ..pool.deps.clone() });
    pool.step_after(HOUR_MS).await;
    let miners = Vec::from_iter(pool.sales().into_iter().map(|sale| sale.miner));
    assert_eq!(miners, [address(3), address(2)]);
    assert_eq!(pool.received(2), [2_940]);
}
