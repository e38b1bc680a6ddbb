//! Showing and changing the branding. Input is normalised here and validated by the ledger.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BrandLink, BrandLinks, SetBranding};
use raftpool_ledger::text::sanitize;

use super::types::{BrandingRequest, BrandingSettings};
use crate::foundation::admin::{Admin, AdminResult, Authored, Changed, change_requests};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::input::without_whitespace;
use crate::foundation::{At, Problem, QueryParams};

/// Fits the largest logo in base64 together with the longest terms.
pub(crate) const BODY_BYTES_MAX: usize = 256 * 1024;

change_requests!(BrandingRequest);

pub(crate) async fn show(admin: Admin, params: QueryParams) -> AdminResult<At<BrandingSettings>> {
    let read = admin.reader.read(params.min_index, BrandingSettings::read);
    read.await
}

pub(crate) async fn change(
    admin: Admin,
    Authored(author, request): Authored<BrandingRequest>,
) -> AdminResult<Changed> {
    let body = Body::SetBranding(command_of(request, admin.coin_id)?);
    let _lock = admin.lock_changes().await?;
    admin.propose(&author, ChangeKind::BrandingChanged, body).await
}

fn command_of(request: BrandingRequest, coin: CoinId) -> AdminResult<SetBranding> {
    let logo = request.logo.map(|text| STANDARD.decode(without_whitespace(&text)));
    let logo = logo.transpose().map_err(|_| Problem::field("logo", "expected base64"))?;
    let links = request.links.map(|links| {
        let items =
            links.iter().map(|link| BrandLink { label: line(&link.label), url: url(&link.url) });
        BrandLinks { items: items.collect() }
    });
    Ok(SetBranding {
        reason: request.reason,
        name: request.name.as_deref().map(line),
        accent_colour: request.accent_colour.as_deref().map(colour),
        headline: request.headline.as_deref().map(line),
        headline_coin: request.headline.map_or(0, |_| coin.field()),
        announcement: request.announcement.as_deref().map(line),
        links,
        terms: request.terms.as_deref().map(lines),
        logo,
    })
}

/// Removes invisible characters, which pasted text and emoji often contain and the ledger would
/// reject.
fn line(typed: &str) -> String {
    sanitize(typed).trim().to_owned()
}

fn lines(typed: &str) -> String {
    let lines = typed.lines().map(|line| sanitize(line).trim_end().to_owned());
    let text = lines.collect::<Vec<_>>().join("\n");
    text.trim_matches('\n').to_owned()
}

fn colour(typed: &str) -> String {
    let typed = without_whitespace(typed).to_ascii_lowercase();
    let digits = typed.strip_prefix('#').unwrap_or(&typed);
    match digits.len() {
        0 => String::new(),
        3 => {
            let doubled: String = digits.chars().flat_map(|digit| [digit; 2]).collect();
            format!("#{doubled}")
        }
        _ => format!("#{digits}"),
    }
}

/// Adds the scheme to a bare host or email address.
fn url(typed: &str) -> String {
    let typed = line(typed);
    match typed.split_once(':') {
        Some((scheme, rest)) if scheme.bytes().all(|byte| byte.is_ascii_alphabetic()) => {
            format!("{}:{rest}", scheme.to_ascii_lowercase())
        }
        _ if typed.contains('@') && !typed.contains('/') => format!("mailto:{typed}"),
        _ => format!("https://{typed}"),
    }
}
