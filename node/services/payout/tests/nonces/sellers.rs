//! Payouts to a miner who has chosen a payment gateway.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddressProof, OpenOwnerSession, Provider, Settings};
use raftpool_ledger::testing::{
    as_user, change_settings, confirm_destination, register_user, sample_destination,
    sample_gateway, sample_price, sign_destination,
};
use raftpool_ledger::{Clock, Outcome};
use raftpool_payout::LeftOutReason;

use super::fixtures::{miner, settings};
use super::harness::PayoutFixture;
use super::rules::AMOUNT;
use super::simulation::run_simulation;

/// Creates a fixture with a USD gateway in which miner 1 has a balance and an active PayPal
/// destination.
pub(super) fn with_seller() -> PayoutFixture {
    let fixture = PayoutFixture::new();
    let seller = miner(1);
    fixture.credit(&seller, AMOUNT);
    let session = OpenOwnerSession {
        miner: seller.clone(),
        session_hash: vec![1; 32],
        challenge: vec![1; 16],
        expires_at_ms: fixture.clock.now_ms() + 60_000,
    };
    let proof = AddressProof { miner: seller.clone(), owner_session_hash: vec![1; 32] };
    for body in [
        change_settings(Settings { gateway: Some(sample_gateway().into()), ..settings() }),
        register_user(1, "farm", "session"),
        Body::OpenOwnerSession(session),
        as_user("session", Change::OwnAddress(proof)),
        sample_destination("session", &seller, Provider::Paypal, 1),
        sign_destination(&seller, 1),
        confirm_destination(&seller, 1),
    ] {
        let outcome = fixture.propose(body);
        assert!(!matches!(outcome, Outcome::Rejected(_)), "{outcome:?}");
    }
    fixture
}

#[tokio::test]
async fn seller_is_paid_on_chain_only_without_a_usable_price() {
    let fixture = with_seller();
    let mut driver = fixture.driver();
    fixture.propose(sample_price("USD", 1_000_000_000, fixture.clock.now_ms()));
    let simulation = run_simulation(&driver).await;
    let reason = LeftOutReason::Gateway("the balance is below the minimum".into());
    assert_eq!((simulation.payees.len(), &simulation.left_out[0].reason), (0, &reason));

    fixture.propose(sample_price("EUR", 1_000_000_000, fixture.clock.now_ms()));
    assert_eq!(run_simulation(&driver).await.payees[0].address, miner(1));
    fixture.finish(&mut driver).await;
    assert!(fixture.executed_to(&miner(1)) > 0);
    fixture.check_ledger();
}
