//! Archiving and pruning, with in-process archivers.

mod archivers;
mod backups;
mod coins;
mod fixture;
