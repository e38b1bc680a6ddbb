//! Payments through PayPal and Stripe: gateways, destinations and sales.

pub(crate) mod admin;
pub mod destination_types;
pub mod provider_fees;
pub mod queue;
pub mod sale_types;
pub(crate) mod sales;
pub(crate) mod sales_export;
pub mod types;
