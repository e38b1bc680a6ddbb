//! Clusters with separate hosts, wrong clocks and unusable certificates.

mod certificates;
mod clocks;
mod damaged_ca;
mod failover_by_dns;
mod pool_name;
