//! The history of register operations, and its linearizability check.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use porcupine_rs::{CheckResult, Model, Operation, check_operations_timeout};

/// The search can take a long time for histories that are not linearizable.
const CHECK_TIMEOUT: Duration = Duration::from_secs(60);

/// A register operation with the value written or read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Action {
    Write(u32),
    Read(u32),
}

/// Model of a single register, whose value is unknown until the first write.
#[derive(Debug, Clone)]
struct Register;

impl Model for Register {
    type State = Option<u32>;
    type Op = Action;
    type Metadata = ();

    fn init() -> Self::State {
        None
    }

    fn step(state: &Self::State, action: &Action) -> (bool, Self::State) {
        match action {
            Action::Write(value) => (true, Some(*value)),
            Action::Read(value) => (*state == Some(*value), *state),
        }
    }
}

/// Result of the linearizability check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Linearizability {
    Linearizable,
    /// The history is not linearizable. Contains the formatted history.
    Violated(String),
    /// The search timed out.
    Undecided,
}

/// The operations of all clients. Clones share their state.
#[derive(Debug, Clone)]
pub struct History {
    started: Instant,
    operations: Arc<Mutex<Vec<Operation<Register>>>>,
}

impl Default for History {
    fn default() -> Self {
        Self { started: Instant::now(), operations: Arc::default() }
    }
}

impl History {
    /// Returns the nanoseconds since the history was created.
    pub fn now(&self) -> i64 {
        i64::try_from(self.started.elapsed().as_nanos()).unwrap_or(i64::MAX)
    }

    /// Records an operation that started at `call_time` and has completed by now.
    pub fn record_completed(&self, client_id: u32, call_time: i64, action: Action) {
        self.push(client_id, call_time, self.now(), action);
    }

    /// Records an operation that may take effect at any time after `call_time`, or never.
    pub fn record_unknown(&self, client_id: u32, call_time: i64, action: Action) {
        self.push(client_id, call_time, i64::MAX, action);
    }

    fn push(&self, client_id: u32, call_time: i64, return_time: i64, op: Action) {
        self.lock().push(Operation {
            client_id: Some(client_id),
            call_time,
            return_time,
            op,
            metadata: None,
        });
    }

    /// Returns the numbers of reads, writes, and writes with an unknown outcome.
    pub fn counts(&self) -> (usize, usize, usize) {
        let operations = self.lock();
        let count = |wanted: fn(&Operation<Register>) -> bool| {
            operations.iter().filter(|operation| wanted(operation)).count()
        };
        (
            count(|operation| matches!(operation.op, Action::Read(_))),
            count(|operation| matches!(operation.op, Action::Write(_))),
            count(|operation| operation.return_time == i64::MAX),
        )
    }

    /// Checks the history for linearizability. This can be slow, so do not call it on an async
    /// runtime thread.
    pub fn check(&self) -> Linearizability {
        let operations = self.lock().clone();
        match check_operations_timeout(&operations, CHECK_TIMEOUT) {
            CheckResult::Ok => Linearizability::Linearizable,
            CheckResult::Illegal => Linearizability::Violated(self.render()),
            CheckResult::Unknown => Linearizability::Undecided,
        }
    }

    fn render(&self) -> String {
        let mut operations = self.lock().clone();
        operations.sort_by_key(|operation| operation.call_time);
        let seconds = |time: i64| match time {
            i64::MAX => "?".to_owned(),
            time => format!("{:.6}", time as f64 / 1e9),
        };
        let line = |operation: &Operation<Register>| {
            let (call, end) = (seconds(operation.call_time), seconds(operation.return_time));
            let client = operation.client_id.unwrap_or_default();
            format!("{call} to {end} client {client} {:?}", operation.op)
        };
        operations.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Operation<Register>>> {
        self.operations.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history(operations: &[(i64, i64, Action)]) -> History {
        let history = History::default();
        for (client, (call, end, action)) in (0..).zip(operations) {
            history.push(client, *call, *end, *action);
        }
        history
    }

    #[test]
    fn stale_read_is_a_violation() {
        let stale =
            history(&[(0, 1, Action::Write(1)), (2, 3, Action::Write(2)), (4, 5, Action::Read(1))]);
        assert!(matches!(stale.check(), Linearizability::Violated(_)));
        let current =
            history(&[(0, 1, Action::Write(1)), (2, 5, Action::Write(2)), (4, 5, Action::Read(1))]);
        assert_eq!(current.check(), Linearizability::Linearizable);
    }

    #[test]
    fn unknown_write_may_apply_late_or_never_but_not_twice() {
        let open = (2, i64::MAX, Action::Write(2));
        let late = history(&[
            (0, 1, Action::Write(1)),
            open,
            (4, 5, Action::Read(1)),
            (6, 7, Action::Read(2)),
        ]);
        assert_eq!(late.check(), Linearizability::Linearizable);
        let never = history(&[(0, 1, Action::Write(1)), open, (4, 5, Action::Read(1))]);
        assert_eq!(never.check(), Linearizability::Linearizable);
        let twice = history(&[
            (0, 1, Action::Write(1)),
            open,
            (4, 5, Action::Read(2)),
            (6, 7, Action::Write(3)),
            (8, 9, Action::Read(2)),
        ]);
        assert!(matches!(twice.check(), Linearizability::Violated(_)));
    }

    #[test]
    fn read_of_unwritten_value_is_a_violation() {
        let invented = history(&[(0, 1, Action::Write(1)), (2, 3, Action::Read(9))]);
        assert!(matches!(invented.check(), Linearizability::Violated(_)));
    }

    #[test]
    fn long_history_with_unknown_writes_is_checked_in_time() {
        let history = History::default();
        let mut time = 0;
        for value in 0..200_u32 {
            time += 10;
            match value % 8 {
                7 => history.push(1, time, i64::MAX, Action::Write(value)),
                _ => history.push(1, time, time + 5, Action::Write(value)),
            }
            let last = if value % 8 == 7 { value - 1 } else { value };
            history.push(2, time + 6, time + 8, Action::Read(last));
        }
        assert_eq!(history.counts(), (200, 200, 25));
        assert_eq!(history.check(), Linearizability::Linearizable);
    }
}
