//! What a reversal, debit, rejection or hold stops, and what it comes too late for (guarantee P12).

use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{Account, HoldAddress, MoveFunds, ReverseMove};
use raftpool_ledger::compose;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::foundation::admin::{Admin, AdminResult, Undone, body_address};
use crate::foundation::{At, Problem, QueryParams, query_params};
use crate::gateways::sales::rejection;

/// The author and the reason of a command that is only tried.
const PREVIEW: &str = "preview";

/// Response of `GET /admin/v1/undo/preview`.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct UndoPreview {
    /// What the change would mean for payments now; null if it concerns none.
    pub undone: Option<Undone>,
    /// Why the change would be rejected; null if it would not.
    pub rejection: Option<String>,
}

query_params! {
    /// The change to preview.
    UndoQuery {
        /// Log index of a move to reverse.
        index: Option<u64>,
        /// ID of a sale to reject.
        sale_id: Option<u64>,
        /// An address to hold, or to debit.
        address: Option<String>,
        /// The amount to debit from the address.
        amount_atomic: Option<u64>,
    }
}

pub(crate) async fn preview(
    admin: Admin,
    params: QueryParams<UndoQuery>,
) -> AdminResult<At<UndoPreview>> {
    let command = compose(PREVIEW, admin.now_ms(), command_of(&admin, params.params)?);
    admin.catch_up().await?;
    let read = admin.reader.read(params.min_index, move |view| {
        Ok(match view.preview(&command, |after| after.undone_at(after.index()?))? {
            Ok(undone) => UndoPreview { undone: undone.map(Undone::from), rejection: None },
            Err(rejection) => UndoPreview { undone: None, rejection: Some(rejection.to_string()) },
        })
    });
    read.await
}

fn command_of(admin: &Admin, query: UndoQuery) -> AdminResult<Body> {
    let reason = PREVIEW.to_owned();
    let miner = query.address.map(|address| body_address(admin, &address)).transpose()?;
    Ok(match (query.index, query.sale_id, miner, query.amount_atomic) {
        (Some(index), None, None, None) => Body::ReverseMove(ReverseMove { index, reason }),
        (None, Some(sale_id), None, None) => rejection(sale_id, reason),
        (None, None, Some(miner), None) => Body::HoldAddress(HoldAddress {
            miner,
            is_held: true,
            reason,
            ..HoldAddress::default()
        }),
        (None, None, Some(miner), Some(amount_atomic)) => Body::MoveFunds(MoveFunds {
            from: Account::Mature.into(),
            to: Account::FeesPplns.into(),
            miner,
            amount_atomic,
            reason,
            allows_debt: true,
            number: 0,
        }),
        _ => {
            let detail = "expected one of index, sale_id and address, and an amount only with an \
                          address";
            return Err(Problem::parameter("index", detail));
        }
    })
}
