//! Clusters with separate hosts, wrong clocks, unusable certificates and untrusted regions.

mod certificates;
mod clocks;
mod damaged_ca;
mod dns_limit;
mod downtime;
mod failover_by_dns;
mod links;
mod pool_name;
mod regions;
