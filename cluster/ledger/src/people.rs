//! The sixth layer: what users, address owners and operators manage. It transfers no funds itself.

pub mod branding;
pub mod groups;
pub mod node_invitations;
pub mod notifications;
pub mod operators;
pub(crate) mod owners;
pub(crate) mod payees;
pub(crate) mod sweep;
pub(crate) mod trust;
pub mod users;
