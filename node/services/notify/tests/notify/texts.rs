//! Tests message texts and the escaping of untrusted worker names.

use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::manage_user::Action;
use raftpool_ledger::command::{
    Account, AddressProof, ChangeContact, Channel, ConfirmPayout, CredentialKind, HoldAddress,
    Provider, RecordSaleResult, Role, SaleResult, SecondFactorRule, Settings, SignPayout,
};
use raftpool_ledger::testing;
use raftpool_ledger::testing::{reserve_payout, sample_payee};
use raftpool_ledger::text::is_plain;
use raftpool_notify::{Message, Transport};

use crate::internet::contact;
use crate::pool::{Pool, address, session, share};
use crate::services::text;

const HOSTILE: &str = "=1+1\r\nBcc: x\r\n.\r\n\0\u{1b}\u{202e}<b>*ä*[a](evil.example)@everyone\"&to=1 =?utf-8?q?=0A?=";
const SANITIZED: &str =
    "=1+1  Bcc: x  .    <b>*ä*[a](evil[.]example)@everyone\"&to=1 =?utf-8?q?=0A?=";

/// Pays 2,000 atomic units.
pub async fn pay(pool: &Pool, coin: CoinId, miner: &str, number: u8) {
    let (payout_id, tx_hash) = (number.into(), vec![number; 32]);
    let payees = vec![sample_payee(miner, 2_020, 2_000)];
    pool.apply_in(coin, reserve_payout(payout_id, payees));
    pool.apply_in(
        coin,
        Body::SignPayout(SignPayout {
            payout_id,
            tx_hash: tx_hash.clone(),
            tx: vec![number],
            fee_atomic: 7,
            reference_topoheight: 9,
            coin_data: Vec::new(),
            term: 1,
        }),
    );
    pool.apply_in(
        coin,
        Body::ConfirmPayout(ConfirmPayout {
            payout_id,
            tx_hash,
            block_hash: vec![9; 32],
            topoheight: 40,
        }),
    );
    pool.service().sweep().await.unwrap();
}

#[tokio::test]
async fn payouts_are_batched_hourly_and_hold_is_reported() {
    let pool = Pool::with_account(Transport::Webhook).await;
    pool.apply(testing::record_block([1; 32], 9, share(1, "rig")));
    pool.apply(testing::settle_block([1; 32], 100_000, 9));
    let mut received = Vec::new();
    for number in 1..=3 {
        pay(&pool, CoinId::DEFAULT, &address(1), number).await;
        received.extend(pool.deliver_webhooks().await);
        pool.advance_minutes(20);
    }
    received.extend(pool.deliver_webhooks().await);
    pool.apply(Body::HoldAddress(HoldAddress {
        miner: address(1),
        is_held: true,
        reason: "test".into(),
        ..HoldAddress::default()
    }));
    pool.service().sweep().await.unwrap();
    received.extend(pool.deliver_webhooks().await);
    let paid = |minute: &str, payout: &str| {
        let link = format!("https://explorer.test/xelis/{}", payout.repeat(32));
        format!("Paid 0.00002 XEL to ...miner1 on 30 Mar 12:{minute} UTC. Transaction: {link}")
    };
    let expected = [
        &format!("0.00002 XEL paid | {}", paid("00", "01")),
        &format!("0.00004 XEL paid | {}\n{}", paid("20", "02"), paid("40", "03")),
        "Payouts on hold | Payouts to ...miner1 were put on hold on 30 Mar 13:00 UTC. The \
         balance is kept.",
    ];
    assert_eq!(received, expected);
}

#[tokio::test]
async fn seller_learns_why_a_payment_waits_and_why_the_destination_ends() {
    let pool = Pool::with_account(Transport::Webhook).await;
    let (miner, now_ms) = (address(1), pool.now_ms());
    let gateway = Some(testing::sample_gateway().into());
    pool.apply(testing::change_settings(Settings { gateway, ..testing::sample_settings() }));
    pool.apply(testing::sample_price("USD", 1_000_000_000, now_ms));
    pool.apply(testing::move_miner_funds(
        Account::Deposits,
        Account::Mature,
        &miner,
        1_000_000_000,
    ));
    pool.apply(testing::open_owner_session(&miner, &[1; 32], now_ms + 60_000));
    let proof = AddressProof { miner: miner.clone(), owner_session_hash: vec![1; 32] };
    pool.apply(testing::as_user(&session(1), Change::OwnAddress(proof)));
    pool.apply(testing::sample_destination(&session(1), &miner, Provider::Paypal, 1));
    pool.apply(testing::sign_destination(&miner, 1));
    pool.deliver_webhooks().await;
    let mut received = Vec::new();
    for sale_id in 1..=2 {
        pool.advance_minutes(48 * 60);
        pool.apply(testing::reserve_sale(sale_id, &miner));
        pool.apply(testing::attempt_sale(sale_id, 1));
        for result in [SaleResult::Sent, SaleResult::Failed] {
            pool.apply(Body::RecordSaleResult(RecordSaleResult {
                term: 1,
                sale_id,
                result: result.into(),
                provider_id: "P".into(),
                is_destination_at_fault: true,
                reason: "RECEIVER_UNCONFIRMED".into(),
                ..RecordSaleResult::default()
            }));
            received.extend(pool.deliver_webhooks().await);
        }
    }
    for expected in [
        "Claim your payment | The payment of 9.46 USD through PayPal is unclaimed. Add and confirm \
         its email address in your PayPal account before 2 Apr 12:00 UTC, or 10 XEL returns to the \
         balance of ...miner1. Reason: RECEIVER_UNCONFIRMED",
        "10 XEL was returned to the balance of ...miner1. Reason: RECEIVER_UNCONFIRMED",
        "Two payments in a row through PayPal were returned, so ...miner1 was switched to on-chain \
         payouts on 3 Apr 12:00 UTC.",
    ] {
        assert!(received.iter().any(|it| it.ends_with(expected)), "{received:#?}");
    }
}

