//! Branding commands in the golden log.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BrandLink, BrandLinks, SetBranding};
use raftpool_ledger::testing::SAMPLE_COIN;

pub fn scenario() -> Vec<Body> {
    let link = BrandLink { label: "Support".into(), url: "mailto:help@acme.example".into() };
    vec![Body::SetBranding(SetBranding {
        reason: "golden".into(),
        name: Some("Acme Hash".into()),
        accent_colour: Some("#1d4ed8".into()),
        headline: Some("Mine with Acme".into()),
        announcement: Some("Maintenance on Friday".into()),
        links: Some(BrandLinks { items: vec![link] }),
        terms: Some("One.\nTwo.".into()),
        logo: Some(b"\x89PNG\r\n\x1a\n".to_vec()),
        headline_coin: 0,
    })]
}

/// Requires command version 12 and a second coin.
pub fn second_coin_headline() -> Body {
    Body::SetBranding(SetBranding {
        reason: "golden".into(),
        headline: Some("Mine Monero with Acme".into()),
        headline_coin: SAMPLE_COIN.field(),
        ..SetBranding::default()
    })
}
