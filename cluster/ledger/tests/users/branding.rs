//! Tests of the validation and auditing of the pool's branding.

use raftpool_ledger::branding::{LOGO_BYTES_MAX, headline_of};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::{Rule, version_needed};

use super::fixture::*;

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n";

fn set(fill: impl FnOnce(&mut SetBranding)) -> Body {
    let mut command = SetBranding { reason: "test".into(), ..SetBranding::default() };
    fill(&mut command);
    Body::SetBranding(command)
}

fn links(count: usize, label: &str, url: &str) -> Body {
    let link = BrandLink { label: label.into(), url: url.into() };
    let items = vec![link; count];
    set(|it| it.links = Some(BrandLinks { items }))
}

fn logo(size: usize) -> Vec<u8> {
    let mut image = PNG.to_vec();
    image.resize(size, 7);
    image
}

#[test]
fn operators_are_notified_of_changed_texts() {
    let notified = |version, role: Role| {
        let mut ledger = TestLedger::established(version);
        ledger.apply_ok(manage_user(1, manage_user::Action::SetRole(role.into())));
        ledger.author = "ann".into();
        for _ in 0..2 {
            ledger.apply_ok(set(|it| {
                it.announcement = Some("The pool has moved".into());
                it.terms = Some("Mine elsewhere.".into());
            }));
        }
        let facts = ledger.notifications().into_iter().flat_map(|it| it.facts);
        let facts = facts.filter(|it| it.security() == SecurityEvent::BrandingChanged);
        facts.map(|it| format!("{}: {}", it.name, it.text)).collect::<Vec<_>>()
    };
    assert_eq!(
        notified(Rule::BrandingNotification.version(), Role::Viewer),
        ["ann: announcement, terms"]
    );
    assert!(notified(Rule::BrandingNotification.version(), Role::None).is_empty());
    assert!(notified(Rule::BrandingNotification.version() - 1, Role::Viewer).is_empty());
}

#[test]
fn a_change_keeps_absent_fields_and_clears_empty_ones() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(set(|it| {
        it.name = Some("Acme Hash".into());
        it.terms = Some("One.\n\nTwo.".into());
        it.logo = Some(logo(20));
    }));
    ledger.apply_ok(set(|it| it.logo = Some(Vec::new())));
    let view = ledger.view();
    assert_eq!(view.branding_name().unwrap().unwrap(), "Acme Hash");
    assert_eq!(view.branding_terms().unwrap(), ["One.", "", "Two."]);
    assert_eq!(view.branding_logo().unwrap(), None);
    assert!(view.branding().unwrap().logo_hash.is_empty());
}

#[test]
fn a_repeated_change_is_audited_once_and_without_the_logo() {
    let mut ledger = TestLedger::new();
    let audits = |ledger: &TestLedger| ledger.view().audits(None, 100).unwrap().len();
    let before = audits(&ledger);
    for _ in 0..2 {
        ledger.apply_ok(set(|it| it.logo = Some(logo(LOGO_BYTES_MAX))));
    }
    assert_eq!(audits(&ledger), before + 1);
    let records = ledger.state.pairs().values();
    assert_eq!(records.filter(|it| it.len() >= LOGO_BYTES_MAX).count(), 1);
}

#[test]
fn unsafe_or_oversized_branding_is_rejected() {
    let mut ledger = TestLedger::new();
    ledger.apply_ok(set(|it| it.name = Some("矿".repeat(48))));
    ledger.apply_ok(links(8, "Chat", "https://chat.example/@acme?a=1#b"));
    ledger.apply_ok(links(1, "Support", "mailto:help@acme.example"));
    let before = ledger.view().branding().unwrap();
    for (field, body) in [
        ("name", set(|it| it.name = Some("a".repeat(49)))),
        ("name", set(|it| it.name = Some("a\r\nBcc: b".into()))),
        ("headline", set(|it| it.headline = Some("a\u{202e}".into()))),
        ("terms", set(|it| it.terms = Some("a\n".repeat(10_001)))),
        ("terms", set(|it| it.terms = Some("\u{1b}[2J".into()))),
        ("accent_colour", set(|it| it.accent_colour = Some("#+12345".into()))),
        ("logo", set(|it| it.logo = Some(b"<svg/>".to_vec()))),
        ("logo", set(|it| it.logo = Some(logo(LOGO_BYTES_MAX + 1)))),
        ("links", links(9, "Chat", "https://chat.example")),
        ("link label", links(1, " ", "https://chat.example")),
        ("link URL", links(1, "a", "javascript:alert(1)")),
        ("link URL", links(1, "a", "http://chat.example")),
        ("link URL", links(1, "a", "https://acme.example@other.example")),
        ("link URL", links(1, "a", "https:///")),
        ("link URL", links(1, "a", "mailto:help")),
    ] {
        ledger.assert_invalid(body, field);
    }
    assert_eq!(ledger.view().branding().unwrap(), before);
}

#[test]
fn each_coin_has_its_own_headline() {
    let headline = |coin: CoinId, text: &str| {
        set(|it| (it.headline, it.headline_coin) = (Some(text.into()), coin.field()))
    };
    let headlines = |ledger: &TestLedger| {
        let branding = ledger.view().branding().unwrap();
        [CoinId::DEFAULT, SAMPLE_COIN].map(|coin| headline_of(&branding, coin).to_owned())
    };
    let mut ledger = TestLedger::new();
    let second = headline(SAMPLE_COIN, "Second");
    assert_eq!(version_needed(&second), 12);
    ledger.assert_rejected(second.clone(), Rejection::UnknownCoin(SAMPLE_COIN));
    ledger.apply_ok(add_coin(sample_coin(), sample_coin_settings()));
    ledger.apply_ok(headline(CoinId::DEFAULT, "First"));
    assert_eq!(headlines(&ledger), ["First", ""]);
    ledger.apply_ok(second);
    assert_eq!(headlines(&ledger), ["First", "Second"]);
    ledger.apply_ok(headline(SAMPLE_COIN, ""));
    assert_eq!(headlines(&ledger), ["First", ""]);
    assert!(ledger.view().branding().unwrap().coin_headlines.is_empty());
}
