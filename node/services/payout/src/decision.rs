//! The decision table for a signed payout, as a pure function of the observed state.
//!
//! A payout is bound to a *slot*: a nonce or a wallet output that only one transaction can consume.
//! Because the chain executes at most one transaction per slot, the stored bytes can be resent any
//! number of times and further variants with the same slot are harmless. Only an execution at or
//! below the stable topoheight completes a payout.

pub(crate) use raftpool_coin_traits::payout::Execution;

/// The state of a slot at one position in the chain.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Slot {
    /// An earlier slot is still free, so this one cannot be used yet.
    NotReached,
    /// The next transaction may use it.
    Free,
    /// A transaction has used it.
    Used,
}

/// The chain state of a payout's slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct SlotState {
    /// At the chain tip, where a reorganization may change it.
    pub(crate) top: Slot,
    /// At the stable topoheight.
    pub(crate) stable: Slot,
    /// Whether both states can hold at the same time.
    pub(crate) is_consistent: bool,
}

impl SlotState {
    /// Returns whether the slot is free both at the tip and at the stable topoheight.
    pub(crate) fn is_free(self) -> bool {
        (self.top, self.stable) == (Slot::Free, Slot::Free)
    }

    /// Returns whether the slot is used and no reorganization can free it.
    pub(crate) fn is_finally_used(self) -> bool {
        self.stable == Slot::Used && self.is_consistent
    }
}

/// The state of a payout's slot and transactions, as reported by a synced daemon.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ChainState {
    /// The slot shared by all variants.
    pub(crate) slot: SlotState,
    pub(crate) stable_topoheight: u64,
    /// Where each variant was executed, in the order of the variants.
    pub(crate) executions: Vec<Option<Execution>>,
    /// Whether each variant is in the mempool.
    pub(crate) pending: Vec<bool>,
}

