//! Endpoints that confirm and remove an address's payment destination.
//!
//! The challenge reveals the destination, so these endpoints require a session, like the settings.
//! Only a signature over that challenge confirms the destination; a session is not enough.

use axum::extract::State;
use axum::http::request::Parts;
use axum::response::Response;
use raftpool_ledger::command::{ChangeByOwner, Provider};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::accounts::key_missing;
use crate::app::App;
use crate::dto::account::SignedText;
use crate::dto::owner::OwnerChallenge;
use crate::owners::{self, Aim, owner_of};
use crate::parameters::Asked;
use crate::parameters::places::{Named, OfMiner};
use crate::private::{Given, done, not_kept, of_body};
use crate::problem::Problem;
use crate::reading::At;

pub(super) fn resources() -> OpenApiRouter<App> {
    OpenApiRouter::new()
        .routes(routes!(destination_challenge))
        .routes(routes!(sign_destination))
        .routes(routes!(remove_destination))
}

/// Create a challenge that confirms the address's payment destination.
///
/// The text names the destination: sign it only if that PayPal or Stripe account is yours. It can be
/// used once, on any node, within ten minutes.
#[utoipa::path(
    post,
    path = "/api/v1/miners/{address}/destination/challenge",
    tag = "owners",
    params(OfMiner),
    responses((
        status = 200,
        description = "Data as of the returned log index",
        body = At<OwnerChallenge>
    )),
    security(("session" = []))
)]
async fn destination_challenge(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    _: Asked,
    request: Parts,
) -> Result<Response, Problem> {
    let miner = owner_of(&app, address, &request).await?.miner;
    let (_, provider, account) = stored(&app, &miner).await?;
    let aim = Aim::Destination(provider, &account);
    let challenge = owners::text_to_sign(&app, &miner, aim, &request.headers);
    Ok(not_kept(challenge.await?))
}

/// Confirm the address's payment destination with the wallet's signature.
///
/// The destination takes effect once its waiting period is also over. Securing, resetting or
/// suspending the owning account makes another signature necessary.
#[utoipa::path(
    put,
    path = "/api/v1/miners/{address}/destination/signature",
    tag = "owners",
    params(OfMiner),
    request_body = SignedText,
    responses((status = 204, description = "The destination is confirmed")),
    security(("session" = []))
)]
async fn sign_destination(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    _: Asked,
    request: Parts,
    body: Given<SignedText>,
) -> Result<Response, Problem> {
    let miner = owner_of(&app, address, &request).await?.miner;
    let given = of_body(body)?;
    let (id, provider, account) = stored(&app, &miner).await?;
    let aim = Aim::Destination(provider, &account);
    let signed = owners::check_signed(&app, &miner, aim, &given.text, &given.signature).await?;
    let index = owners::sign_destination(&app, &miner, id, signed).await?;
    Ok(done(index))
}

/// Remove the address's payment destination.
///
/// The address is paid on chain again, with immediate effect.
#[utoipa::path(
    delete,
    path = "/api/v1/miners/{address}/destination",
    tag = "owners",
    params(OfMiner),
    responses((status = 204, description = "The address is paid on chain")),
    security(("session" = []))
)]
async fn remove_destination(
    State(app): State<App>,
    Named(address): Named<OfMiner>,
    _: Asked,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owner_of(&app, address, &request).await?;
    let change = ChangeByOwner { removes_destination: true, ..ChangeByOwner::default() };
    Ok(done(owners::change(&app, &session, change).await?))
}

/// Returns the ID, provider and decrypted account of the address's destination.
async fn stored(app: &App, miner: &str) -> Result<(u64, Provider, String), Problem> {
    let wanted = miner.to_owned();
    let found = app.private.read(None, move |view| view.destination(&wanted));
    let missing = || format!("{miner} has no payment destination");
    let (user, destination) = found.await?.or_not_found(missing)?.value;
    let desk = app.desk.as_ref();
    let account = desk.and_then(|it| it.accounts.open_destination(user, &destination));
    let account = account.ok_or_else(key_missing)?;
    Ok((destination.id, destination.provider(), account))
}
