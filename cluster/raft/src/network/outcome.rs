//! Encodes the outcome of a forwarded command for nodes running 0.1.0.
//!
//! Those nodes read the outcome from the leader's response, whereas newer nodes read it from their
//! own ledger. They distinguish only the cases encoded here: rejected shares by position and by the
//! reason shown to miners, three kinds of success by command, and other rejections by text.
//!
//! This file and `Outcome` in `peer.proto` can be removed once compatibility with 0.1.0 is no
//! longer needed.

use raftpool_ledger::command::command::Body;
use raftpool_ledger::{Outcome, Rejection};

use super::peer;
use super::peer::outcome::Kind;
use super::peer::rejection::Kind as RejectionKind;

pub(crate) fn outcome_message(command: Option<&Body>, outcome: &Outcome) -> peer::Outcome {
    let mut message = peer::Outcome::default();
    let kind = match outcome {
        Outcome::SharesCredited { credited, rejected } => {
            message.credited = *credited;
            let rejected = rejected.iter().map(|(position, rejection)| peer::RejectedShare {
                position: *position,
                rejection: Some(rejection_message(rejection)),
            });
            message.refused = rejected.collect();
            Kind::SharesCredited
        }
        Outcome::AlreadyCredited => Kind::AlreadyCredited,
        Outcome::Rejected(rejection) => {
            message.rejection = Some(rejection_message(rejection));
            Kind::Rejected
        }
        Outcome::Done => match command {
            Some(Body::RecordBlock(_)) => Kind::BlockRecorded,
            Some(Body::ChangeSettings(_)) => Kind::SettingsChanged,
            Some(Body::BanWorker(_)) => Kind::WorkerBanned,
            _ => Kind::Nothing,
        },
    };
    message.set_kind(kind);
    message
}

/// Encodes a rejection. Those of shares, batches and blocks have their own kinds, so that miners
/// see the same wording. Any other arrives as "refused: " followed by its text.
fn rejection_message(rejection: &Rejection) -> peer::Rejection {
    let text = |text: &str| text.to_owned();
    let (kind, texts, numbers) = match rejection {
        Rejection::Invalid { field, problem } => {
            (RejectionKind::Invalid, vec![text(field), text(problem)], vec![])
        }
        Rejection::OldEpoch { node_id, epoch, newest } => {
            (RejectionKind::OldEpoch, vec![], vec![*node_id, *epoch, *newest])
        }
        Rejection::OldSequence { node_id, sequence } => {
            (RejectionKind::OldSequence, vec![], vec![*node_id, *sequence])
        }
        Rejection::NoSettings => (RejectionKind::NoSettings, vec![], vec![]),
        Rejection::SchemeNotOffered(scheme) => {
            (RejectionKind::SchemeNotOffered, vec![text(scheme)], vec![])
        }
        Rejection::ReserveExhausted(scheme) => {
            (RejectionKind::ReserveExhausted, vec![text(scheme)], vec![])
        }
        other => {
            let texts = vec![text("refused"), other.to_string()];
            (RejectionKind::Invalid, texts, vec![])
        }
    };
    peer::Rejection { kind: kind.into(), texts, numbers }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::command::{PausePayouts, RecordBlock};

    use super::*;

    #[test]
    fn rejected_shares_keep_their_position_and_reason() {
        let rejected =
            vec![(3, Rejection::SchemeNotOffered("solo")), (5, Rejection::ReserveExhausted("pps"))];
        let outcome = Outcome::SharesCredited { credited: 7, rejected };
        let message = outcome_message(None, &outcome);
        assert_eq!((message.kind(), message.credited), (Kind::SharesCredited, 7));
        let rejected = message.refused.iter().map(|share| {
            let rejection = share.rejection.as_ref().unwrap();
            (share.position, rejection.kind(), &rejection.texts[..])
        });
        let expected = [
            (3, RejectionKind::SchemeNotOffered, &["solo".to_owned()][..]),
            (5, RejectionKind::ReserveExhausted, &["pps".to_owned()][..]),
        ];
        assert!(rejected.eq(expected), "{message:?}");
    }

    #[test]
    fn successes_map_to_kinds_and_other_rejections_to_text() {
        let block = Body::RecordBlock(RecordBlock::default());
        let pause = Body::PausePayouts(PausePayouts::default());
        let done = |body| outcome_message(Some(body), &Outcome::Done).kind();
        assert_eq!(done(&block), Kind::BlockRecorded);
        assert_eq!(done(&pause), Kind::Nothing);
        let rejected = Outcome::Rejected(Rejection::PayoutNotOpen(7));
        let message = outcome_message(Some(&pause), &rejected);
        assert_eq!(message.kind(), Kind::Rejected);
        let rejection = message.rejection.unwrap();
        assert_eq!(rejection.kind(), RejectionKind::Invalid);
        assert_eq!(rejection.texts, ["refused", "payout 7 is not open"]);
    }
}
