//! Queries for the branding.

use super::Branding;
use crate::storage::key;
use crate::storage::reader::{LedgerView, Result};

impl LedgerView<'_> {
    /// Returns the branding. Unset fields are empty.
    pub fn branding(&self) -> Result<Branding> {
        Ok(self.load(key::branding())?.unwrap_or_default())
    }

    /// Returns the name that overrides the nodes' configured pool name, if set.
    pub fn branding_name(&self) -> Result<Option<String>> {
        Ok(Some(self.branding()?.name).filter(|name| !name.is_empty()))
    }

    pub fn branding_logo(&self) -> Result<Option<Vec<u8>>> {
        Ok(self.load(key::branding_logo())?.map(|logo| logo.content))
    }

    /// Returns the lines of the terms of service; empty if unset.
    pub fn branding_terms(&self) -> Result<Vec<String>> {
        let terms = self.load(key::branding_terms())?.unwrap_or_default();
        let text = String::from_utf8_lossy(&terms.content);
        Ok(text.lines().map(str::to_owned).collect())
    }
}
