//! What support staff need for a ticket: the one search, a miner's bans and workers, and edits. Also
//! what a Viewer or a visitor must not see.

use anyhow::{Context, Result};
use raftpool_api::control::{Lookup, LookupSubject};
use raftpool_api::node::types::{NodeBan, NodeRejection};
use raftpool_base::time::DAY_MS;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BanWorker, BatchId, CreditShares, Scheme};
use raftpool_ledger::testing::{ban_worker, prefer_scheme, sample_share};
use reqwest::Method;
use serde_json::{Value, json};

use super::fixture::{PanelFixture, ROLES, column, send_request};
use crate::gateways::{CAROL, offer_gateways, seller};
use crate::notifications::add_confirmed;
use crate::socket::{by_otto, finalized};
use crate::support::{ALICE, BOB, NOW_MS, TestPool};

/// An address in which letter case matters, as it does in Monero's.
const MIXED: &str = "49c1XroF9SQbzr3jVJtD2nmuHLUFzYk5mVbP7gTeKcw";
const IP: &str = "203.0.113.7";

/// Node 2 rejects a worker of Alice's, and node 3 has blocked her IP address.
fn reject_alice(fixture: &PanelFixture) -> Result<()> {
    let ip = IP.parse()?;
    let rejection = NodeRejection {
        node_id: 2,
        ip,
        miner: Some(ALICE.into()),
        invalid_address: None,
        worker: Some("Newborn".into()),
        count: 4,
        last_at_ms: NOW_MS,
        last_message: "banned".into(),
    };
    *fixture.socket.control.lookup.lock().expect("no panic") = Lookup {
        sources: [(ALICE.to_owned(), ip)].into(),
        rejections: vec![rejection],
        bans: vec![(3, NodeBan::of_ip(ip, "flood".into(), NOW_MS + 1))],
        unavailable_node_ids: vec![4],
    };
    Ok(())
}

#[tokio::test]
async fn one_search_finds_a_miner_from_anything_in_a_ticket() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.credit(MIXED, "Cellar-7", 1)?;
    fixture.pool.credit(BOB, "e.farm", 1)?;
    reject_alice(&fixture)?;
    let transaction = "A1".repeat(32);
    for (text, expected) in [
        ("49c1XroF9S", &[MIXED][..]),
        ("49C1xROf…TEkCW", &[MIXED]),
        (" 49c1XroF...gTeKcw ", &[MIXED]),
        (&format!("https://pool.example/coins/monero/miner/{MIXED}?tab=payouts"), &[MIXED]),
        ("pool.example/miner/xet%3Abob/a-worker-with-a-long-name", &[BOB]),
        ("solo:XET:ALICE.garage", &[ALICE]),
        ("xet:stranger", &["xet:stranger"]),
        (&transaction, &[ALICE, BOB]),
        (&format!("https://explorer.example/tx/{transaction}"), &[ALICE, BOB]),
        ("a1a1a1a1…A1A1A1", &[ALICE, BOB]),
        ("(a1a1a1a...1a1a1).", &[ALICE, BOB]),
        ("a1a1a1a1…a1a1a2", &[]),
        ("a1a1a1a1a1a1a1a1", &[ALICE, BOB]),
        ("a1a1a1a", &[ALICE, BOB]),
        ("a1a1a1b", &[]),
        (&format!("0x{transaction}"), &[ALICE, BOB]),
        (&format!("TXID: {transaction}"), &[ALICE, BOB]),
        ("tx hash=\"0xA1A1A1A1\"", &[ALICE, BOB]),
        ("\"xet:bob\"", &[BOB]),
        ("“xet:bob”,", &[BOB]),
        ("49c1XroF…gTeKcw,", &[MIXED]),
        ("e.farm", &[BOB]),
        ("cELLAR", &[MIXED]),
        ("newborn", &[ALICE]),
        ("203.0.113.7:4711", &[ALICE]),
        ("nobody", &[]),
        ("", &[]),
    ] {
        let found = fixture.search("viewer", "/search", text).await?;
        assert_eq!(column(&found["items"], "address"), expected, "{text}");
    }
    let paid = fixture.search("viewer", "/search", &transaction).await?;
    assert_eq!(paid["items"][1]["matched"], "Payout 1 of 0.00299 XEL, confirmed");
    let named = fixture.search("viewer", "/search", "ANN").await?;
    assert_eq!(column(&named["accounts"], "name"), ["ann"]);
    let released = fixture.search("viewer", "/miners", "49c1XroF…gTeKcw").await?;
    assert_eq!(column(&released["items"], "address"), [MIXED]);
    Ok(())
}

