//! The hasher's Prometheus metrics, which the node exports.

use prometheus::core::Collector;
use prometheus::{IntCounter, IntCounterVec, IntGauge, Opts, Registry};

use super::{HashError, Status};
use crate::Hash;

pub(super) struct Metrics {
    up: IntGauge,
    fast_mode: IntGauge,
    jit: IntGauge,
    seeds_ready: IntGauge,
    resident_bytes: IntGauge,
    pub(super) restarts: IntCounter,
    requests: IntCounterVec,
}

impl Metrics {
    pub(super) fn register(registry: &Registry) -> prometheus::Result<Self> {
        let gauge = |name: &str, help: &str| register(registry, IntGauge::new(name, help)?);
        let restarts = IntCounter::new(
            "raftpool_hasher_restarts_total",
            "Restarts of the RandomX hasher after a failure",
        )?;
        let requests =
            Opts::new("raftpool_hasher_requests_total", "RandomX hash requests, by result");
        Ok(Self {
            up: gauge(
                "raftpool_hasher_up",
                "1 if the RandomX hasher is running and has passed its self-test",
            )?,
            fast_mode: gauge(
                "raftpool_hasher_fast_mode",
                "1 if the current RandomX seed has a dataset, 0 in light mode",
            )?,
            jit: gauge(
                "raftpool_hasher_jit",
                "1 if the RandomX hasher uses the JIT compiler, 0 if it uses the interpreter",
            )?,
            seeds_ready: gauge(
                "raftpool_hasher_seeds_ready",
                "Seeds for which the RandomX hasher can compute hashes",
            )?,
            resident_bytes: gauge(
                "raftpool_hasher_resident_memory_bytes",
                "Resident memory of the RandomX hasher, including huge pages",
            )?,
            restarts: register(registry, restarts)?,
            requests: register(registry, IntCounterVec::new(requests, &["result"])?)?,
        })
    }

    pub(super) fn update(&self, status: &Status) {
        self.up.set(status.is_up.into());
        self.fast_mode.set(status.is_fast.into());
        self.jit.set(status.is_jit.into());
        self.seeds_ready.set(status.ready_seeds.len() as i64);
        self.resident_bytes.set(status.resident_bytes.try_into().unwrap_or(i64::MAX));
    }

    pub(super) fn count(&self, result: &Result<Hash, HashError>) {
        let result = match result {
            Ok(_) => "ok",
            Err(HashError::InvalidBlob) => "invalid_blob",
            Err(HashError::UnknownSeed) => "unknown_seed",
            Err(HashError::NotReady) => "not_ready",
            Err(HashError::ChildFailed) => "failed",
        };
        self.requests.with_label_values(&[result]).inc();
    }
}

fn register<C: Collector + Clone + 'static>(
    registry: &Registry,
    metric: C,
) -> prometheus::Result<C> {
    registry.register(Box::new(metric.clone()))?;
    Ok(metric)
}
