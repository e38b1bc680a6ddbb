//! Types for reading and updating the pool's branding.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use raftpool_ledger::StateError;
use raftpool_ledger::branding::{
    self as ledger, BrandingChanged, headline_of, image_type, parse_colour,
};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::view::LedgerView;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::branding::DEFAULT_NAME;
use crate::branding::palette::palette;

/// How the pool presents itself. All texts are plain text.
#[derive(Debug, Serialize, ToSchema)]
pub struct Branding {
    /// The pool's name.
    pub name: String,
    /// Path of the logo, which changes with the image; null if there is none.
    pub logo_path: Option<String>,
    /// Colours derived from the accent colour; null if none is set.
    pub palette: Option<Palette>,
    /// Heading of this coin's home page; null if none is set.
    pub headline: Option<String>,
    /// Announcement for every page; null if there is none.
    pub announcement: Option<String>,
    /// Links for the footer.
    pub links: Vec<BrandLink>,
    /// Whether the pool has terms of service.
    pub has_terms: bool,
}

/// The accent colour, adjusted to meet the WCAG AA contrast ratio in each theme.
#[derive(Debug, Serialize, ToSchema)]
pub struct Palette {
    /// Colours for the light theme.
    pub light: ThemeColours,
    /// Colours for the dark theme.
    pub dark: ThemeColours,
}

/// The colours of one theme, as `#rrggbb`.
#[derive(Debug, Serialize, ToSchema)]
pub struct ThemeColours {
    /// Colour of links and buttons.
    pub accent: String,
    /// A tinted background.
    pub soft: String,
}

/// A link in the site's footer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct BrandLink {
    /// Text of the link.
    pub label: String,
    /// An `https:` or `mailto:` URL.
    pub url: String,
}

/// The pool's terms of service.
#[derive(Debug, Serialize, ToSchema)]
pub struct ServiceTerms {
    /// Lines of plain text; empty if the pool has no terms.
    pub lines: Vec<String>,
}

/// Response of `GET /admin/v1/branding`. Fields that are not set are empty.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
pub struct BrandingSettings {
    /// The name that overrides `public.pool_name`.
    pub name: String,
    /// The accent colour, as `#rrggbb`.
    pub accent_colour: String,
    /// Heading of this coin's home page.
    pub headline: String,
    /// Announcement for every page.
    pub announcement: String,
    /// Links for the footer.
    pub links: Vec<BrandLink>,
    /// Lines of the terms of service.
    pub terms: Vec<String>,
    /// The logo, as a `data:` URL.
    pub logo_url: String,
}

/// Request body for `POST /admin/v1/branding`. An absent field is unchanged, and an empty one is
/// cleared.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BrandingRequest {
    /// Author of the change; the admin panel takes it from the session.
    #[serde(default)]
    #[schema(ignore)]
    pub author: String,
    /// Reason for the change.
    pub reason: String,
    /// The pool's name; at most 48 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The accent colour, as three or six hex digits.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accent_colour: Option<String>,
    /// Heading of this coin's home page; at most 120 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub headline: Option<String>,
    /// Announcement for every page; at most 300 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub announcement: Option<String>,
    /// All links for the footer; at most 8.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub links: Option<Vec<BrandLink>>,
    /// The terms of service, with line breaks; at most 20,000 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terms: Option<String>,
    /// A PNG, JPEG or WebP image of at most 64 KiB, in base64.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub logo: Option<String>,
}

/// Encodes an image for [`BrandingRequest::logo`].
pub fn encode_logo(image: &[u8]) -> String {
    STANDARD.encode(image)
}

impl Branding {
    pub(crate) fn new(
        stored: ledger::Branding,
        coin: CoinId,
        configured_name: Option<&str>,
    ) -> Self {
        let if_set = |text: String| Some(text).filter(|text| !text.is_empty());
        let logo_hash = if_set(hex::encode(&stored.logo_hash));
        Self {
            links: links_of(&stored),
            headline: if_set(headline_of(&stored, coin).to_owned()),
            logo_path: logo_hash.map(|hash| format!("/api/v1/branding/logo/{hash}")),
            palette: parse_colour(&stored.accent_colour).map(palette),
            has_terms: !stored.terms_hash.is_empty(),
            name: if_set(stored.name)
                .unwrap_or_else(|| configured_name.unwrap_or(DEFAULT_NAME).to_owned()),
            announcement: if_set(stored.announcement),
        }
    }
}

impl BrandingSettings {
    pub(crate) fn read(view: &LedgerView<'_>) -> Result<Self, StateError> {
        let stored = view.branding()?;
        let logo_url = view.branding_logo()?.and_then(|image| {
            let media_type = image_type(&image)?;
            Some(format!("data:{media_type};base64,{}", encode_logo(&image)))
        });
        Ok(Self {
            links: links_of(&stored),
            headline: headline_of(&stored, view.coin_id()).to_owned(),
            name: stored.name,
            accent_colour: stored.accent_colour,
            announcement: stored.announcement,
            terms: view.branding_terms()?,
            logo_url: logo_url.unwrap_or_default(),
        })
    }
}

fn links_of(stored: &ledger::Branding) -> Vec<BrandLink> {
    let links = stored
        .links
        .iter()
        .map(|link| BrandLink { label: link.label.clone(), url: link.url.clone() });
    links.collect()
}

/// Returns the fields that have a value, before and after a change.
pub(crate) fn labelled_values(change: &BrandingChanged) -> [Vec<(String, String)>; 2] {
    [&change.before, &change.after].map(|stored| {
        fields(stored.as_deref().cloned().unwrap_or_default())
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
            .map(|(name, value)| (name.to_owned(), format!("\"{value}\"")))
            .collect()
    })
}

fn fields(stored: ledger::Branding) -> [(&'static str, String); 8] {
    let links = stored.links.iter();
    let links = links.map(|link| format!("{} ({})", link.label, link.url));
    let links = links.collect::<Vec<_>>().join(", ");
    let others = Vec::from_iter(stored.coin_headlines.into_values()).join(", ");
    let short = |hash: &[u8]| hex::encode(hash.get(..6).unwrap_or(hash));
    [
        ("name", stored.name),
        ("accent colour", stored.accent_colour),
        ("headline", stored.headline),
        ("headlines of other coins", others),
        ("announcement", stored.announcement),
        ("links", links),
        ("terms", short(&stored.terms_hash)),
        ("logo", short(&stored.logo_hash)),
    ]
}
