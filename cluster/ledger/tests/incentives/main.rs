//! Rebates, commissions and bonuses. The whole state is verified when a test ends.

// What tests are made of may stop a test like the tests themselves.
#![allow(clippy::unwrap_used)]

// What is about notices is of no use here.
#[allow(dead_code, unused_imports)]
#[path = "../users/books.rs"]
mod books;
mod days;
mod pool;
mod refusals;
mod simulated;
mod steps;
