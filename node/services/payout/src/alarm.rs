//! Alarms that need an operator's attention. An alarm stays active until its condition is observed
//! to have ended.

use std::collections::BTreeMap;
use std::sync::Arc;

use parking_lot::Mutex;
use prometheus::IntGaugeVec;
use raftpool_alarms::Source;
pub use raftpool_alarms::{Alarm, AlarmKind};

/// The detail and start time of each active alarm, by kind and scope.
type ActiveAlarms = BTreeMap<(AlarmKind, u64), (String, u64)>;

/// A handle to one control loop's alarms, which raises and clears them within one scope.
pub struct Alarms {
    active: Arc<Mutex<ActiveAlarms>>,
    /// A payout ID, so that one payout's progress does not clear another's alarm, or 0 for all
    /// other alarms.
    scope: u64,
    control_loop: &'static str,
    gauge: IntGaugeVec,
}

impl Alarms {
    pub(crate) fn new(control_loop: &'static str, gauge: IntGaugeVec) -> Self {
        for kind in AlarmKind::raised_by(Source::Payout) {
            gauge.with_label_values(&[control_loop, kind.as_str()]).set(0);
        }
        Self { active: Arc::default(), scope: 0, control_loop, gauge }
    }

    /// Returns a handle to the same alarms with a different scope.
    pub(crate) fn scoped(&self, scope: u64) -> Arc<Self> {
        Arc::new(Self {
            active: self.active.clone(),
            scope,
            control_loop: self.control_loop,
            gauge: self.gauge.clone(),
        })
    }

    /// Raises an alarm, or updates the detail of an active one.
    pub(crate) fn raise(&self, kind: AlarmKind, detail: String, now_ms: u64) {
        debug_assert_eq!(kind.source(), Source::Payout, "{kind} has no gauge here");
        let mut active = self.active.lock();
        let (old, _) = active.entry((kind, self.scope)).or_insert_with(|| (String::new(), now_ms));
        if *old != detail {
            tracing::error!(reconciler = self.control_loop, alarm = %kind, detail, "payout alarm");
            *old = detail;
        }
        self.gauge.with_label_values(&[self.control_loop, kind.as_str()]).set(1);
    }

    pub(crate) fn clear(&self, kind: AlarmKind) {
        self.clear_where(|key| key == (kind, self.scope));
    }

    /// Clears every alarm of one scope.
    pub(crate) fn clear_scope(&self, scope: u64) {
        self.clear_where(|(_, other)| other == scope);
    }

    /// Clears all alarms. Called when this node loses leadership.
    pub(crate) fn clear_all(&self) {
        self.clear_where(|_| true);
    }

    fn clear_where(&self, should_clear: impl Fn((AlarmKind, u64)) -> bool) {
        let mut active = self.active.lock();
        let cleared: Vec<_> = active.keys().copied().filter(|key| should_clear(*key)).collect();
        for key @ (kind, _) in cleared {
            let since_ms = active.remove(&key).map(|(_, since_ms)| since_ms);
            if active.keys().all(|(other, _)| *other != kind) {
                let reconciler = self.control_loop;
                tracing::info!(reconciler, alarm = %kind, since_ms, "payout alarm cleared");
                self.gauge.with_label_values(&[self.control_loop, kind.as_str()]).set(0);
            }
        }
    }

    /// Returns one alarm per active kind, combining the details of all scopes.
    pub fn list(&self) -> Vec<Alarm> {
        let mut alarms: Vec<Alarm> = Vec::new();
        for ((kind, _), (detail, _)) in self.active.lock().iter() {
            match alarms.last_mut().filter(|last| last.kind == *kind) {
                Some(last) if last.detail.contains(detail) => {}
                Some(last) => last.detail = format!("{}; {detail}", last.detail),
                None => alarms.push(Alarm::new(*kind, detail)),
            }
        }
        alarms
    }
}
