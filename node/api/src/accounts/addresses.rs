//! The addresses of an account: followed, which shows only what is public, or owned, which takes the
//! wallet's signature.
//!
//! The signed text names the account and what it is for, so that no text for half an hour's settings, and no
//! stolen session of an owner, becomes ownership for good.

use axum::extract::State;
use axum::http::HeaderMap;
use axum::response::Response;
use raftpool_ledger::command::FollowAddress;
use raftpool_ledger::command::by_user::Change;

use super::{Caller, Desk, Visit, bad_field, name_of};
use crate::app::App;
use crate::dto::account::{AccountMiner, AccountMiners, AskChallenge, SignedText, SigningPurpose};
use crate::dto::miner::MinerDetail;
use crate::dto::owner::OwnerChallenge;
use crate::owners::{self, Aim};
use crate::parameters::Asked;
use crate::parameters::places::{Named, OfMiner};
use crate::private::{Given, done, not_kept, of_body};
use crate::problem::{self, Problem};
use crate::reading::At;
use crate::routes::asking::unknown_miner;
use crate::typed::trimmed;

/// The addresses of the account, with their figures.
#[utoipa::path(
    get,
    path = "/api/v1/account/addresses",
    tag = "accounts",
    responses((status = 200, description = "As of the index it names", body = At<AccountMiners>)),
    security(("account" = []))
)]
pub(super) async fn account_addresses(asked: Asked, caller: Caller) -> Result<Response, Problem> {
    let read = caller.read_own(asked.min_index, |view, caller| {
        let mut items = Vec::new();
        for followed in &caller.record.addresses {
            items.push(AccountMiner {
                address: followed.miner.clone(),
                is_owned: followed.is_owned,
                miner: MinerDetail::read(view, &followed.miner)?,
            });
        }
        Ok(AccountMiners { items })
    });
    Ok(not_kept(read.await?))
}

/// Follows an address with accepted work.
#[utoipa::path(
    put,
    path = "/api/v1/account/addresses/{address}",
    tag = "accounts",
    params(OfMiner),
    responses((status = 204, description = "It is followed")),
    security(("account" = []))
)]
pub(super) async fn follow_address(
    Named(address): Named<OfMiner>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    let miner = with_work(&caller.desk, &address).await?;
    Ok(done(caller.change(following(miner)).await?))
}

/// Stops following an address, and owning it.
#[utoipa::path(
    delete,
    path = "/api/v1/account/addresses/{address}",
    tag = "accounts",
    params(OfMiner),
    responses((status = 204, description = "It is not followed")),
    security(("account" = []))
)]
pub(super) async fn unfollow_address(
    Named(address): Named<OfMiner>,
    _: Asked,
    caller: Caller,
) -> Result<Response, Problem> {
    let miner = canonical(&caller.desk, &address)?;
    Ok(done(caller.change(Change::UnfollowAddress(miner)).await?))
}

/// A text for a wallet to sign for an account.
///
/// It is good once, on any node, for ten minutes, and does not tell whether there is such an account.
#[utoipa::path(
    post,
    path = "/api/v1/account/challenge",
    tag = "accounts",
    request_body = AskChallenge,
    responses((status = 200, description = "As of the index it names", body = At<OwnerChallenge>))
)]
pub(super) async fn account_challenge(
    State(app): State<App>,
    _: Asked,
    visit: Visit,
    headers: HeaderMap,
    body: Given<AskChallenge>,
) -> Result<Response, Problem> {
    let asked = of_body(body)?;
    let name = name_of(&asked.name)?;
    let aim = match asked.purpose {
        SigningPurpose::Own => Aim::Own(&name),
        SigningPurpose::Reset => Aim::Reset(&name),
    };
    let miner = canonical(&visit.desk, &asked.address)?;
    Ok(not_kept(
        owners::text_to_sign(&app, &miner, aim, &headers).await?,
    ))
}

/// Makes the account the owner of an address, in place of any other.
///
/// Its cookie then does what an owner's session does, and the wallet can reset its password.
#[utoipa::path(
    put,
    path = "/api/v1/account/addresses/{address}/ownership",
    tag = "accounts",
    params(OfMiner),
    request_body = SignedText,
    responses((status = 204, description = "It is owned")),
    security(("cookie" = []))
)]
pub(super) async fn own_address(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    _: Asked,
    caller: Caller,
    body: Given<SignedText>,
) -> Result<Response, Problem> {
    // Before the text is used up.
    caller.stepped_up()?;
    let (miner, given) = (canonical(&caller.desk, &address)?, of_body(body)?);
    let aim = Aim::Own(&caller.name);
    let signed = owners::check_signed(&app, &miner, aim, &given.text, &given.signature).await?;
    let own = |proof| caller.change(Change::OwnAddress(proof));
    Ok(done(owners::spend(&app, &miner, signed, own).await?))
}

/// The one spelling of an address, if a share of it was accepted.
pub(super) async fn with_work(desk: &Desk, typed: &str) -> Result<String, Problem> {
    let miner = canonical(desk, typed)?;
    let wanted = miner.clone();
    match desk.look(move |view, _| view.miner(&wanted)).await? {
        Some(_) => Ok(miner),
        None => Err(Problem::new(problem::NOT_FOUND, unknown_miner(&miner))),
    }
}

pub(super) fn canonical(desk: &Desk, typed: &str) -> Result<String, Problem> {
    let miner = desk.issuer.canonical_address(trimmed(typed));
    miner.map_err(|error| bad_field("address", error))
}

pub(super) fn following(miner: String) -> Change {
    Change::FollowAddress(FollowAddress {
        miner,
        ..FollowAddress::default()
    })
}
