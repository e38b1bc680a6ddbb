//! The rule that holds and pauses share, which are both *stops* (guarantees P3 and P12).
//!
//! Each stop has its own cause, so a second is added to the first, and payments wait until all have
//! ended. A command ends the stop that it names. Without a name, it ends its author's only stop, so
//! that neither a script nor a repeated command ends one that it has not seen.

use raftpool_proto::command::StopKind;
/// One hold on an address, or one pause of all payouts. Its ID is 0 before [`Rule::NamedStops`].
///
/// [`Rule::NamedStops`]: crate::Rule::NamedStops
pub use raftpool_proto::ledger::Hold as Stop;

use crate::accounting::check::invalid;
use crate::accounting::draft::Draft;
use crate::storage::outcome::Rejection;

/// The limit is for each author, so that nobody can keep another operator's stop out.
const STOPS_PER_AUTHOR_MAX: usize = 8;

/// Returns a stop by the author of the current command.
pub(crate) fn new(draft: &Draft<'_>, kind: StopKind, reason: String) -> Stop {
    Stop {
        id: draft.entry.index,
        kind: kind.into(),
        reason,
        since_ms: draft.time_ms,
        author: draft.author.to_owned(),
        ..Stop::default()
    }
}

/// Adds a stop, unless it repeats one. The pool has at most one of each kind, with its latest
/// reason.
pub(crate) fn place(stops: &mut Vec<Stop>, new: Stop) -> Result<(), Rejection> {
    if new.kind() == StopKind::Operator {
        let own = Vec::from_iter(stops.iter().filter(|it| is_own(it, &new.author)));
        if own.iter().any(|it| it.reason == new.reason && it.is_by_support == new.is_by_support) {
            return Ok(());
        }
        if own.len() >= STOPS_PER_AUTHOR_MAX {
            let problem = format!("you have already given {STOPS_PER_AUTHOR_MAX}: end one first");
            return Err(invalid("reason", problem));
        }
    } else if let Some(same) = stops.iter_mut().find(|it| it.kind == new.kind) {
        same.reason = new.reason;
        return Ok(());
    }
    stops.push(new);
    Ok(())
}

/// Removes the stop with this ID or, for 0, the author's own. Returns `None` if it has already
/// ended. `noun` is "hold" or "pause".
pub(crate) fn take(
    stops: &mut Vec<Stop>,
    id: u64,
    author: &str,
    noun: &'static str,
) -> Result<Option<Stop>, Rejection> {
    let is_meant = |stop: &Stop| if id == 0 { is_own(stop, author) } else { stop.id == id };
    let meant = Vec::from_iter((0..stops.len()).filter(|position| is_meant(&stops[*position])));
    let problem = match meant.as_slice() {
        [position] => return Ok(Some(stops.remove(*position))),
        [] if id > 0 || stops.is_empty() => return Ok(None),
        [] => "you have placed none",
        _ => "you have placed several",
    };
    let lines = stops.iter().map(|it| format!("{noun} {} ({})", it.id, it.reason));
    Err(Rejection::StopNotNamed { noun, problem, stops: Vec::from_iter(lines).join(", ") })
}

/// Returns the reasons of all stops, oldest first.
pub(crate) fn reasons(stops: &[Stop]) -> String {
    Vec::from_iter(stops.iter().map(|it| it.reason.as_str())).join("; ")
}

/// The operator who restores a backup or moves a wallet does not own the stop that results.
fn is_own(stop: &Stop, author: &str) -> bool {
    stop.kind() == StopKind::Operator && stop.author == author
}
