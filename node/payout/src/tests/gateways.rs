//! Miners whose provider is disabled on the leader are paid on chain.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddressProof, OpenOwnerSession, Provider, Settings};
use raftpool_ledger::testing::{
    as_user, change_settings, confirm_destination, register_user, sample_destination,
    sample_gateway, sample_price, sign_destination,
};

use super::chain::STABILITY;
use super::world::World;

fn choose(world: &World, miner: &str, provider: Provider, id: u8) {
    let hash = vec![id; 32];
    world.done(Body::OpenOwnerSession(OpenOwnerSession {
        miner: miner.into(),
        session_hash: hash.clone(),
        challenge: vec![0xf0 + id; 16],
        expires_at_ms: world.view(|view| view.time_ms()) + 60_000,
    }));
    let proof = AddressProof { miner: miner.into(), owner_session_hash: hash };
    world.done(as_user("session", Change::OwnAddress(proof)));
    world.done(sample_destination("session", miner, provider, id.into()));
    world.done(sign_destination(miner, id.into()));
    world.done(confirm_destination(miner, id.into()));
}

#[tokio::test(start_paused = true)]
async fn only_the_miners_of_a_disabled_gateway_are_paid_on_chain() {
    for (disabled, wanted) in
        [(vec![], [false, false, true]), (vec![Provider::Paypal], [true, false, true])]
    {
        let mut world = World::owing(3);
        world.done(change_settings(Settings {
            gateway: Some(sample_gateway().into()),
            ..world.view(|view| view.settings()).unwrap()
        }));
        let now_ms = world.view(|view| view.time_ms());
        world.done(sample_price("USD", 1_000_000_000, now_ms));
        world.done(register_user(1, "farm", "session"));
        choose(&world, "miner1", Provider::Paypal, 1);
        choose(&world, "miner2", Provider::Stripe, 2);
        world.disabled_gateways = disabled;
        let mut leader = world.leader(None);
        world.run(&mut leader, 5 * STABILITY).await;

        let is_paid = |miner: &str| world.view(|view| view.miner(miner)).unwrap().paid_atomic > 0;
        assert_eq!(["miner1", "miner2", "miner3"].map(is_paid), wanted);
        assert!(world.view(|view| view.verify()).is_empty());
    }
}
