//! The different names by which miners know the algorithm.

use raftpool_xelis_pow::Algorithm;

/// The form of the algorithm name that a miner expects.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Spelling {
    /// The daemon's form: `xel/v3`.
    #[default]
    Daemon,
    /// The older form: `xel/2`.
    Legacy,
}

impl Spelling {
    /// Selects a spelling of the current algorithm that the miner supports.
    ///
    /// A miner that lists no algorithms gets the default. Before the first template, any XELIS
    /// algorithm is accepted.
    pub(crate) fn choose(
        names: Option<&[String]>,
        current: Option<Algorithm>,
    ) -> Result<Self, String> {
        let Some(names) = names.filter(|names| !names.is_empty()) else {
            return Ok(Self::default());
        };
        let mut legacy = false;
        for name in names {
            let Ok(algorithm) = name.parse::<Algorithm>() else {
                continue;
            };
            if current.is_some_and(|current| current != algorithm) {
                continue;
            }
            if !name.eq_ignore_ascii_case(algorithm.legacy_name()) {
                return Ok(Self::Daemon);
            }
            legacy = true;
        }
        match (legacy, current) {
            (true, _) => Ok(Self::Legacy),
            (false, Some(current)) => {
                Err(format!("this pool mines {current}, which is not among the miner's algorithms"))
            }
            (false, None) => Err("the miner offered no XELIS algorithm".to_owned()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spelling(names: &[&str], current: Option<Algorithm>) -> Option<Spelling> {
        let names: Vec<_> = names.iter().map(|name| (*name).to_owned()).collect();
        Spelling::choose(Some(&names), current).ok()
    }

    #[test]
    fn spelling_follows_miners_offer() {
        let v3 = Some(Algorithm::V3);
        assert_eq!(Spelling::choose(None, v3), Ok(Spelling::Daemon));
        let (daemon, legacy) = (Some(Spelling::Daemon), Some(Spelling::Legacy));
        assert_eq!(spelling(&[], v3), daemon);
        assert_eq!(spelling(&["xel/v3"], v3), daemon);
        assert_eq!(spelling(&["xel/2"], v3), legacy);
        assert_eq!(spelling(&["XEL/2"], v3), legacy);
        assert_eq!(spelling(&["xel/2", "xel/v3"], v3), daemon);
        assert_eq!(spelling(&["rx/0", "xel/1", "xel/2"], v3), legacy);
        assert_eq!(spelling(&["xel/1"], v3), None, "version 2 only");
        assert_eq!(spelling(&["xel/1"], Some(Algorithm::V2)), legacy);
        assert_eq!(spelling(&["xel/1"], None), legacy);
        assert_eq!(spelling(&["rx/0"], v3), None);
        assert_eq!(spelling(&["rx/0"], None), None);
    }
}
