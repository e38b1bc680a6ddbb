//! Tests of users, groups, roles and notifications. The entire state is verified at the end of each
//! test.

mod accounts;
mod approvals;
mod bans;
mod branding;
mod contacts;
mod destinations;
mod effects;
pub mod fixture;
mod former_factors;
mod groups;
mod hidden_miners;
mod invitations;
mod log_in;
mod luck;
pub mod moved_funds;
mod node_invitations;
mod operator_limits;
mod operators;
mod outbox;
mod payees;
mod previews;
mod price;
mod random;
mod recovery;
mod refunds;
mod restored;
mod retirement;
mod rewind;
pub mod sales;
mod second_factor;
mod securing;
mod security;
mod staff_changes;
mod stops;
mod takeover;
mod undo;
mod waiting_moves;

/// The number of restores that precede the accounts of the fixture.
const RESTORES: u64 = 0;
