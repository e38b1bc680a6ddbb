//! The providers' clients and the control loop, against the fakes and a cluster in memory.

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
