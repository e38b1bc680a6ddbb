//! Tests reward detection and payment verification with data from the real daemon and wallet.

use monero::blockdata::transaction::TransactionPrefix;
use monero::consensus::encode::{deserialize_partial, serialize};
use serde_json::Value;

use crate::wallet::Payee;
use crate::{Address, Network, ViewKey, regtest, verify_payment};

fn recorded() -> (Value, ViewKey) {
    let data: Value = serde_json::from_str(include_str!("../../testdata/payments.json")).unwrap();
    let key = ViewKey::parse(data["view_key"].as_str().unwrap(), &address(&data["pool"]));
    (data, key.unwrap())
}

fn address(text: &Value) -> Address {
    Address::parse(text.as_str().unwrap(), Network::Regtest).unwrap()
}

fn bytes(text: &Value) -> Vec<u8> {
    hex::decode(text.as_str().unwrap()).unwrap()
}

fn payees(built: &Value) -> Vec<Payee> {
    let payee = |pair: &Value| Payee {
        address: address(&pair[0]),
        amount_atomic: pair[1].as_u64().unwrap(),
    };
    let pairs = built["payees"].as_array().unwrap();
    pairs.iter().map(payee).collect()
}

#[test]
fn reward_that_is_split_with_another_wallet_is_not_ours() {
    let (data, key) = recorded();
    let prefix = |name| deserialize_partial::<TransactionPrefix>(&bytes(&data[name])).unwrap().0;
    let mut reward = prefix("own_coinbase");
    assert_eq!(key.receives_reward(&serialize(&reward)), Some(true));
    reward.outputs.extend(prefix("other_coinbase").outputs);
    assert_eq!(key.receives_reward(&serialize(&reward)), Some(false));
    reward.outputs.clear();
    assert_eq!(key.receives_reward(&serialize(&reward)), Some(false));
}

#[test]
fn the_view_key_finds_only_its_own_rewards_and_addresses() {
    let (data, key) = recorded();
    let receives = |name: &str| key.receives_reward(&bytes(&data[name]));
    assert_eq!(receives("own_coinbase"), Some(true));
    assert_eq!(receives("other_coinbase"), Some(false));
    assert_eq!(key.receives_reward(&[2]), None);
    for name in ["pool", "pool_subaddress", "pool_integrated"] {
        assert!(key.owns(&address(&data[name])), "{name}");
    }
    for payee in data["built"].as_array().unwrap().iter().flat_map(payees) {
        assert!(!key.owns(&payee.address));
    }
    let text = data["view_key"].as_str().unwrap();
    assert!(ViewKey::parse(text, &regtest::address(1)).is_err());
}

#[test]
fn a_payment_is_accepted_only_for_its_payees_and_amounts() {
    let (data, key) = recorded();
    for built in data["built"].as_array().unwrap() {
        let (blob, secret) = (bytes(&built["blob"]), bytes(&built["key"]));
        let verify = |payees: &[Payee]| verify_payment(&blob, &secret, payees, &key);
        let expected_payees = payees(built);
        let payment = verify(&expected_payees).unwrap();
        assert_eq!(payment.id.0.to_vec(), bytes(&built["id"]));
        assert_eq!(payment.key_images[0].0.to_vec(), bytes(&built["input"]));
        assert_eq!(Some(payment.fee_atomic), built["fee"].as_u64());
        assert_eq!(crate::payment::fee_atomic(&blob), built["fee"].as_u64());

        assert_eq!(verify(&expected_payees[1..]), Err("it pays someone else as well"));
        let mut wrong = [
            expected_payees.clone(),
            expected_payees.clone(),
            expected_payees.clone(),
            expected_payees.clone(),
        ];
        wrong[0][0].amount_atomic += 1;
        wrong[1][0].address = regtest::address(1);
        wrong[2][0].address = address(&data["same_keys_other_id"]);
        wrong[3].push(expected_payees[0].clone());
        for payees in wrong {
            assert_eq!(verify(&payees), Err("it has different payees or amounts"));
        }
        assert!(verify_payment(&blob[..200], &secret, &expected_payees, &key).is_err());
    }
}
