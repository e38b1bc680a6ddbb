//! The rules of users, groups, roles and notices. The whole state is verified when a test ends.

mod accounts;
mod approvals;
mod bans;
pub mod books;
mod branding;
mod contacts;
mod groups;
mod intruder;
mod invitations;
mod log_in;
mod operators;
mod outbox;
mod price;
mod random;
mod rewind;
pub mod sales;
mod security;
