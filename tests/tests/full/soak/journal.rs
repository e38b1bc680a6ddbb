//! What happened in a run. A violation does not end it, so that one run shows all of them.

use std::collections::BTreeMap;
use std::fmt::Display;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use super::plan::Plan;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Phase {
    #[default]
    Opening,
    Calm,
    Rough,
    /// The miners have left, and the pool pays what it owes.
    Settling,
}

pub struct Journal {
    start: Instant,
    entries: Mutex<Entries>,
}

#[derive(Default)]
struct Entries {
    phase: Phase,
    counts: BTreeMap<String, u64>,
    summary: Vec<String>,
    violations: Vec<String>,
}

impl Journal {
    pub fn start() -> Self {
        Self { start: Instant::now(), entries: Mutex::default() }
    }

    pub fn phase(&self) -> Phase {
        lock(&self.entries).phase
    }

    pub fn enter(&self, phase: Phase) {
        lock(&self.entries).phase = phase;
        self.note(format!("phase {phase:?}"));
    }

    pub fn note(&self, text: impl Display) {
        println!("{} {text}", self.time());
    }

    pub fn violation(&self, text: impl Display) {
        self.note(format!("VIOLATION: {text}"));
        lock(&self.entries).violations.push(format!("{} {text}", self.time()));
    }

    /// Records a violation unless the condition holds.
    pub fn require(&self, condition: bool, text: impl Display) {
        if !condition {
            self.violation(text);
        }
    }

    /// Adds to one of the summary's counts.
    pub fn count(&self, subject: &str, amount: u64) {
        *lock(&self.entries).counts.entry(subject.to_owned()).or_default() += amount;
    }

    pub fn counted(&self, subject: &str) -> u64 {
        lock(&self.entries).counts.get(subject).copied().unwrap_or(0)
    }

    /// Adds a line to the summary.
    pub fn summarize(&self, line: String) {
        lock(&self.entries).summary.push(line);
    }

    /// Returns the violations.
    pub fn print_summary(&self, plan: &Plan) -> Vec<String> {
        let entries = lock(&self.entries);
        let (seed, calm, rough) = (plan.seed, plan.calm.len(), plan.rough.len());
        let (time, violations) = (self.time(), entries.violations.len());
        println!(
            "\nSeed {seed}, {time}, {calm} calm and {rough} rough steps: {violations} violations"
        );
        entries.summary.iter().for_each(|line| println!("  {line}"));
        entries.counts.iter().for_each(|(subject, count)| println!("  {subject}: {count}"));
        entries.violations.clone()
    }

    /// Returns the time since the start of the run.
    pub fn seconds(&self) -> u64 {
        self.start.elapsed().as_secs()
    }

    fn time(&self) -> String {
        let seconds = self.seconds();
        format!("{:02}:{:02}", seconds / 60, seconds % 60)
    }
}

/// Locks a mutex that a failed task may have poisoned, so that the summary is still printed.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
