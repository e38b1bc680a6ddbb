//! Tests of the provider clients and the driver, against the fakes and an in-memory cluster.

#![allow(clippy::unwrap_used, reason = "helpers of tests")]

mod api_schema;
mod crashes;
mod fixture;
mod keyless;
mod providers;
mod races;
mod reconciliation;
mod refunds;
mod rejections;
mod sales;
mod schedule;
mod sellers;
mod stripe;
mod waits;
