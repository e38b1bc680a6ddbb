//! What the panel says about a reversal, rejection or hold, before and after it (guarantee P12).

use anyhow::Result;
use serde_json::{Value, json};

use super::fixture::{PanelFixture, column};
use crate::gateways::{CAROL, attempt_sale_once, offer_gateways, seller};
use crate::socket::by_otto;
use crate::support::{ALICE, BOB};

const NEWCOMER: &str = "xet:newcomer";

fn credit() -> Value {
    json!({"from": "fees_pplns", "to": "mature", "miner": NEWCOMER, "amount_atomic": "9000"})
}

#[tokio::test]
async fn the_preview_and_the_result_of_a_reversal_say_what_has_left() -> Result<()> {
    for (is_signed, stopped, too_late) in [(false, "9000", "0"), (true, "0", "9000")] {
        let fixture = PanelFixture::start().await?;
        fixture.pool.confirm(2)?;
        let index = fixture.post("owner", "/funds/move", credit(), "ok").await?["index"].take();
        fixture.post("cashier", "/funds/confirm", json!({"index": index}), "ok").await?;
        if is_signed {
            fixture.pool.pay(3, &[(NEWCOMER, 9_000)])?;
        } else {
            fixture.pool.reserve(3, &[(NEWCOMER, 9_000)])?;
        }
        let expected = json!({"stopped_atomic": stopped, "too_late_atomic": too_late});
        let debit = format!("address={NEWCOMER}&amount_atomic=9000");
        for query in [format!("index={index}"), debit, format!("address={NEWCOMER}")] {
            let preview = fixture.read(&format!("/undo/preview?{query}")).await?;
            assert_eq!(preview["undone"], expected, "{query}");
        }
        let reversed =
            fixture.post("owner", "/funds/reverse", json!({"index": index}), "ok").await?;
        assert_eq!(reversed["undone"], expected);
        let outcome = if is_signed { "too late for 0.00009 XEL" } else { "stopped 0.00009 XEL" };
        let found = fixture.search("viewer", "/changes", outcome).await?;
        assert_eq!(found["items"][0]["index"], reversed["index"], "{found}");
        assert!(
            fixture.read(&format!("/undo/preview?index={index}")).await?["rejection"].is_string()
        );
    }
    Ok(())
}

#[tokio::test]
async fn an_approval_is_listed_until_it_is_rejected_or_sent() -> Result<()> {
    for is_sent in [false, true] {
        let fixture = PanelFixture::start().await?;
        offer_gateways(&fixture.pool)?;
        fixture.require_approvals(false)?;
        seller(&fixture.pool, "carol", CAROL, 1).await?;
        let sale = || json!({"sale_id": 1});
        fixture.post("cashier", "/sales/approve", sale(), "ok").await?;
        assert_eq!(fixture.read("/gateways").await?["approved_sales"][0]["sale"]["id"], 1);
        let miner = fixture.read(&format!("/miners/{CAROL}")).await?;
        assert_eq!(miner["approved_sale"]["sale"]["id"], 1);

        if is_sent {
            attempt_sale_once(&fixture.pool, 1)?;
        }
        let preview = fixture.read("/undo/preview?sale_id=1").await?;
        let names_amount = preview["rejection"].as_str().is_some_and(|it| it.contains("96.77 USD"));
        assert_eq!(names_amount, is_sent, "{preview}");
        let expected = if is_sent { "refused" } else { "ok" };
        fixture.post("cashier", "/sales/reject", sale(), expected).await?;
        assert_eq!(fixture.read("/gateways").await?["approved_sales"], json!([]));
    }
    Ok(())
}

#[tokio::test]
async fn support_removes_only_the_holds_of_support() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let hold = |address, is_held| json!({"address": address, "is_held": is_held});
    fixture.socket.post("/admin/v1/holds", &by_otto(hold(ALICE, true))).await?;
    fixture.post("owner", "/holds", hold(BOB, true), "ok").await?;
    for address in [ALICE, BOB] {
        fixture.post("support", "/holds", hold(address, true), "ok").await?;
        let held = fixture.read("/holds").await?["items"][0].take();
        assert_eq!(column(&held["queued"], "is_by_support"), [true]);
        let first = json!({"address": address, "is_held": false, "hold_id": held["id"]});
        fixture.post("support", "/holds", first.clone(), "forbidden").await?;
        fixture.post("support", "/holds", hold(address, false), "ok").await?;
        for repeater in ["support", "cashier"] {
            let again = fixture.post(repeater, "/holds", hold(address, false), "refused").await?;
            assert!(again.to_string().contains(&format!("hold {}", held["id"])), "{again}");
        }
        fixture.post("cashier", "/holds", first, "ok").await?;
    }
    assert_eq!(fixture.read("/holds").await?["items"], json!([]));
    Ok(())
}

#[tokio::test]
async fn a_move_that_is_sent_again_applies_once() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let mut form = credit();
    form["number"] = fixture.read("/fees").await?["next_move"].take();
    fixture.post("owner", "/funds/move", form.clone(), "ok").await?;
    fixture.post("owner", "/funds/move", form, "refused").await?;
    let miner = fixture.pool.json(&format!("/api/v1/miners/{NEWCOMER}")).await?;
    assert_eq!(miner["balance_atomic"], "9000");
    Ok(())
}

#[tokio::test]
async fn every_view_says_that_a_credit_waits_until_somebody_else_confirms_it() -> Result<()> {
    let fixture = PanelFixture::start().await?;
    let what = format!("0.00009 XEL in the balance of {NEWCOMER}");
    let preview = fixture.post("owner", "/funds/move/preview", credit(), "ok").await?;
    assert!(preview.to_string().contains(&format!("wait of 2 days for {what}")), "{preview}");
    let index = fixture.post("owner", "/funds/move", credit(), "ok").await?["index"].take();

    let listed = fixture.read("/status").await?["waiting_moves"][0].take();
    assert_eq!((&listed["entry"]["index"], &listed["text"]), (&index, &json!(what)));
    let until_ms = listed["entry"]["time_ms"].as_u64().map(|time_ms| time_ms + 48 * 3_600_000);
    let page = format!("/api/v1/miners/{NEWCOMER}");
    let waiting = json!({"amount_atomic": "9000", "until_ms": until_ms, "payable_atomic": "0"});
    assert_eq!(fixture.pool.json(&page).await?["waiting"], waiting);
    let next = fixture.read(&format!("/miners/{NEWCOMER}")).await?["funds"]["next_payout"].take();
    assert!(next.to_string().contains("credited in the panel waits for another 2 days"), "{next}");

    let confirmation = || json!({"index": index});
    let own = fixture.post("owner", "/funds/confirm", confirmation(), "refused").await?;
    assert!(own.to_string().contains("your own change"), "{own}");
    fixture.socket.post("/admin/v1/funds/confirm", &by_otto(confirmation())).await?;
    assert_eq!(fixture.read("/status").await?["waiting_moves"], json!([]));
    assert_eq!(fixture.pool.json(&page).await?["waiting"], Value::Null);
    Ok(())
}