#[tokio::test]
async fn start_of_a_transaction_id_does_not_hide_a_worker_with_that_name() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.credit(MIXED, "a1a1a1", 1)?;
    let found = fixture.search("viewer", "/search", "a1a1a1").await?;
    assert_eq!(column(&found["items"], "address"), [ALICE, BOB, MIXED]);
    Ok(())
}

#[tokio::test]
async fn search_says_that_an_address_is_mistyped() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let (payload, monero) = ("qz".repeat(29), MIXED.repeat(3));
    for (text, is_invalid) in [
        (format!("xey:{payload}"), true),
        (format!("solo:xey:{payload}.garage"), true),
        (monero[..94].to_owned(), true),
        (format!("xet:{payload}"), false),
        (monero[..95].to_owned(), false),
        (monero[..20].to_owned(), false),
        (format!("TXID: {}", "b2".repeat(32)), false),
    ] {
        let found = fixture.search("viewer", "/search", &text).await?;
        assert_eq!(found["is_invalid_address"], is_invalid, "{text}");
    }
    Ok(())
}

#[tokio::test]
async fn a_login_with_an_invalid_address_is_found_by_its_worker_or_that_address() -> Result<()> {
    const TYPED: &str = "xel:qq3zyxw9v8u7t6s5r4p2nmlkjh0gfe";
    let fixture = PanelFixture::start().await?;
    reject_alice(&fixture)?;
    {
        let rejections = &mut fixture.socket.control.lookup.lock().expect("no panic").rejections;
        rejections.push(NodeRejection {
            miner: None,
            invalid_address: Some(format!("{TYPED}…")),
            worker: Some("basement9".into()),
            ..rejections[0].clone()
        });
    }
    for text in ["Basement9", TYPED, &format!("{TYPED}_rest.basement9"), "xel:qq3zyx…0gfe"] {
        let found = fixture.search("viewer", "/search", text).await?;
        assert_eq!(column(&found["blockers"]["rejections"], "worker"), ["basement9"], "{text}");
        assert_eq!([&found["items"], &found["blockers"]["bans"]], [&json!([]); 2], "{text}");
    }
    assert!(fixture.search("viewer", "/search", "newborn").await?["blockers"].is_null());
    Ok(())
}

#[tokio::test]
async fn a_match_names_up_to_three_workers_and_counts_the_others() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    for (worker, expected) in [
        ("shed1", "Worker shed1"),
        ("shed2", "Workers shed1, shed2"),
        ("shed3", "Workers shed1, shed2, shed3"),
        ("shed4", "Workers shed1, shed2, shed3 and 1 more"),
    ] {
        fixture.pool.credit(ALICE, worker, 1)?;
        let found = fixture.search("viewer", "/search", "shed").await?;
        assert_eq!(column(&found["items"], "matched"), [expected]);
    }
    Ok(())
}

#[tokio::test]
async fn a_search_scans_20_000_names_and_then_offers_to_continue() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    for sequence in 1..=40 {
        let share = |number| sample_share(&format!("m{sequence:02}x{number:03}"), 1, 1_000_000);
        fixture.pool.propose(Body::CreditShares(CreditShares {
            batch: Some(BatchId { node_id: 2, epoch: 1, sequence }),
            shares: (0..500).map(share).collect(),
            workers: Vec::new(),
        }))?;
    }
    let first = fixture.read("/search?search=garage").await?;
    assert_eq!([&first["items"], &first["next_after"]], [&json!([]), &json!("m40x499")]);
    // The workers follow Alice's and Bob's addresses.
    let second = fixture.read("/search?search=garage&after=m40x499").await?;
    assert_eq!([&second["items"], &second["next_after"]], [&json!([]), &json!("workers/m40x497")]);
    let rest = fixture.read("/search?search=garage&after=workers/m40x497").await?;
    assert_eq!(column(&rest["items"], "address"), [ALICE]);
    assert!(rest["next_after"].is_null());
    Ok(())
}

#[tokio::test]
async fn a_whole_verified_email_is_found_from_support_upwards() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    for name in ["zoe", "zoe-farm"] {
        let browser = fixture.pool.register(name).await?;
        add_confirmed(&fixture.pool, &browser, "mail", "z.miner@example.org").await?;
    }
    let unverified = json!({"way": "mail", "to": "unverified@example.org"});
    let browser = fixture.pool.register("yan").await?;
    browser.post("/api/v1/account/contacts", unverified).await?.expect(201)?;
    for role in ROLES {
        let found = fixture.search(role, "/search", "Z.Miner@Example.org").await?;
        let expected: &[&str] = if role == "viewer" { &[] } else { &["zoe", "zoe-farm"] };
        assert_eq!(column(&found["accounts"], "name"), expected, "{role}");
        assert_eq!(found["is_email_withheld"], role == "viewer");
        assert!(!found.to_string().contains("example.org"));
    }
    assert_eq!(*fixture.socket.control.looked_up.lock().expect("no panic"), []);
    for text in ["z.miner", "miner@example.org", "unverified@example.org"] {
        assert_eq!(fixture.search("owner", "/search", text).await?["accounts"], json!([]));
    }
    Ok(())
}

