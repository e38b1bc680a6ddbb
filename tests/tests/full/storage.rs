//! Damaged devices and remote backups.

mod awkward_bucket;
mod damaged_device;
mod low_disk;
mod random_damage;
mod remote_backups;
