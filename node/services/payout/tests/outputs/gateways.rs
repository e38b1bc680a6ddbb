//! Miners whose provider is disabled on the leader are paid on chain.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddressProof, OpenOwnerSession, Provider, Settings};
use raftpool_ledger::testing::{
    as_user, change_settings, confirm_destination, register_user, sample_destination,
    sample_gateway, sample_price, sign_destination,
};

use super::chain::STABILITY;
use super::fixture::PayoutFixture;

fn set_destination(fixture: &PayoutFixture, miner: &str, provider: Provider, id: u8) {
    let hash = vec![id; 32];
    fixture.apply(Body::OpenOwnerSession(OpenOwnerSession {
        miner: miner.into(),
        session_hash: hash.clone(),
        challenge: vec![0xf0 + id; 16],
        expires_at_ms: fixture.view(|view| view.time_ms()) + 60_000,
    }));
    let proof = AddressProof { miner: miner.into(), owner_session_hash: hash };
    fixture.apply(as_user("session", Change::OwnAddress(proof)));
    fixture.apply(sample_destination("session", miner, provider, id.into()));
    fixture.apply(sign_destination(miner, id.into()));
    fixture.apply(confirm_destination(miner, id.into()));
}

#[tokio::test(start_paused = true)]
async fn only_miners_of_disabled_gateway_are_paid_on_chain() {
    for (disabled, expected) in
        [(vec![], [false, false, true]), (vec![Provider::Paypal], [true, false, true])]
    {
        let mut fixture = PayoutFixture::with_miners(3);
        fixture.apply(change_settings(Settings {
            gateway: Some(sample_gateway().into()),
            ..fixture.view(|view| view.settings()).unwrap()
        }));
        let now_ms = fixture.view(|view| view.time_ms());
        fixture.apply(sample_price("USD", 1_000_000_000, now_ms));
        fixture.apply(register_user(1, "farm", "session"));
        set_destination(&fixture, "miner1", Provider::Paypal, 1);
        set_destination(&fixture, "miner2", Provider::Stripe, 2);
        fixture.config.disabled_gateways = disabled;
        let mut leader = fixture.driver();
        fixture.run(&mut leader, 5 * STABILITY).await;

        let is_paid = |miner: &str| fixture.view(|view| view.miner(miner)).unwrap().paid_atomic > 0;
        assert_eq!(["miner1", "miner2", "miner3"].map(is_paid), expected);
        assert!(fixture.view(|view| view.verify()).is_empty());
    }
}
