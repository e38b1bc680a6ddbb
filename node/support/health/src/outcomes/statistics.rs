//! Tells a fault from bad luck.

/// The part of its shares or blocks that a healthy pool may lose.
pub(super) const HEALTHY_LOSS: f64 = 0.02;

/// Returns an `s` such that a healthy pool loses this part of its trials with a probability below
/// e^-s (the Chernoff bound). The part must exceed [`HEALTHY_LOSS`].
pub(super) fn surprise(lost_part: f64, trials: f64) -> f64 {
    let term = |seen: f64, usual: f64| if seen > 0.0 { seen * (seen / usual).ln() } else { 0.0 };
    trials * (term(lost_part, HEALTHY_LOSS) + term(1.0 - lost_part, 1.0 - HEALTHY_LOSS))
}

/// Returns 0 if `whole` is 0.
pub(super) fn ratio(part: f64, whole: f64) -> f64 {
    if whole > 0.0 { part / whole } else { 0.0 }
}

pub(super) fn percent(ratio: f64) -> u64 {
    (ratio * 100.0).round() as u64
}
