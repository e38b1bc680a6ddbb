//! Tests of cluster-wide daemon access with failing daemons and links.

mod cluster;
mod codec;
mod fakes;
mod fixture;
mod server;
mod submissions;
mod tips;
