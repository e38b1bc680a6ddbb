//! Checks the table, and the files that derive from it.

#![forbid(unsafe_code)]

mod generated;
mod table;
