//! The other groups of flows in `dashboard/e2e/flows.ts`, each with its own pool.

use anyhow::Result;

use crate::ci::browser::run_group;

#[test]
fn the_public_site_works_in_chromium() -> Result<()> {
    run_group("site")
}

#[test]
fn accounts_and_alerts_work_in_chromium() -> Result<()> {
    run_group("users")
}

#[test]
fn offline_workers_and_account_recovery_work_in_chromium() -> Result<()> {
    run_group("days")
}

#[test]
fn ownership_and_incentives_work_in_chromium() -> Result<()> {
    run_group("rewards")
}

#[test]
fn the_admin_panel_works_in_chromium() -> Result<()> {
    run_group("operators")
}

#[test]
fn a_sale_through_paypal_works_in_chromium() -> Result<()> {
    run_group("gateways")
}

#[test]
fn links_forms_and_resets_limit_access_in_chromium() -> Result<()> {
    run_group("access")
}

#[test]
fn what_an_operator_undoes_is_not_paid_in_chromium() -> Result<()> {
    run_group("undo")
}

#[test]
fn outdated_confirmations_change_nothing_in_chromium() -> Result<()> {
    run_group("confirmations")
}

#[test]
fn a_support_desk_serves_xelis_and_monero_in_chromium() -> Result<()> {
    run_group("support")
}

#[test]
fn open_pages_of_xelis_and_monero_follow_every_change_in_chromium() -> Result<()> {
    run_group("following")
}

#[test]
fn a_short_flow_works_in_webkit_and_firefox() -> Result<()> {
    run_group("other-browsers")
}
