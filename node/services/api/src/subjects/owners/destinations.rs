//! Endpoints that confirm and remove an address's payment destination.
//!
//! The challenge reveals the destination, so these endpoints require a session, like the settings.
//! Only a signature over that challenge confirms the destination; a session is not enough.

use axum::http::request::Parts;
use axum::response::Response;
use raftpool_ledger::command::{ChangeByOwner, Provider};

use crate::auth::key_missing;
use crate::foundation::transport::Transport;
use crate::foundation::{
    JsonBody, OfMiner, PathParams, Problem, QueryParams, no_content, parse_body, uncached,
};
use crate::owners::types::SignedText;
use crate::owners::{ChallengePurpose, Owners};

pub(crate) async fn destination_challenge(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let transport = Transport::of(&request)?;
    let miner = owners.owner_of(address, &request).await?.miner;
    let (_, provider, account) = stored_destination(&owners, &miner).await?;
    let purpose = ChallengePurpose::Destination(provider, &account);
    let challenge = owners.create_challenge(&miner, purpose, transport, &request.headers);
    Ok(uncached(challenge.await?))
}

pub(crate) async fn sign_destination(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<SignedText>,
) -> Result<Response, Problem> {
    let transport = Transport::of(&request)?;
    let miner = owners.owner_of(address, &request).await?.miner;
    let proof = parse_body(body)?;
    let (id, provider, account) = stored_destination(&owners, &miner).await?;
    let purpose = ChallengePurpose::Destination(provider, &account);
    let signed =
        owners.check_signed(&miner, purpose, transport, &proof.text, &proof.signature).await?;
    let index = owners.sign_destination(&miner, id, signed).await?;
    Ok(no_content(index))
}

pub(crate) async fn remove_destination(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = ChangeByOwner { removes_destination: true, ..ChangeByOwner::default() };
    Ok(no_content(owners.change(&session, change).await?))
}

/// Returns the ID, provider and decrypted account of the address's destination.
async fn stored_destination(
    owners: &Owners,
    miner: &str,
) -> Result<(u64, Provider, String), Problem> {
    let wanted = miner.to_owned();
    let found = owners.reader.read(None, move |view| view.destination(&wanted));
    let missing = || format!("{miner} has no payment destination");
    let (user, destination) = found.await?.or_not_found(missing)?.value;
    let account = owners.accounts.as_ref().and_then(|it| it.open_destination(user, &destination));
    let account = account.ok_or_else(key_missing)?;
    Ok((destination.id, destination.provider(), account))
}
