//! Samples the usage of the data and backup volumes, and exports when each will be full.
//!
//! It is a task of its own because a backup directory on a network mount can block indefinitely.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use prometheus::{IntGauge, Registry};

use super::gauges::SharedGauges;
use crate::config::Config;
use crate::host::disk::{Space, Usage};
use crate::system::now_ms;

const INTERVAL: Duration = Duration::from_secs(60);
/// File in the data directory that keeps the history across restarts.
const FILE_NAME: &str = "disk-usage.json";

#[derive(Clone)]
pub(super) struct DiskWatch {
    file: PathBuf,
    /// The data directory, and then that of the backups.
    volumes: Vec<(PathBuf, IntGauge)>,
    reported: SharedGauges,
}

impl DiskWatch {
    pub(super) fn new(
        config: &Config,
        registry: &Registry,
        reported: SharedGauges,
    ) -> prometheus::Result<Self> {
        let data = IntGauge::new(
            "raftpool_disk_until_full_seconds",
            "Forecast time until the file system of the data directory is full, or 0 if it is not \
             growing or was observed for less than 2 days",
        )?;
        let backup = IntGauge::new(
            "raftpool_backup_disk_until_full_seconds",
            "Forecast time until the file system of the backup directory is full, or 0 if it is \
             not growing or was observed for less than 2 days",
        )?;
        registry.register(Box::new(data.clone()))?;
        registry.register(Box::new(backup.clone()))?;
        let directory = &config.raw.node.data_directory;
        let volumes = vec![(directory.clone(), data), (config.backup_directory().into(), backup)];
        let file = directory.join(FILE_NAME);
        Ok(Self { file, volumes, reported })
    }

    pub(super) async fn run(self) {
        loop {
            let watch = self.clone();
            // The panic hook has already printed any panic, and the next sample is independent.
            let _ = tokio::task::spawn_blocking(move || watch.sample(now_ms(), Space::of)).await;
            tokio::time::sleep(INTERVAL).await;
        }
    }

    fn sample(&self, now_ms: u64, space_of: impl Fn(&Path) -> io::Result<Space>) {
        let bytes = std::fs::read(&self.file).unwrap_or_default();
        let before: BTreeMap<String, Usage> = serde_json::from_slice(&bytes).unwrap_or_default();
        let mut after = BTreeMap::new();
        let mut forecasts = [None; 2];
        for ((directory, gauge), forecast) in self.volumes.iter().zip(&mut forecasts) {
            let key = directory.display().to_string();
            let mut usage = before.get(&key).cloned().unwrap_or_default();
            let full_in_ms = space_of(directory).ok().and_then(|space| {
                usage.observe(now_ms, space.size_bytes.saturating_sub(space.free_bytes));
                usage.full_in_ms(space.free_bytes)
            });
            gauge.set(full_in_ms.map_or(0, |ms| (ms / 1_000).max(1).cast_signed()));
            *forecast = full_in_ms.map(|ms| ms.max(1_000));
            after.insert(key, usage);
        }
        self.reported.lock().disk_full_in_ms = forecasts[0];
        self.reported.lock().backup_disk_full_in_ms = forecasts[1];
        if after != before
            && let Ok(text) = serde_json::to_vec(&after)
            && let Err(error) = crate::host::files::write(&self.file, &text)
        {
            tracing::warn!(%error, "cannot save the disk usage history");
        }
    }
}

#[cfg(test)]
mod tests {
    use raftpool_base::time::DAY_MS;

    use super::*;

    fn watch(directory: &Path) -> (DiskWatch, IntGauge) {
        let gauge = IntGauge::new("until_full_seconds", "help").unwrap();
        let watch = DiskWatch {
            file: directory.join(FILE_NAME),
            volumes: vec![(directory.to_owned(), gauge.clone())],
            reported: SharedGauges::default(),
        };
        (watch, gauge)
    }

    #[test]
    fn alert_clears_after_each_runbook_fix() {
        const PERIOD_MS: u64 = DAY_MS / 4;
        let directory = tempfile::tempdir().unwrap();
        let (watch, gauge) = watch(directory.path());
        let is_firing = |period: u64, used_gib: u64, size_gib: u64| {
            let space =
                Space { free_bytes: (size_gib - used_gib) << 30, size_bytes: size_gib << 30 };
            watch.sample(period * PERIOD_MS, |_| Ok(space));
            // The condition of DiskFillingUp.
            (1..14 * 86_400).contains(&gauge.get())
        };
        // The disk gains 1 GiB in each period, so 56 GiB last for 14 days.
        assert!((0..=64).all(|period| !is_firing(period, period, 120)));
        assert!(is_firing(65, 65, 120));
        let history = std::fs::read(&watch.file).unwrap();
        assert!(!is_firing(65, 65, 200), "the disk was enlarged");
        assert!(is_firing(65, 65, 120));
        assert!(!is_firing(65, 20, 120), "files were deleted");

        std::fs::write(&watch.file, history).unwrap();
        let cleared = (66..=65 + 12 * 4).find(|period| !is_firing(*period, 65, 66));
        assert!(cleared.is_some(), "the growth stopped 12 days ago");
    }

    #[test]
    fn saved_history_yields_a_forecast_after_restart() {
        let directory = tempfile::tempdir().unwrap();
        let (watch, gauge) = watch(directory.path());
        std::fs::write(&watch.file, "damaged").unwrap();
        watch.sample(0, Space::of);
        assert_eq!(gauge.get(), 0);

        let bytes = std::fs::read(&watch.file).unwrap();
        let mut saved: BTreeMap<String, Usage> = serde_json::from_slice(&bytes).unwrap();
        let usage = saved.values_mut().next().unwrap();
        (0..10).for_each(|day| usage.observe(day * DAY_MS, day << 50));
        std::fs::write(&watch.file, serde_json::to_vec(&saved).unwrap()).unwrap();
        watch.sample(10 * DAY_MS, Space::of);
        assert!((1..86_400).contains(&gauge.get()), "{}", gauge.get());
        assert!(watch.reported.lock().disk_full_in_ms.is_some_and(|ms| ms < DAY_MS));
    }
}
