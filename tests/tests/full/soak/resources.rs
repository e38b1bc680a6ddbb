//! Checks that each node's memory, open files, threads and data directory level off.
//!
//! A leak raises the lowest value of a period, which a burst of work does not. The lowest value in the
//! last third of a process's life is therefore compared with that of its middle third.

use std::collections::BTreeMap;
use std::fs::read_dir;
use std::os::unix::fs::MetadataExt;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use raftpool_tests::cluster::Member;
use raftpool_tests::files::files_under;
use raftpool_tests::processes::anonymous_kib;

use super::journal::{Journal, lock};
use super::stage::{SURVIVOR, Stage};
use super::threads::ThreadCounter;

const INTERVAL: Duration = Duration::from_secs(5);
/// A process that has lived for less than three minutes is still filling its caches.
const SAMPLES_MIN: usize = 36;
const SAMPLES_PER_NOTE: usize = 60;
/// Each resource, and by how much it may grow.
const GROWTH_MAX: [(&str, u64); 4] =
    [("MiB of memory", 24), ("open files", 16), ("threads", 8), ("KiB of data", 12 << 10)];

/// In the order of [`GROWTH_MAX`].
type Sample = [u64; 4];

/// The samples of each process, by node and process ID.
#[derive(Default)]
pub struct Resources(Mutex<BTreeMap<(u64, u32), Vec<Sample>>>);

impl Resources {
    pub fn judge(&self, journal: &Journal) {
        for ((node_id, _), samples) in lock(&self.0).iter() {
            if samples.len() < SAMPLES_MIN {
                continue;
            }
            let third = samples.len() / 3;
            let mut figures = Vec::new();
            for (index, (unit, growth_max)) in GROWTH_MAX.into_iter().enumerate() {
                let lowest = |part: &[Sample]| part.iter().map(|it| it[index]).min().unwrap_or(0);
                let (middle, last) =
                    (lowest(&samples[third..2 * third]), lowest(&samples[2 * third..]));
                let figure = format!("{middle} to {last} {unit}");
                let violation = format!("node {node_id} does not level off: it grew from {figure}");
                journal.require(last <= middle + growth_max, violation);
                figures.push(figure);
            }
            if *node_id == SURVIVOR {
                let minutes = samples.len() as u64 * INTERVAL.as_secs() / 60;
                journal.summarize(format!("Node {node_id}, {minutes} min: {}", figures.join(", ")));
            }
        }
    }
}

pub async fn sample(stage: Arc<Stage>) -> Result<()> {
    let mut threads = ThreadCounter::default();
    loop {
        for member in stage.pool.members() {
            // A node can exit at any moment.
            if let Ok((process_id, sample)) = measure(&member, &mut threads).await {
                let mut processes = lock(&stage.resources.0);
                let samples = processes.entry((member.id, process_id)).or_default();
                samples.push(sample);
                if member.id == SURVIVOR && samples.len().is_multiple_of(SAMPLES_PER_NOTE) {
                    let figures = sample.iter().zip(GROWTH_MAX);
                    let figures = figures.map(|(value, (unit, _))| format!("{value} {unit}"));
                    let figures = Vec::from_iter(figures).join(", ");
                    stage.journal.note(format!("node {SURVIVOR} has {figures}"));
                }
            }
        }
        tokio::time::sleep(INTERVAL).await;
    }
}

async fn measure(member: &Member, threads: &mut ThreadCounter) -> Result<(u32, Sample)> {
    let process_id = member.process.id().await.context("the node does not run")?;
    let open_files = read_dir(format!("/proc/{process_id}/fd"))?.count() as u64;
    let threads = threads.count(process_id, Instant::now())?;
    // Snapshots share their files with the state.
    let mut lengths = BTreeMap::new();
    for file in files_under(&member.data_directory(), |name| name.starts_with("damaged-"))? {
        lengths.extend(file.metadata().ok().map(|metadata| (metadata.ino(), metadata.len())));
    }
    let (memory_kib, data_bytes) = (anonymous_kib(process_id)?, lengths.values().sum::<u64>());
    Ok((process_id, [memory_kib >> 10, open_files, threads, data_bytes >> 10]))
}
