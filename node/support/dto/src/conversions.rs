//! Maps the ledger's states and kinds to the API's enums.

use raftpool_ledger::command::{self, PriceAction};
use raftpool_ledger::view::{BlockStatus, PayoutStatus};

use crate::enums::{BlockState, ChangeKind, DifferenceKind, PayoutStage};

impl From<&BlockStatus> for BlockState {
    fn from(status: &BlockStatus) -> Self {
        match status {
            BlockStatus::Maturing => Self::Maturing,
            BlockStatus::Settled { .. } => Self::Settled,
            BlockStatus::Orphaned { .. } => Self::Orphaned,
        }
    }
}

impl From<&PayoutStatus> for PayoutStage {
    fn from(status: &PayoutStatus) -> Self {
        match status {
            PayoutStatus::Reserved => Self::Reserved,
            PayoutStatus::Signed => Self::Signed,
            PayoutStatus::Confirmed { .. } => Self::Confirmed,
            PayoutStatus::Released { .. } => Self::Released,
            PayoutStatus::Abandoned { .. } => Self::Abandoned,
        }
    }
}

impl From<command::DifferenceKind> for DifferenceKind {
    fn from(kind: command::DifferenceKind) -> Self {
        use command::DifferenceKind as Kind;
        match kind {
            Kind::LostBlock => Self::LostBlock,
            Kind::LostPayout => Self::LostPayout,
            Kind::UnknownSpend => Self::UnknownSpend,
            Kind::Shortfall | Kind::DifferenceUnspecified => Self::Shortfall,
            Kind::Surplus => Self::Surplus,
            Kind::Uncovered => Self::Uncovered,
        }
    }
}

impl From<PriceAction> for ChangeKind {
    fn from(action: PriceAction) -> Self {
        match action {
            PriceAction::Accept => Self::PriceAccepted,
            PriceAction::Clear => Self::PriceCleared,
            PriceAction::Override | PriceAction::Report | PriceAction::Unspecified => {
                Self::PriceSet
            }
        }
    }
}
