//! Named points immediately before and after each externally visible action.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;

/// Called at every [`CrashPoint`]. Tests kill the process in it to verify that a crash is safe at
/// any point.
pub type StepHook = Arc<dyn Fn(CrashPoint) + Send + Sync>;

/// The name is not one of [`CrashPoint::ALL`].
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("unknown payout step `{0}`: expected one of {all}", all = CrashPoint::names())]
pub struct UnknownCrashPoint(String);

macro_rules! points {
    ($($(#[$doc:meta])* $variant:ident = $name:literal,)*) => {
        /// A point in the processing of a block, a payout or a daily run.
        ///
        /// An `After` point is reached when the call returns, whatever its result.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
        pub enum CrashPoint {
            $($(#[$doc])* $variant,)*
        }

        impl CrashPoint {
            /// All points, in the order that a payout and then a block pass them.
            pub const ALL: &'static [Self] = &[$(Self::$variant,)*];

            /// Returns the name in kebab case.
            pub fn as_str(self) -> &'static str {
                match self {
                    $(Self::$variant => $name,)*
                }
            }
        }
    };
}

points! {
    /// Before a reservation is proposed.
    BeforeReserve = "before-reserve",
    AfterReserve = "after-reserve",
    /// Before the wallet builds a transaction.
    BeforeBuild = "before-build",
    AfterBuild = "after-build",
    /// Before the signed bytes are proposed.
    BeforeSign = "before-sign",
    AfterSign = "after-sign",
    /// Before the stored bytes are sent to the daemons.
    BeforeSend = "before-send",
    AfterSend = "after-send",
    /// Before a confirmation is proposed.
    BeforeConfirm = "before-confirm",
    AfterConfirm = "after-confirm",
    /// Before the release of an unsigned payout is proposed.
    BeforeRelease = "before-release",
    AfterRelease = "after-release",
    /// Before a pause of all payouts is proposed.
    BeforePause = "before-pause",
    AfterPause = "after-pause",
    /// Before the settlement of a block is proposed.
    BeforeSettle = "before-settle",
    AfterSettle = "after-settle",
    /// Before the next part of a settled block is distributed.
    BeforeDistribute = "before-distribute",
    AfterDistribute = "after-distribute",
    /// Before orphaning a block is proposed.
    BeforeOrphan = "before-orphan",
    AfterOrphan = "after-orphan",
    /// Before a stray block is reported.
    BeforeReport = "before-report",
    AfterReport = "after-report",
    /// Before an orphaned block is reopened.
    BeforeReopen = "before-reopen",
    AfterReopen = "after-reopen",
    /// Before a sample of the network's blocks is proposed.
    BeforeSample = "before-sample",
    AfterSample = "after-sample",
    /// Before a step of the daily run is proposed.
    BeforeCredit = "before-credit",
    AfterCredit = "after-credit",
}

impl CrashPoint {
    fn names() -> String {
        Self::ALL.iter().map(|point| point.as_str()).collect::<Vec<_>>().join(", ")
    }
}

impl fmt::Display for CrashPoint {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl FromStr for CrashPoint {
    type Err = UnknownCrashPoint;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.iter().find(|point| point.as_str() == name);
        found.copied().ok_or_else(|| UnknownCrashPoint(name.to_owned()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn points_round_trip_and_unknown_names_are_rejected() {
        for &point in CrashPoint::ALL {
            assert_eq!(point.to_string().parse(), Ok(point));
        }
        let error = "before-lunch".parse::<CrashPoint>().unwrap_err().to_string();
        assert!(error.contains("before-lunch") && error.contains("after-send"), "{error}");
    }
}