#[tokio::test]
async fn a_viewer_sees_no_paypal_address_in_any_response() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    offer_gateways(&fixture.pool)?;
    seller(&fixture.pool, "carol", CAROL, 1).await?;
    let document: Value = serde_json::from_str(&raftpool_api::panel::openapi_json())?;
    for role in ROLES {
        let mut showing = Vec::new();
        for path in document["paths"].as_object().context("no paths")?.keys() {
            let path = path.replace("/admin/v1", "").replace("{address}", CAROL);
            let path = path.replace("{name}", "carol");
            let response = fixture.request_as(role, Method::GET, &path).send().await?;
            showing.extend(response.text().await?.contains("@example.org").then_some(path));
        }
        let allowed = ["/miners/xet:carol", "/users/by-name/carol"];
        assert_eq!(showing, allowed[..if role == "viewer" { 0 } else { 2 }], "{role}");
    }
    Ok(())
}

#[tokio::test]
async fn banning_or_lifting_confirms_no_guess_at_a_hidden_name() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.pool.propose(Body::BanWorker(BanWorker {
        miner: ALICE.into(),
        worker: "attic-tower".into(),
        reason: "invalid shares".into(),
        until_ms: NOW_MS + DAY_MS,
        is_password_name: true,
    }))?;
    let ban = |worker: &Value| json!({"address": ALICE, "worker": worker, "duration_ms": DAY_MS});
    let lift = |worker: &Value| json!({"miner": ALICE, "worker": worker});
    for guess in [json!("attic-tower"), json!("cellar-door")] {
        fixture.post("support", "/bans", ban(&guess), "bad_body").await?;
        fixture.post("support", "/bans/lift", lift(&guess), "overtaken").await?;
    }
    let listed = fixture.read("/bans").await?["bans"][0]["worker"].take();
    fixture.post("support", "/bans", ban(&listed), "ok").await?;
    fixture.post("support", "/bans/lift", lift(&listed), "ok").await.map(drop)
}

#[tokio::test]
async fn a_miners_bans_include_its_networks_and_those_of_every_node() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    reject_alice(&fixture)?;
    for network in ["203.0.113.0/24", "198.51.100.0/24"] {
        let ban = json!({"network": network, "duration_ms": DAY_MS});
        fixture.post("support", "/bans", ban, "ok").await?;
    }
    fixture.pool.propose(ban_worker(ALICE, "attic", "invalid shares", NOW_MS + DAY_MS))?;
    fixture.pool.propose(ban_worker(BOB, "rig", "invalid shares", NOW_MS + DAY_MS))?;
    let found = fixture.read("/rejections?address=XET:ALICE").await?;
    let target = |ban: &Value| json!([ban["network"], ban["worker"], ban["ip"], ban["node_id"]]);
    let targets = Value::from_iter(found["bans"].as_array().context("no bans")?.iter().map(target));
    let expected = json!([
        ["203.0.113.0/24", null, null, null],
        [null, "attic", null, null],
        [null, null, IP, 3],
    ]);
    assert_eq!(targets, expected);
    assert_eq!(column(&found["rejections"], "node_id"), [2]);
    assert_eq!(found["unavailable_node_ids"], json!([4]));
    let subjects = fixture.socket.control.looked_up.lock().expect("no panic").clone();
    assert_eq!(subjects, [LookupSubject::Miner(ALICE.into())]);
    let by_ip = fixture.search("viewer", "/search", "198.51.100.9").await?;
    assert_eq!(by_ip["blockers"]["bans"][0]["network"], "198.51.100.0/24");
    Ok(())
}

#[tokio::test]
async fn two_thousand_workers_have_a_count_a_total_and_a_filter() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    for number in 0..2_000 {
        fixture.pool.credit(CAROL, &format!("Rack{}-{}", number / 100, number % 100), 600_000)?;
    }
    let path = format!("/miners/{CAROL}/workers");
    let all = fixture.read(&format!("{path}?limit=25")).await?;
    assert_eq!(all["summary"]["workers"], 2_000);
    let site = fixture.pool.json(&format!("/api/v1/miners/{CAROL}")).await?;
    assert_eq!(all["summary"]["hashrate"], site["hashrates"]["ten_minutes"]);
    let rack = fixture.read(&format!("{path}?limit=100&search=rACK19-")).await?;
    let hashrates = column(&rack["items"], "hashrate");
    let total: u64 = hashrates.iter().filter_map(|it| it.as_u64()).sum();
    assert!(total > 0);
    assert_eq!(rack["summary"], json!({"workers": 100, "hashrate": total}));
    Ok(())
}