mod external {
    use super::*;
    use crate::relay::Relay;

    #[tokio::test]
    #[ignore = "needs aiosmtpd"]
    async fn hostile_worker_name_is_escaped_on_every_transport() {
        let mut relay = Relay::start("starttls").await;
        let pool = Pool::new(relay.config()).await;
        for (user, transport) in (1..).zip(Transport::ALL) {
            pool.account(user, &contact(transport));
            pool.raise(user, HOSTILE);
            pool.send().await;
            let got = match transport {
                Transport::Mail => relay.one().await,
                _ => pool.internet.one().fields(),
            };
            let title = format!("Pool: Offline: {SANITIZED}");
            let line = format!(
                "Worker {SANITIZED} (...miner{user}) has not submitted a share since 30 Mar 12:00 UTC."
            );
            let linked = format!("{line}\n\nhttps://pool.test/miner/xel:miner{user}");
            match transport {
                Transport::Mail => {
                    assert_eq!(got["headers"]["subject"], title.replace("=?", "= ?"));
                    let text = format!(
                        "{linked}\n\nYou received this email because of your account's notification \
                     settings.\nUnsubscribe: https://pool.test/off/1/1"
                    );
                    assert_eq!([&got["to"], &got["text"]], ["miner@example.org", &text]);
                    assert!(got["headers"]["bcc"].is_null() && got["is_ascii"] == true);
                }
                Transport::Sms => {
                    let narrow = title.replace('[', "(").replace(']', ")").replace('ä', "a");
                    assert!(text(&got["text"]).starts_with(&narrow), "{got}");
                    assert_eq!(got["to"], "447700900123");
                }
                Transport::Webhook => {
                    assert_eq!(got["data"]["text"], line);
                    assert_eq!(got["data"]["facts"][0]["worker"], SANITIZED.replace("[.]", "."));
                }
                Transport::Telegram => assert_eq!(got["text"], format!("{title}\n{linked}")),
                Transport::Discord => {
                    let content = text(&got["content"]);
                    assert!(content.contains(r"\<b\>\*ä\*\[a\](evil\[.\]example)\@everyone"));
                    assert_eq!(content.replace('\\', ""), format!("{title}\n{linked}"));
                    assert_eq!(got["allowed_mentions"].to_string(), r#"{"parse":[]}"#);
                }
                Transport::Ntfy => {
                    assert_eq!([text(&got["title"]), text(&got["message"])], [&title, &line])
                }
            }
        }
        // Messages sent directly do not pass through the ledger.
        let message = Message::new([0; 16], "test", HOSTILE, HOSTILE, None);
        pool.service().transports.send(&contact(Transport::Mail), &message).await.unwrap();
        let mail = relay.one().await;
        assert!(is_plain(text(&mail["headers"]["subject"])));
        assert_eq!(text(&mail["text"]).split('\n').filter(|line| is_plain(line)).count(), 4);
    }
}

#[tokio::test]
async fn securing_says_what_is_off_and_a_removed_channel_is_told_so() {
    let pool = Pool::with_account(Transport::Webhook).await;
    let sealed = pool.read(|view| view.notification_settings(1)).contacts.remove(0).sealed;
    pool.apply(testing::log_in(1, CredentialKind::Session, "thief"));
    let Body::ByUser(mut adding) = testing::add_contact("thief", 2, Channel::Webhook, &sealed)
    else {
        unreachable!();
    };
    if let Some(Change::AddContact(contact)) = &mut adding.change {
        contact.fingerprint = vec![2; 32];
    }
    pool.apply(Body::ByUser(adding));
    pool.apply(testing::confirm_contact(1, 2));
    pool.change(1, Change::ChangeContact(ChangeContact { contact_id: 1, ..Default::default() }));
    pool.deliver_webhooks().await;
    pool.change(1, Change::SecureAccount(b"secured".to_vec()));

    let messages = pool.deliver_webhooks().await;
    let count = |text: &str| messages.iter().filter(|it| it.contains(text)).count();
    let counts = ["2FA is off", "Alerts are off", "It was this one"].map(count);
    assert_eq!((messages.len(), counts), (2, [1, 1, 1]), "{messages:?}");
}

#[tokio::test]
async fn an_operator_reads_who_moved_how_much_and_how_to_stop_it() {
    let pool = Pool::with_account(Transport::Webhook).await;
    let operator_second_factor = SecondFactorRule::Optional.into();
    let settings = Settings { operator_second_factor, ..testing::sample_settings() };
    pool.apply(testing::change_settings(settings));
    pool.apply(testing::create_user(9, "test", Role::Owner));
    pool.apply(testing::log_in(9, CredentialKind::PanelSession, "panel"));
    pool.apply(testing::manage_user(1, Action::SetRole(Role::Viewer.into())));
    let credit = testing::move_miner_funds(Account::Deposits, Account::Mature, "own", 250_000_000);
    pool.apply(testing::as_operator("panel", credit));

    let message = pool.deliver_webhooks().await.concat();
    for part in
        ["The operator test moved 2.5", " XEL to ...own", "funds wait until", "pause payouts"]
    {
        assert!(message.contains(part), "{part}: {message}");
    }
}