/// This node's broadcast history for one variant.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct SendState {
    /// Permanent rejections since the variant was last accepted.
    pub(crate) rejections: u32,
    /// Sequence number of the latest broadcast, or 0 if this node never sent the variant.
    pub(crate) order: u64,
    /// Whether the resend interval has elapsed.
    pub(crate) is_due: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Decision {
    /// The execution is final.
    Confirm { variant: usize, execution: Execution },
    /// Executed, but a reorganization may undo it.
    AwaitStability { variant: usize, topoheight: u64 },
    /// The variant is in a mempool.
    AwaitExecution { variant: usize },
    /// Send or resend the stored bytes. `exhausted` means that all variants were rejected and no
    /// more may be built.
    Send { variant: usize, exhausted: bool },
    /// The variant was sent recently.
    AwaitResend { variant: usize, exhausted: bool },
    /// No variant can execute, so build another with the same slot.
    BuildVariant,
    /// An unrelated transaction has irreversibly used the slot.
    ForeignSpend,
    /// An unrelated transaction has used the slot at the tip; a reorganization may free it.
    SlotTakenUnstable,
    /// The daemon is behind the state in which the slot was reserved.
    SlotBehind,
    /// The daemon's responses contradict each other.
    Inconsistent(&'static str),
}

#[derive(Debug, Clone, Copy)]
pub(crate) struct RetryLimits {
    pub(crate) rejections_max: u32,
    pub(crate) variants_max: usize,
}

/// Decides the next action for a payout that has at least one variant.
pub(crate) fn decide(
    chain_state: &ChainState,
    sent: &[SendState],
    limits: RetryLimits,
) -> Decision {
    let slot = chain_state.slot;
    if let Some((variant, execution)) = executed(chain_state) {
        let topoheight = execution.topoheight;
        if topoheight > chain_state.stable_topoheight {
            return Decision::AwaitStability { variant, topoheight };
        }
        if slot.stable != Slot::Used {
            return Decision::Inconsistent(
                "the transaction is executed and stable, but its nonce is still unused",
            );
        }
        return Decision::Confirm { variant, execution };
    }
    if !slot.is_consistent {
        return Decision::Inconsistent(
            "the stable nonce is higher than the nonce at the chain tip",
        );
    }
    if slot.stable == Slot::Used {
        return Decision::ForeignSpend;
    }
    match slot.top {
        Slot::Used => return Decision::SlotTakenUnstable,
        Slot::NotReached => return Decision::SlotBehind,
        Slot::Free => {}
    }
    if let Some(variant) = chain_state.pending.iter().position(|pending| *pending) {
        return Decision::AwaitExecution { variant };
    }
    send(slot, sent, limits)
}

/// Returns the executed variant with the lowest topoheight. There is at most one unless daemons
/// disagree.
fn executed(chain_state: &ChainState) -> Option<(usize, Execution)> {
    let known = chain_state.executions.iter().enumerate();
    known
        .filter_map(|(variant, execution)| Some((variant, (*execution)?)))
        .min_by_key(|(_, execution)| execution.topoheight)
}

/// Chooses the variant to send when the slot is free and nothing is pending.
fn send(slot: SlotState, sent: &[SendState], limits: RetryLimits) -> Decision {
    let usable = sent.iter().rposition(|sent| sent.rejections < limits.rejections_max);
    let (variant, exhausted) = match usable {
        Some(newest) => (newest, false),
        None if slot.is_free() && sent.len() < limits.variants_max => {
            return Decision::BuildVariant;
        }
        // A rejected variant may become valid again after a reorganization, so try each in turn.
        None => {
            let oldest = (0..sent.len()).min_by_key(|variant| sent[*variant].order);
            (oldest.unwrap_or(0), true)
        }
    };
    if sent.get(variant).is_some_and(|sent| sent.is_due) {
        Decision::Send { variant, exhausted }
    } else {
        Decision::AwaitResend { variant, exhausted }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMITS: RetryLimits = RetryLimits { rejections_max: 3, variants_max: 2 };

    fn slot(top: Slot, stable: Slot) -> SlotState {
        SlotState { top, stable, is_consistent: true }
    }

    fn execution(topoheight: u64) -> Option<Execution> {
        Some(Execution { block_hash: [9; 32], topoheight })
    }

    /// One unsent variant with a free slot, unknown to the daemon.
    fn chain_state() -> ChainState {
        ChainState {
            slot: slot(Slot::Free, Slot::Free),
            stable_topoheight: 100,
            executions: vec![None],
            pending: vec![false],
        }
    }

    fn sent(rejections: u32, order: u64, is_due: bool) -> SendState {
        SendState { rejections, order, is_due }
    }

    fn decided(chain_state: &ChainState, sent: &[SendState]) -> Decision {
        decide(chain_state, sent, LIMITS)
    }

    #[test]
    fn executed_at_or_below_the_stable_topoheight_is_final() {
        let state = ChainState {
            executions: vec![execution(100)],
            slot: slot(Slot::Used, Slot::Used),
            ..chain_state()
        };
        let expected = Decision::Confirm { variant: 0, execution: execution(100).unwrap() };
        assert_eq!(decided(&state, &[sent(0, 1, true)]), expected);
    }

    #[test]
    fn executed_above_the_stable_topoheight_is_not_final() {
        let state = ChainState {
            executions: vec![execution(101)],
            slot: slot(Slot::Used, Slot::Free),
            ..chain_state()
        };
        let expected = Decision::AwaitStability { variant: 0, topoheight: 101 };
        assert_eq!(decided(&state, &[sent(0, 1, true)]), expected);
    }

    #[test]
    fn stable_execution_with_free_slot_is_inconsistent() {
        let state = ChainState { executions: vec![execution(100)], ..chain_state() };
        assert!(matches!(decided(&state, &[sent(0, 1, true)]), Decision::Inconsistent(_)));
    }

    #[test]
    fn any_executed_variant_is_confirmed() {
        let state = ChainState {
            executions: vec![None, execution(90)],
            pending: vec![true, false],
            slot: slot(Slot::Used, Slot::Used),
            ..chain_state()
        };
        let decision = decided(&state, &[sent(0, 1, true), sent(0, 2, true)]);
        assert!(matches!(decision, Decision::Confirm { variant: 1, .. }), "{decision:?}");
    }

    #[test]
    fn pending_variant_is_not_resent() {
        let state = ChainState { pending: vec![true], ..chain_state() };
        let expected = Decision::AwaitExecution { variant: 0 };
        assert_eq!(decided(&state, &[sent(0, 1, true)]), expected);
    }

    #[test]
    fn unknown_variant_is_resent_when_due() {
        let due = Decision::Send { variant: 0, exhausted: false };
        assert_eq!(decided(&chain_state(), &[sent(0, 0, true)]), due);
        assert_eq!(decided(&chain_state(), &[sent(2, 7, true)]), due);
        let early = Decision::AwaitResend { variant: 0, exhausted: false };
        assert_eq!(decided(&chain_state(), &[sent(0, 1, false)]), early);
    }

    #[test]
    fn permanent_rejection_builds_new_variant() {
        assert_eq!(decided(&chain_state(), &[sent(3, 3, true)]), Decision::BuildVariant);
        // Not while the free slot is not stable: an execution may just have been undone.
        let undone = ChainState { slot: slot(Slot::Free, Slot::NotReached), ..chain_state() };
        assert!(matches!(decided(&undone, &[sent(3, 3, true)]), Decision::Send { .. }));
        // Not while any variant is pending.
        let pending = ChainState { pending: vec![true], ..chain_state() };
        assert!(matches!(decided(&pending, &[sent(3, 3, true)]), Decision::AwaitExecution { .. }));
    }

    #[test]
    fn newest_unrejected_variant_is_sent() {
        let state =
            ChainState { executions: vec![None; 2], pending: vec![false; 2], ..chain_state() };
        let decision = decided(&state, &[sent(3, 3, true), sent(0, 0, true)]);
        assert_eq!(decision, Decision::Send { variant: 1, exhausted: false });
    }

    #[test]
    fn exhausted_variants_are_retried_in_turn() {
        let state =
            ChainState { executions: vec![None; 2], pending: vec![false; 2], ..chain_state() };
        let decision = decided(&state, &[sent(3, 8, true), sent(3, 9, true)]);
        assert_eq!(decision, Decision::Send { variant: 0, exhausted: true });
        let decision = decided(&state, &[sent(4, 10, true), sent(3, 9, true)]);
        assert_eq!(decision, Decision::Send { variant: 1, exhausted: true });
    }

    #[test]
    fn stable_unknown_use_of_slot_is_foreign_spend() {
        let state = ChainState { slot: slot(Slot::Used, Slot::Used), ..chain_state() };
        assert_eq!(decided(&state, &[sent(0, 1, true)]), Decision::ForeignSpend);
    }

    #[test]
    fn unstable_use_of_slot_is_not_foreign_spend() {
        let state = ChainState { slot: slot(Slot::Used, Slot::Free), ..chain_state() };
        assert_eq!(decided(&state, &[sent(0, 1, true)]), Decision::SlotTakenUnstable);
    }

    #[test]
    fn lagging_daemon_causes_no_action() {
        let state = ChainState { slot: slot(Slot::NotReached, Slot::NotReached), ..chain_state() };
        assert_eq!(decided(&state, &[sent(3, 3, true)]), Decision::SlotBehind);
    }

    #[test]
    fn contradictory_slot_state_is_inconsistent() {
        let state = ChainState {
            slot: SlotState { is_consistent: false, ..slot(Slot::Free, Slot::Used) },
            ..chain_state()
        };
        assert!(matches!(decided(&state, &[sent(0, 1, true)]), Decision::Inconsistent(_)));
    }
}
