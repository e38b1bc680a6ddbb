//! The pool's branding: name, logo and texts.
//!
//! No share or payout depends on it. Every visitor sees it, so the rules for its texts, links and
//! image are enforced here, regardless of who proposes the command.

mod rules;
mod view;

pub use raftpool_proto::ledger::{Branding, BrandingChanged};
pub use rules::{LOGO_BYTES_MAX, image_type, parse_colour};

use raftpool_proto::command::{NotificationEvent, SecurityEvent, SetBranding};
use raftpool_proto::ledger as row;
use raftpool_proto::ledger::BrandingContent;

use crate::accounting::audits::audit;
use crate::accounting::check::check_reason;
use crate::accounting::draft::Draft;
use crate::recipients::outbox::kinds::security_payload;
use crate::recipients::outbox::notify_operators;
use crate::storage::coin::CoinId;
use crate::storage::error::CommandError;
use crate::storage::key::{self, Key};
use crate::storage::outcome::{Outcome, Rejection};
use crate::storage::version::Rule;

/// Returns the headline of a coin's home page, or an empty string if none is set.
pub fn headline_of(branding: &Branding, coin: CoinId) -> &str {
    if coin.is_default() {
        return &branding.headline;
    }
    let headline = branding.coin_headlines.get(&coin.number());
    headline.map_or("", String::as_str)
}

pub(crate) fn set(draft: &mut Draft<'_>, command: &SetBranding) -> Result<Outcome, CommandError> {
    check_reason(&command.reason)?;
    rules::check(command)?;
    let before = draft.get_or_default(&key::branding())?;
    let mut after = before.clone();
    for (field, value) in [
        (&mut after.name, &command.name),
        (&mut after.accent_colour, &command.accent_colour),
        (&mut after.announcement, &command.announcement),
    ] {
        if let Some(value) = value {
            field.clone_from(value);
        }
    }
    if let Some(headline) = &command.headline {
        let coin = CoinId::new(command.headline_coin);
        if draft.view().coins()?.iter().all(|it| it.params.id != coin) {
            return Err(Rejection::UnknownCoin(coin).into());
        }
        set_headline(&mut after, coin, headline);
    }
    if let Some(links) = &command.links {
        after.links.clone_from(&links.items);
    }
    if let Some(terms) = &command.terms {
        after.terms_hash = store(draft, key::branding_terms(), terms.as_bytes());
    }
    if let Some(logo) = &command.logo {
        after.logo_hash = store(draft, key::branding_logo(), logo);
    }
    if after != before {
        draft.put(key::branding(), &after);
        announce_change(draft, &before, &after)?;
        let change = row::audit::Change::BrandingChanged(BrandingChanged {
            before: Some(Box::new(before)),
            after: Some(Box::new(after)),
        });
        audit(draft, &command.reason, change)?;
    }
    Ok(Outcome::Done)
}

/// One owner could otherwise send the miners elsewhere unnoticed. The notification omits the new
/// texts, so that it cannot be used to mislead the other operators as well.
fn announce_change(
    draft: &mut Draft<'_>,
    before: &Branding,
    after: &Branding,
) -> Result<(), CommandError> {
    let Branding {
        name,
        headline,
        coin_headlines,
        announcement,
        links,
        terms_hash,
        logo_hash,
        accent_colour: _,
    } = after;
    let parts = [
        ("name", *name != before.name),
        ("headline", *headline != before.headline || *coin_headlines != before.coin_headlines),
        ("announcement", *announcement != before.announcement),
        ("links", *links != before.links),
        ("terms", *terms_hash != before.terms_hash),
        ("logo", *logo_hash != before.logo_hash),
    ];
    let changed: Vec<_> =
        parts.into_iter().filter_map(|(part, differs)| differs.then_some(part)).collect();
    if changed.is_empty() || !draft.has_rule(Rule::BrandingNotification)? {
        return Ok(());
    }
    let event = NotificationEvent {
        name: draft.author.to_owned(),
        text: changed.join(", "),
        ..security_payload(SecurityEvent::BrandingChanged)
    };
    notify_operators(draft, &event)
}

fn set_headline(branding: &mut Branding, coin: CoinId, headline: &str) {
    let others = &mut branding.coin_headlines;
    if coin.is_default() {
        headline.clone_into(&mut branding.headline);
    } else if headline.is_empty() {
        others.remove(&coin.number());
    } else {
        others.insert(coin.number(), headline.to_owned());
    }
}

/// Stores the content and returns its hash; empty content is deleted and has an empty hash.
fn store(draft: &mut Draft<'_>, key: Key<BrandingContent>, content: &[u8]) -> Vec<u8> {
    if content.is_empty() {
        draft.delete(key);
        return Vec::new();
    }
    let record = BrandingContent { content: content.to_vec() };
    draft.put(key, &record);
    blake3::hash(content).as_bytes().to_vec()
}
