//! Derives the site's colours and page head from the branding.

pub(crate) mod admin;
pub(crate) mod page;
pub(crate) mod palette;
pub(crate) mod public;
pub mod types;

/// Pool name used if neither the branding nor the configuration sets one.
pub(crate) const DEFAULT_NAME: &str = "Raftpool";
