//! The hasher's caches and datasets, and the background threads that build them.

use std::sync::Arc;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

use raftpool_base::error::chain;

use super::plan::{self, SeedState, Step};
use super::{Event, ServeError, spawn};
use crate::engine::{self, Engine, EngineError, Pages};
use crate::memory::{self, Memory};
use crate::protocol::Report;
use crate::seeds::{Role, Seeds};
use crate::{Mode, Seed};

/// Lower priority than hashing, but not the lowest: a saturated light mode must not starve the
/// build that would relieve it.
const DATASET_NICE: i32 = 10;
/// Delay before a failed build is retried. The seed is hashed in light mode meanwhile.
const DATASET_RETRY_DELAY: Duration = Duration::from_secs(600);

/// The result of a background thread.
pub(super) enum BuildResult {
    SelfTest(Result<(), EngineError>),
    Cache(Seed, Result<Engine, EngineError>),
    Dataset(Seed, Pages, Result<Engine, EngineError>),
}

/// Builds at most one cache and one dataset at a time.
pub(super) struct Store {
    mode: Mode,
    is_jit: bool,
    events: SyncSender<Event>,
    /// In order of priority.
    entries: Vec<Entry>,
    is_self_tested: bool,
    is_building_cache: bool,
    is_building_dataset: bool,
    have_huge_pages_failed: bool,
    dataset_failure: Option<(Instant, String)>,
}

struct Entry {
    seed: Seed,
    role: Role,
    role_since: Instant,
    light: Option<Arc<Engine>>,
    fast: Option<Arc<Engine>>,
}

impl Store {
    /// Starts the self-test; no seed is built until it has passed.
    pub(super) fn start(mode: Mode, events: SyncSender<Event>) -> Result<Self, ServeError> {
        let is_jit = engine::is_jit_usable();
        spawn("self-test", &events, move || {
            Event::Built(BuildResult::SelfTest(engine::self_test(is_jit)))
        })?;
        Ok(Self {
            mode,
            is_jit,
            events,
            entries: Vec::new(),
            is_self_tested: false,
            is_building_cache: false,
            is_building_dataset: false,
            have_huge_pages_failed: false,
            dataset_failure: None,
        })
    }

    /// Keeps the caches and datasets of these seeds and drops all others.
    pub(super) fn set_seeds(&mut self, seeds: &Seeds) {
        let old_entries = std::mem::take(&mut self.entries);
        for (role, seed) in seeds.iter() {
            let old = old_entries.iter().find(|entry| entry.seed == seed);
            let unchanged = old.filter(|old| old.role == role);
            self.entries.push(Entry {
                seed,
                role,
                role_since: unchanged.map_or_else(Instant::now, |old| old.role_since),
                light: old.and_then(|old| old.light.clone()),
                fast: old.and_then(|old| old.fast.clone()),
            });
        }
    }

    /// Stores a result, unless its seed was dropped in the meantime. Every failure is fatal except
    /// that of a dataset, because light mode still works without one.
    pub(super) fn finish(&mut self, built: BuildResult) -> Result<(), EngineError> {
        match built {
            BuildResult::SelfTest(result) => {
                result?;
                self.is_self_tested = true;
            }
            BuildResult::Cache(seed, result) => {
                self.is_building_cache = false;
                let engine = result?;
                if let Some(entry) = self.entry(&seed) {
                    entry.light = Some(Arc::new(engine));
                }
            }
            BuildResult::Dataset(seed, pages, result) => {
                self.is_building_dataset = false;
                self.dataset_failure = None;
                match (result, self.entry(&seed)) {
                    (Ok(engine), Some(entry)) => entry.fast = Some(Arc::new(engine)),
                    (Ok(_), None) => {}
                    (Err(_), _) if pages == Pages::Huge => self.have_huge_pages_failed = true,
                    (Err(error), _) => self.dataset_failure = Some((Instant::now(), chain(&error))),
                }
            }
        }
        Ok(())
    }

    /// Starts the builds that are due, or releases a dataset.
    pub(super) fn advance(&mut self) -> Result<(), ServeError> {
        if !self.is_self_tested {
            return Ok(());
        }
        let mut memory = Memory::read();
        if self.have_huge_pages_failed {
            memory.huge_bytes = 0;
        }
        self.build_cache(memory.pages_for_cache())?;
        let failure = self.dataset_failure.as_ref();
        let is_delayed = failure.is_some_and(|(time, _)| time.elapsed() < DATASET_RETRY_DELAY);
        let can_build = !self.is_building_dataset && !is_delayed;
        let seeds: Vec<SeedState> = self.entries.iter().map(Entry::state).collect();
        match plan::next_step(self.mode, &seeds, memory, can_build) {
            Some(Step::Build(index, pages)) => self.build_dataset(index, pages)?,
            Some(Step::Release(index)) => self.entries[index].fast = None,
            None => {}
        }
        Ok(())
    }

    /// Returns the fastest engine of each ready seed.
    pub(super) fn engines(&self) -> Vec<(Seed, Arc<Engine>)> {
        let ready = |entry: &Entry| Some((entry.seed, Arc::clone(entry.fastest()?)));
        self.entries.iter().filter_map(ready).collect()
    }

    pub(super) fn report(&self) -> Report {
        let current = self.entries.iter().find(|entry| entry.role == Role::Current);
        let pages = current.and_then(Entry::fastest).map(|engine| engine.pages());
        Report {
            process_id: std::process::id(),
            is_self_tested: self.is_self_tested,
            is_jit: self.is_jit,
            ready_seeds: self.engines().iter().map(|(seed, _)| seed.to_vec()).collect(),
            is_fast: current.is_some_and(|entry| entry.fast.is_some()),
            is_building_dataset: self.is_building_dataset,
            has_huge_pages: pages == Some(Pages::Huge),
            resident_bytes: memory::resident_bytes(),
            dataset_error: self.dataset_failure.as_ref().map(|(_, error)| error.clone()),
        }
    }

    fn entry(&mut self, seed: &Seed) -> Option<&mut Entry> {
        self.entries.iter_mut().find(|entry| entry.seed == *seed)
    }

    fn build_cache(&mut self, pages: Pages) -> Result<(), ServeError> {
        let missing = self.entries.iter().find(|entry| entry.light.is_none());
        let Some(entry) = missing.filter(|_| !self.is_building_cache) else {
            return Ok(());
        };
        let (seed, is_jit) = (entry.seed, self.is_jit);
        self.is_building_cache = true;
        spawn("cache", &self.events, move || {
            Event::Built(BuildResult::Cache(seed, Engine::light(&seed, is_jit, pages)))
        })
    }

    fn build_dataset(&mut self, index: usize, pages: Pages) -> Result<(), ServeError> {
        let seed = self.entries[index].seed;
        let Some(light) = self.entries[index].light.clone() else {
            return Ok(());
        };
        self.is_building_dataset = true;
        spawn("dataset", &self.events, move || {
            // On Linux this affects only the calling thread. A failure is harmless.
            let _ = rustix::process::setpriority_process(None, DATASET_NICE);
            Event::Built(BuildResult::Dataset(seed, pages, light.to_fast(pages)))
        })
    }
}

impl Entry {
    fn fastest(&self) -> Option<&Arc<Engine>> {
        self.fast.as_ref().or(self.light.as_ref())
    }

    fn state(&self) -> SeedState {
        SeedState {
            role: self.role,
            time_in_role: self.role_since.elapsed(),
            has_cache: self.light.is_some(),
            dataset: self.fast.as_ref().map(|engine| engine.pages()),
        }
    }
}
