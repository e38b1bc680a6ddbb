//! Runs the tool on a small workspace.

#![allow(clippy::unwrap_used)]

mod external;
