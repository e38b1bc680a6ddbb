//! Every command that the site's start page generates must log in as the miner chose.

use axum::extract::Query;
use raftpool_ledger::view::scheme_name;
use raftpool_stratum::login::parse;
use serde_json::{Value, json};

use crate::getwork::login_of_request;

/// What each miner sends for its command; a test of the site keeps the file up to date.
const LOGINS: &str = include_str!("../../../../dashboard/src/coins/xelis/logins.json");

#[test]
fn every_generated_command_selects_the_chosen_address_worker_and_scheme() {
    let rows: Vec<Value> = serde_json::from_str(LOGINS).unwrap();
    assert!(rows.iter().any(|row| row["expected"]["scheme"] == "solo"));
    assert!(rows.iter().any(|row| row["expected"]["referral"].is_string()));
    for row in rows {
        let (user, worker) = (row["user"].as_str().unwrap(), row["worker"].as_str());
        let login = match row["protocol"] == "getwork" {
            true => {
                let uri: axum::http::Uri = format!("/{}", worker.unwrap()).parse().unwrap();
                let Query(query) = Query::<Vec<(String, String)>>::try_from_uri(&uri).unwrap();
                let (worker, password) = login_of_request(&uri.path()[1..], &query);
                parse(user, Some(worker), Some(&password))
            }
            false => parse(user, worker, row["password"].as_str()),
        };
        let login = login.unwrap();
        let scheme = login.scheme.map(scheme_name);
        let read = json!({
            "address": login.address,
            "worker": login.worker,
            "scheme": scheme,
            "referral": login.referral_code,
        });
        assert_eq!(read, row["expected"], "{row}");
    }
}
