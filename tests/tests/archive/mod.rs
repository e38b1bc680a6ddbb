//! Archiving and pruning: keepers in one process, and a cluster of real nodes.

mod coins;
mod backups;
mod keepers;
mod nodes;
mod queries;
mod scene;
