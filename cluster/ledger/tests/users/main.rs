//! The rules of users, groups, roles and notices. The whole state is verified when a test ends.

// What tests are made of may stop a test like the tests themselves.
#![allow(clippy::unwrap_used)]

mod accounts;
mod books;
mod contacts;
mod groups;
mod log_in;
mod operators;
mod outbox;
mod random;
