//! Decides which dataset to build or release, based on the mode and the available memory.
//!
//! If two datasets fit, the next seed's is built in advance. If only one fits, it stays with the
//! current seed until the seed changes, and the hasher then uses light mode while it rebuilds.

use std::time::Duration;

use crate::Mode;
use crate::engine::Pages;
use crate::memory::{CACHE_BYTES, DATASET_BYTES, MIB, Memory};
use crate::seeds::Role;

/// Memory that must remain available to the node and other processes after building a dataset.
const HEADROOM_BYTES: u64 = 512 * MIB;
/// A dataset is released when available memory falls below this. It is less than the headroom, so
/// the dataset is not rebuilt immediately.
const PRESSURE_BYTES: u64 = 256 * MIB;
/// One cache per seed role.
const CACHES_MAX: u64 = 3;
/// How long the previous seed keeps its dataset, because daemons may briefly disagree on the seed.
const PREVIOUS_DATASET_LIFETIME: Duration = Duration::from_secs(60);

/// The state of one seed.
#[derive(Debug, Clone, Copy)]
pub(super) struct SeedState {
    pub(super) role: Role,
    pub(super) time_in_role: Duration,
    pub(super) has_cache: bool,
    pub(super) dataset: Option<Pages>,
}

/// An action on the dataset of the seed with this index.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Step {
    Build(usize, Pages),
    Release(usize),
}

/// Returns the next action, if any. `seeds` must be in priority order.
pub(super) fn next_step(
    mode: Mode,
    seeds: &[SeedState],
    memory: Memory,
    can_build: bool,
) -> Option<Step> {
    let is_low = memory.available_bytes.is_some_and(|bytes| bytes < PRESSURE_BYTES);
    let surplus = seeds.iter().rposition(|seed| {
        let is_expired =
            seed.role == Role::Previous && seed.time_in_role >= PREVIOUS_DATASET_LIFETIME;
        let is_required = mode == Mode::Fast && seed.role == Role::Current;
        // Other processes cannot use released huge pages as ordinary memory.
        let relieves_pressure = is_low && !is_required && seed.dataset == Some(Pages::Normal);
        (is_expired && seed.dataset.is_some()) || relieves_pressure
    });
    if let Some(index) = surplus {
        return Some(Step::Release(index));
    }
    if mode == Mode::Light || !can_build {
        return None;
    }
    let lacks_dataset = |seed: &SeedState| seed.role != Role::Previous && seed.dataset.is_none();
    let index = seeds.iter().position(lacks_dataset)?;
    if !seeds[index].has_cache {
        return None;
    }
    if let Some(pages) = pages_for_dataset(seeds, memory) {
        return Some(Step::Build(index, pages));
    }
    if seeds[index].role != Role::Current {
        return None;
    }
    match seeds.iter().rposition(|seed| seed.dataset.is_some()) {
        Some(other) => Some(Step::Release(other)),
        None => (mode == Mode::Fast).then_some(Step::Build(index, Pages::Normal)),
    }
}

/// Returns the page type for another dataset, or `None` if it does not fit.
fn pages_for_dataset(seeds: &[SeedState], memory: Memory) -> Option<Pages> {
    if memory.huge_bytes >= DATASET_BYTES {
        return Some(Pages::Huge);
    }
    let caches = seeds.iter().filter(|seed| seed.has_cache).count() as u64;
    let future_caches_bytes = CACHES_MAX.saturating_sub(caches) * CACHE_BYTES;
    let required_bytes = DATASET_BYTES + future_caches_bytes + HEADROOM_BYTES;
    (memory.available_bytes? >= required_bytes).then_some(Pages::Normal)
}

#[cfg(test)]
mod tests {
    use super::Step::{Build, Release};
    use super::*;
    use crate::Mode::{Auto, Fast, Light};
    use crate::engine::Pages::{Huge, Normal};
    use crate::seeds::Role::{Current, Next, Previous};

    fn light(role: Role) -> SeedState {
        SeedState { role, time_in_role: Duration::ZERO, has_cache: true, dataset: None }
    }

    fn fast(role: Role) -> SeedState {
        SeedState { dataset: Some(Normal), ..light(role) }
    }

    fn step(mode: Mode, seeds: &[SeedState], available_mib: u64) -> Option<Step> {
        let memory = Memory { available_bytes: Some(available_mib * MIB), huge_bytes: 0 };
        next_step(mode, seeds, memory, true)
    }

    #[test]
    fn auto_mode_builds_a_dataset_only_if_it_fits() {
        let seeds = [light(Current)];
        assert_eq!(step(Auto, &seeds, 3104), Some(Build(0, Normal)));
        assert_eq!(step(Auto, &seeds, 3103), None);
        assert_eq!(step(Fast, &seeds, 1000), Some(Build(0, Normal)));
        assert_eq!(step(Light, &seeds, 64_000), None);

        assert_eq!(next_step(Auto, &seeds, Memory::default(), true), None);
        let huge = Memory { available_bytes: Some(500 * MIB), huge_bytes: DATASET_BYTES };
        assert_eq!(next_step(Auto, &seeds, huge, true), Some(Build(0, Huge)));
        assert_eq!(next_step(Auto, &seeds, huge, false), None);
        let without_cache = [SeedState { has_cache: false, ..light(Current) }, light(Next)];
        assert_eq!(step(Auto, &without_cache, 64_000), None);
    }

    #[test]
    fn next_dataset_is_prebuilt_if_two_fit() {
        assert_eq!(step(Auto, &[fast(Current), light(Next)], 3000), Some(Build(1, Normal)));
        assert_eq!(step(Auto, &[fast(Current), fast(Previous)], 900), None);
        let expired = SeedState { time_in_role: PREVIOUS_DATASET_LIFETIME, ..fast(Previous) };
        assert_eq!(step(Auto, &[fast(Current), expired], 900), Some(Release(1)));
        assert_eq!(step(Auto, &[fast(Current), light(Previous)], 64_000), None);
    }

    #[test]
    fn dataset_is_replaced_at_seed_change_if_only_one_fits() {
        for mode in [Auto, Fast] {
            assert_eq!(step(mode, &[fast(Current), light(Next)], 800), None);
            assert_eq!(step(mode, &[light(Current), fast(Previous)], 800), Some(Release(1)));
            let released = [light(Current), light(Previous)];
            assert_eq!(step(mode, &released, 2880), Some(Build(0, Normal)));
        }
    }

    #[test]
    fn memory_pressure_releases_lowest_priority_dataset() {
        assert_eq!(step(Fast, &[fast(Current), fast(Next)], 255), Some(Release(1)));
        assert_eq!(step(Fast, &[fast(Current)], 255), None);
        assert_eq!(step(Auto, &[fast(Current)], 256), None);
        assert_eq!(step(Auto, &[fast(Current)], 255), Some(Release(0)));
        let released = [light(Current), light(Next), light(Previous)];
        assert_eq!(step(Auto, &released, 255 + 2080), None);
    }
}
