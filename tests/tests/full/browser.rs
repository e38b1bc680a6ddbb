//! The site's remaining flows in Chromium, and a short one in WebKit and Firefox.

use anyhow::Result;

use crate::ci::browser::run_suite;

#[test]
fn the_remaining_flows_work_in_chromium() -> Result<()> {
    run_suite("remaining")
}

#[test]
fn a_short_flow_works_in_webkit_and_firefox() -> Result<()> {
    run_suite("other-browsers")
}
