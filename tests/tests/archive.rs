//! Tests archiving and pruning, with in-process archivers and with a cluster of real nodes.

mod archivers;
mod backups;
mod coins;
mod fixture;
mod nodes;
mod queries;
mod sizes;
