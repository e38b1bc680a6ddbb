//! Selects the active mutant at run time. Each mutated crate gets a copy of this module.

#![allow(dead_code, reason = "only mutated code calls it")]

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{LazyLock, Mutex, PoisonError};

/// Has the ID of the active mutant.
pub(crate) const ACTIVE_VARIABLE: &str = "RAFTPOOL_MUTANT";
/// Names a directory that gets an empty file for each mutant that is reached, if none is active.
pub(crate) const REACHED_VARIABLE: &str = "RAFTPOOL_MUTANTS_REACHED";

pub(crate) fn is_active(id: usize) -> bool {
    static ACTIVE: LazyLock<Option<usize>> =
        LazyLock::new(|| std::env::var(ACTIVE_VARIABLE).ok()?.parse().ok());
    static REACHED: Mutex<BTreeSet<usize>> = Mutex::new(BTreeSet::new());

    if let Some(active) = *ACTIVE {
        return active == id;
    }
    let is_first_call = REACHED.lock().unwrap_or_else(PoisonError::into_inner).insert(id);
    if is_first_call && let Some(directory) = std::env::var_os(REACHED_VARIABLE) {
        let path = Path::new(&directory).join(id.to_string());
        std::fs::write(path, "").expect("the runner has created the directory");
    }
    false
}

/// The methods that omissions call instead of the standard ones. Each consults [`is_active`] only
/// where that changes its result, so a mutant meets only the tests that could notice it.
pub(crate) mod methods {
    use super::is_active;

    pub(crate) trait MutantIterator: Iterator + Sized {
        fn mutant_filter<P>(self, id: usize, predicate: P) -> MutantFilter<Self, P>
        where
            P: FnMut(&Self::Item) -> bool,
        {
            MutantFilter { items: self, id, predicate }
        }

        fn mutant_all(&mut self, id: usize, mut predicate: impl FnMut(Self::Item) -> bool) -> bool {
            self.enumerate().all(|(index, item)| predicate(item) || index > 0 && is_active(id))
        }

        fn mutant_min_element(self, id: usize) -> Option<Self::Item>
        where
            Self::Item: Ord,
        {
            self.reduce(|least, item| item.mutant_min(id, least))
        }
    }

    impl<I: Iterator> MutantIterator for I {}

    pub(crate) trait MutantOption<T> {
        fn mutant_filter(self, id: usize, predicate: impl FnOnce(&T) -> bool) -> Self;
    }

    impl<T> MutantOption<T> for Option<T> {
        fn mutant_filter(self, id: usize, predicate: impl FnOnce(&T) -> bool) -> Self {
            self.filter(|value| predicate(value) || is_active(id))
        }
    }

    pub(crate) trait MutantOrd: Ord + Sized {
        fn mutant_min(self, id: usize, other: Self) -> Self {
            if self <= other || is_active(id) { self } else { other }
        }
    }

    impl<T: Ord> MutantOrd for T {}

    /// Unlike an `impl Iterator`, this can be cloned and reversed whenever the standard filter can.
    #[derive(Clone)]
    pub(crate) struct MutantFilter<I, P> {
        items: I,
        id: usize,
        predicate: P,
    }

    impl<I: Iterator, P: FnMut(&I::Item) -> bool> Iterator for MutantFilter<I, P> {
        type Item = I::Item;

        fn next(&mut self) -> Option<I::Item> {
            self.items.find(|item| (self.predicate)(item) || is_active(self.id))
        }
    }

    impl<I: DoubleEndedIterator, P: FnMut(&I::Item) -> bool> DoubleEndedIterator
        for MutantFilter<I, P>
    {
        fn next_back(&mut self) -> Option<I::Item> {
            self.items.rfind(|item| (self.predicate)(item) || is_active(self.id))
        }
    }
}
