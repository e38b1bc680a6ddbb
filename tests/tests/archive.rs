//! Tests archiving and pruning, with in-process archivers and with a cluster of real nodes.

mod backups;
mod coins;
mod keepers;
mod nodes;
mod queries;
mod scene;
