//! Damaged devices and remote backups.

mod damaged_device;
mod random_damage;
mod remote_backups;
