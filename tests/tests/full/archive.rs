//! The archive with real nodes, a bucket and DuckDB.

mod nodes;
mod queries;
mod sizes;
