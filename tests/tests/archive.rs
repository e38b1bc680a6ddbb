//! Archiving and pruning: keepers in one process, and a cluster of real nodes.

mod backups;
mod coins;
mod keepers;
mod nodes;
mod queries;
mod scene;
