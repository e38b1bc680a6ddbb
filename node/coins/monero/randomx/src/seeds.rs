//! The seeds that the hasher keeps: at most the current, the next and the previous one.

use crate::Seed;

/// The reason a seed is kept, in priority order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Role {
    Current,
    Next,
    /// Kept for late shares.
    Previous,
}

/// The seeds by role.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Seeds {
    pub(crate) current: Option<Seed>,
    pub(crate) next: Option<Seed>,
    pub(crate) previous: Option<Seed>,
}

impl Seeds {
    pub(crate) fn set_current(&mut self, seed: Seed) {
        if self.current != Some(seed) {
            self.previous = self.current.replace(seed);
            self.next.take_if(|next| *next == seed);
        }
    }

    pub(crate) fn set_next(&mut self, seed: Seed) {
        if self.current != Some(seed) {
            self.next = Some(seed);
            // A reorganization can move the chain back before a seed change.
            self.previous.take_if(|previous| *previous == seed);
        }
    }

    pub(crate) fn contains(&self, seed: &Seed) -> bool {
        self.iter().any(|(_, kept)| kept == *seed)
    }

    /// Iterates over the seeds in priority order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Role, Seed)> {
        [(Role::Current, self.current), (Role::Next, self.next), (Role::Previous, self.previous)]
            .into_iter()
            .filter_map(|(role, seed)| Some((role, seed?)))
    }
}

#[cfg(test)]
mod tests {
    use super::Role::{Current, Next, Previous};
    use super::*;

    fn roles(seeds: &Seeds) -> Vec<(Role, u8)> {
        seeds.iter().map(|(role, seed)| (role, seed[0])).collect()
    }

    #[test]
    fn a_seed_has_one_role_and_only_the_last_replaced_seed_is_kept() {
        let mut seeds = Seeds::default();
        seeds.set_current([1; 32]);
        seeds.set_next([1; 32]);
        assert_eq!(roles(&seeds), [(Current, 1)]);
        seeds.set_next([2; 32]);
        seeds.set_current([1; 32]);
        assert_eq!(roles(&seeds), [(Current, 1), (Next, 2)]);
        seeds.set_current([2; 32]);
        assert_eq!(roles(&seeds), [(Current, 2), (Previous, 1)]);

        seeds.set_current([1; 32]);
        seeds.set_next([2; 32]);
        assert_eq!(roles(&seeds), [(Current, 1), (Next, 2)]);

        seeds.set_current([2; 32]);
        seeds.set_current([3; 32]);
        seeds.set_next([4; 32]);
        assert_eq!(roles(&seeds), [(Current, 3), (Next, 4), (Previous, 2)]);
        assert!(!seeds.contains(&[1; 32]));
    }
}
