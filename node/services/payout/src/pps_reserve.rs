//! Alarms for the level of the PPS and FPPS reserve.

use raftpool_ledger::reserve::{Reserve, ReserveLevel};

use crate::alarm::{AlarmKind, Alarms};

const LOW: &str = "the PPS and FPPS reserve is below 1.5 times its required level: check `raftpool \
    pool accounts`, then add funds to the reserve or raise the fee";
const NO_MARGIN: &str = "no PPS and FPPS reserve is large enough, because nothing is left of the \
    fee after orphaned blocks and incentives: raise the fee, or find the cause of the orphans";
const EXHAUSTED: &str = "the PPS and FPPS reserve is exhausted, so new PPS and FPPS shares are \
    credited under PPLNS until the reserve is ten block rewards above its floor: add funds to the \
    reserve";
const STOPPED: &str = "the PPS and FPPS reserve is exhausted and PPLNS is not offered, so PPS \
    and FPPS miners are disconnected: add funds to the reserve, or offer PPLNS";

/// Raises or clears the reserve alarms according to the current level.
pub(crate) fn update_alarms(alarms: &Alarms, reserve: Option<Reserve>, now_ms: u64) {
    let has_margin = reserve.is_some_and(|reserve| reserve.required_atomic.is_some());
    let (kind, detail) = match reserve.map(|reserve| reserve.level) {
        None | Some(ReserveLevel::Safe) => {
            alarms.clear(AlarmKind::ReserveLow);
            return alarms.clear(AlarmKind::ReserveExhausted);
        }
        Some(ReserveLevel::Low) if has_margin => (AlarmKind::ReserveLow, LOW),
        Some(ReserveLevel::Low) => (AlarmKind::ReserveLow, NO_MARGIN),
        Some(ReserveLevel::Exhausted) => (AlarmKind::ReserveExhausted, EXHAUSTED),
        Some(ReserveLevel::Stopped) => (AlarmKind::ReserveExhausted, STOPPED),
    };
    alarms.raise(kind, detail.to_owned(), now_ms);
    alarms.clear(match kind {
        AlarmKind::ReserveLow => AlarmKind::ReserveExhausted,
        _ => AlarmKind::ReserveLow,
    });
}
