//! Derives the site's colours and page head from the branding.

pub(crate) mod page;
pub(crate) mod palette;

/// Pool name used if neither the branding nor the configuration sets one.
pub(crate) const DEFAULT_NAME: &str = "Raftpool";
