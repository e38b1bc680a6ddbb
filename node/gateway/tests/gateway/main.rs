//! Tests of the provider clients and the driver, against the fakes and an in-memory cluster.

#![allow(clippy::unwrap_used, reason = "helpers of tests")]

mod crashes;
mod descriptions;
mod keyless;
mod providers;
mod reconciliation;
mod refunds;
mod rejections;
mod sales;
mod scene;
mod stripe;
