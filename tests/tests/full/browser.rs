//! The site's remaining flows in Chromium.

use anyhow::Result;

use crate::ci::browser::run_suite;

#[test]
fn the_remaining_flows_work_in_chromium() -> Result<()> {
    run_suite("remaining")
}