#[tokio::test]
async fn an_edit_keeps_what_another_operator_has_just_changed() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    fixture.inject_before_next(prefer_scheme(BOB, Scheme::Solo));
    let edit = json!({"address": BOB, "payout_threshold_atomic": "70000", "keeps_scheme": true});
    fixture.post("cashier", "/miners/preferences", edit, "ok").await?;
    let own = fixture.read("/miners/xet:bob").await?["preferences"].take();
    assert_eq!([&own["own_threshold_atomic"], &own["own_scheme"]], ["70000", "solo"]);
    Ok(())
}

#[tokio::test]
async fn an_edit_keeps_the_other_field_before_an_upgrade_is_finalized_too() -> Result<()> {
    let unfinalized = TestPool::filled().await?;
    let socket = crate::socket::AdminSocket::over(&unfinalized.cluster).await?;
    for (_pool, socket) in [(unfinalized, socket), finalized().await?] {
        for mut edit in [
            json!({"payout_threshold_atomic": "70000", "keeps_scheme": true}),
            json!({"payout_threshold_atomic": "0", "scheme": "solo", "keeps_threshold": true}),
        ] {
            edit["address"] = BOB.into();
            socket.post("/admin/v1/miners/preferences", &by_otto(edit)).await?;
        }
        let own = socket.get("/admin/v1/miners/xet:bob").await?["preferences"].take();
        assert_eq!([&own["own_threshold_atomic"], &own["own_scheme"]], ["70000", "solo"]);
    }
    Ok(())
}

#[tokio::test]
async fn the_review_warns_until_a_second_approver_is_ready() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let mut settings = fixture.read("/settings").await?["settings"].take();
    settings["payout_two_approvals"] = json!(true);
    let warnings = async || {
        let request = fixture.request_as("owner", Method::POST, "/settings/review");
        let request = request.header("sec-fetch-site", "same-origin");
        let (_, review) = send_request(request.json(&json!({"settings": settings}))).await?;
        anyhow::Ok(review["warnings"].to_string())
    };
    assert_eq!(warnings().await?, "[]");
    for (name, role) in [("cashier", "viewer"), ("ann", "cashier")] {
        fixture.post("owner", "/users/role", json!({"name": name, "role": role}), "ok").await?;
    }
    let warning = warnings().await?;
    assert!(warning.contains("approve now is 1 (ann can in 2 days)"), "{warning}");
    Ok(())
}

#[tokio::test]
async fn the_panel_serves_a_miners_public_data_to_operators_only() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let status = async |session: &str, method, path: &str| {
        let request = fixture.bare_request(method, &format!("/api/v1/{path}"));
        let request = request.header("cookie", format!("raftpool-panel={session}"));
        anyhow::Ok(request.send().await?.status().as_u16())
    };
    for path in
        ["coins", "events", "pool", "nodes", "miners/xet:alice", "miners/xet:alice/statement"]
    {
        for (session, expected) in [("viewer", 200), ("", 401), ("ann", 401)] {
            assert_eq!(status(session, Method::GET, path).await?, expected, "{session}: {path}");
        }
    }
    for path in ["miners/xet:alice/settings", "account/addresses"] {
        assert_eq!(status("owner", Method::GET, path).await?, 404, "{path}");
    }
    assert_eq!(status("owner", Method::POST, "miners/xet:alice/challenge").await?, 404);
    Ok(())
}

#[tokio::test]
async fn a_site_without_diagnostics_says_only_whether_it_is_ready() -> Result<()> {
    for serves in [true, false] {
        let pool = TestPool::with(|config| config.serves_diagnostics = serves).await?;
        pool.set_up()?;
        assert_eq!(pool.get("/metrics").await?.status(), if serves { 200 } else { 404 });
        for (is_fresh, status) in [(true, 200), (false, 503)] {
            pool.info.template_fresh.lock().expect("no panic").met = is_fresh;
            for path in ["/readyz", "/readyz?verbose", "/api/v1/coins/xelis/readyz?for=stratum"] {
                let response = pool.get(path).await?;
                assert_eq!(response.status(), status, "{path}");
                assert_eq!(response.text().await?.contains("template_fresh"), serves, "{path}");
            }
        }
    }
    Ok(())
}
