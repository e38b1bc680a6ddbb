//! Endpoints that confirm and remove an address's payment destination.
//!
//! The challenge reveals the destination, so these endpoints require a session, like the settings.
//! Only a signature over that challenge confirms the destination; a session is not enough.

use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use raftpool_ledger::command::{ChangeByOwner, Provider};

use crate::auth::key_missing;
use crate::foundation::app::App;
use crate::foundation::parameters::QueryParams;
use crate::foundation::parameters::path_params::{OfMiner, PathParams};
use crate::foundation::private::{JsonBody, no_content, parse_body, uncached};
use crate::foundation::problem::Problem;
use crate::foundation::transport::Transport;
use crate::owners::types::SignedText;
use crate::owners::{self, ChallengePurpose, owner_of};

pub(crate) async fn destination_challenge(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let transport = Transport::of(&request)?;
    let miner = owner_of(&app, address, &request).await?.miner;
    let (_, provider, account) = stored_destination(&app, &miner).await?;
    let purpose = ChallengePurpose::Destination(provider, &account);
    let challenge = owners::create_challenge(&app, &miner, purpose, transport, &request.headers);
    Ok(uncached(challenge.await?))
}

pub(crate) async fn sign_destination(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<SignedText>,
) -> Result<Response, Problem> {
    let transport = Transport::of(&request)?;
    let miner = owner_of(&app, address, &request).await?.miner;
    let proof = parse_body(body)?;
    let (id, provider, account) = stored_destination(&app, &miner).await?;
    let purpose = ChallengePurpose::Destination(provider, &account);
    let signed =
        owners::check_signed(&app, &miner, purpose, transport, &proof.text, &proof.signature)
            .await?;
    let index = owners::sign_destination(&app, &miner, id, signed).await?;
    Ok(no_content(index))
}

pub(crate) async fn remove_destination(
    State(app): State<App>,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owner_of(&app, address, &request).await?;
    let change = ChangeByOwner { removes_destination: true, ..ChangeByOwner::default() };
    Ok(no_content(owners::change(&app, &session, change).await?))
}

/// Returns the ID, provider and decrypted account of the address's destination.
async fn stored_destination(app: &App, miner: &str) -> Result<(u64, Provider, String), Problem> {
    let wanted = miner.to_owned();
    let found = app.private.read(None, move |view| view.destination(&wanted));
    let missing = || format!("{miner} has no payment destination");
    let (user, destination) = found.await?.or_not_found(missing)?.value;
    let service = app.account_service.as_ref();
    let account = service.and_then(|it| it.accounts.open_destination(user, &destination));
    let account = account.ok_or_else(key_missing)?;
    Ok((destination.id, destination.provider(), account))
}
