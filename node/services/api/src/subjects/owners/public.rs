//! Endpoints that only the owner of an address may use.
//!
//! Responses are private to the session, so they are never cached.

use axum::http::HeaderMap;
use axum::http::request::Parts;
use axum::response::Response;
use raftpool_ledger::command::{ChangeByOwner, CreateToken, Scheme, WorkerLabel};

use super::types::{
    ChangeSettings, CreateOwnToken, OpenSession, OwnTokenCreated, OwnerSettings, SessionOpened,
    SetLabel,
};
use crate::foundation::issuer::NewToken;
use crate::foundation::transport::Transport;
use crate::foundation::{
    ApiResult, JsonBody, OfMiner, OfMinerPayout, OfToken, OfWorker, PathParams, Problem,
    QueryParams, created, naming, no_content, parse_body, problem, uncached,
};
use crate::gateways::destination_types::PaymentDestination;
use crate::incentives::readers::IncentivesReader;
use crate::incentives::referral_code;
use crate::incentives::types::BindReferral;
use crate::owners::{ChallengePurpose, Owners, Session};
use crate::payouts::readers::payment_proof;
use crate::settings::types::scheme;

pub(crate) async fn challenge(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    transport: Transport,
    headers: HeaderMap,
) -> Result<Response, Problem> {
    let purpose = ChallengePurpose::Settings;
    let issued = owners.create_challenge(&address, purpose, transport, &headers);
    Ok(uncached(issued.await?))
}

pub(crate) async fn open_session(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    transport: Transport,
    body: JsonBody<OpenSession>,
) -> Result<Response, Problem> {
    let proof = parse_body(body)?;
    let (index, session, expires_at_ms) = owners.open(&address, transport, &proof).await?;
    let opened = SessionOpened { index, session, expires_at_ms };
    Ok(created(index, &opened))
}

pub(crate) async fn close_session(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.create_session(address, &request).await?;
    let index = owners.close(&session).await?;
    Ok(no_content(index))
}

pub(crate) async fn close_sessions(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let index = owners.close_all(&session.miner).await?;
    Ok(no_content(index))
}

pub(crate) async fn evict_account(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.create_session(address, &request).await?;
    let change = ChangeByOwner { evicts_account: true, ..ChangeByOwner::default() };
    Ok(no_content(owners.change(&session, change).await?))
}

pub(crate) async fn settings(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    Ok(uncached(read(&owners, session, query.min_index).await?))
}

pub(crate) async fn change_settings(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<ChangeSettings>,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = parse_change(parse_body(body)?)?;
    change_and_read(&owners, session, change).await
}

pub(crate) async fn request_payout(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = ChangeByOwner { requests_payout: true, ..ChangeByOwner::default() };
    change_and_read(&owners, session, change).await
}

pub(crate) async fn set_label(
    owners: Owners,
    PathParams((address, worker)): PathParams<OfWorker>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<SetLabel>,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let label = naming::label(&parse_body(body)?.label)?;
    let change =
        ChangeByOwner { label: Some(WorkerLabel { worker, label }), ..ChangeByOwner::default() };
    change_and_read(&owners, session, change).await
}

pub(crate) async fn retire_worker(
    owners: Owners,
    PathParams((address, worker)): PathParams<OfWorker>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = ChangeByOwner { retired_worker: Some(worker), ..ChangeByOwner::default() };
    Ok(no_content(owners.change(&session, change).await?))
}

pub(crate) async fn make_token(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<CreateOwnToken>,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let wanted = parse_body(body)?;
    let worker = wanted.worker.filter(|name| !name.trim().is_empty());
    let worker = worker.map(|name| naming::worker(&name)).transpose()?;
    let issued = NewToken::generate(&*owners.issuer);
    let token = CreateToken {
        miner: session.miner.clone(),
        token_hash: issued.hash.to_vec(),
        ending: issued.ending().to_owned(),
        label: naming::label(&wanted.label)?,
        worker: worker.unwrap_or_default(),
        expires_at_ms: wanted.expires_at_ms.unwrap_or(0),
        reason: String::new(),
    };
    let change = ChangeByOwner { token: Some(Box::new(token)), ..ChangeByOwner::default() };
    let index = owners.change(&session, change).await?;
    let issued = OwnTokenCreated { index, id: issued.id(), token: issued.text };
    Ok(created(index, &issued))
}

pub(crate) async fn revoke_token(
    owners: Owners,
    PathParams((address, revoked_token_id)): PathParams<OfToken>,
    _: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = ChangeByOwner { revoked_token_id, ..ChangeByOwner::default() };
    Ok(no_content(owners.change(&session, change).await?))
}

pub(crate) async fn referral(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    query: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    read_referral(&owners, session, query.min_index).await
}

pub(crate) async fn bind_referral(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    request: Parts,
    body: JsonBody<BindReferral>,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let change = ChangeByOwner {
        referral_code: referral_code::parse(&parse_body(body)?.code)?,
        ..ChangeByOwner::default()
    };
    let index = owners.change(&session, change).await?;
    read_referral(&owners, session, Some(index)).await
}

pub(crate) async fn payout_proof(
    owners: Owners,
    PathParams((address, id)): PathParams<OfMinerPayout>,
    query: QueryParams,
    request: Parts,
) -> Result<Response, Problem> {
    let session = owners.owner_of(address, &request).await?;
    let found = owners.reader.read(query.min_index, move |view| {
        let payout = view.payout(id)?;
        Ok(payout.filter(|it| it.payees.iter().any(|payee| payee.address == session.miner)))
    });
    let missing = || format!("this address has no payout {id}");
    let found = found.await?.or_not_found(missing)?;
    Ok(uncached(payment_proof(found)?))
}

async fn read_referral(
    owners: &Owners,
    session: Session,
    min_index: Option<u64>,
) -> Result<Response, Problem> {
    let now_ms = owners.clock.now_ms();
    let read = owners.reader.read(min_index, move |view| {
        IncentivesReader::read(view, now_ms)?.referral(&session.miner)
    });
    Ok(uncached(read.await?))
}

fn parse_change(wanted: ChangeSettings) -> Result<ChangeByOwner, Problem> {
    let invalid = |problem: &str| Problem::field("payout_threshold_atomic", problem);
    let threshold = wanted.payout_threshold_atomic.map(|threshold| {
        let value = threshold.map_or(0, |threshold| threshold.0);
        let too_large = |_| invalid(&format!("{value} is too large"));
        match threshold {
            // The ledger uses zero for the pool default, but the API uses null.
            Some(_) if value == 0 => {
                Err(invalid("must be above zero, or null for the pool default"))
            }
            _ => u64::try_from(value).map_err(too_large),
        }
    });
    if wanted.is_empty() {
        let detail = "the request body contains no changes";
        return Err(Problem::new(problem::BAD_BODY, detail));
    }
    let scheme = wanted.scheme.map(|name| match name {
        None => Ok(Scheme::Unspecified),
        Some(name) => scheme("scheme", &name).map_err(Problem::from),
    });
    Ok(ChangeByOwner {
        payout_threshold_atomic: threshold.transpose()?,
        scheme: scheme.transpose()?.map(i32::from),
        is_hidden: wanted.is_hidden,
        is_token_required: wanted.is_token_required,
        ..ChangeByOwner::default()
    })
}

async fn change_and_read(
    owners: &Owners,
    session: Session,
    change: ChangeByOwner,
) -> Result<Response, Problem> {
    let index = owners.change(&session, change).await?;
    Ok(uncached(read(owners, session, Some(index)).await?))
}

async fn read(
    owners: &Owners,
    session: Session,
    min_index: Option<u64>,
) -> ApiResult<OwnerSettings> {
    let accounts = owners.accounts.clone();
    let now_ms = owners.clock.now_ms();
    let read = owners.reader.read(min_index, move |view| {
        let destination =
            PaymentDestination::read(view, accounts.as_ref(), &session.miner, now_ms)?;
        OwnerSettings::read(view, &session.miner, session.expires_at_ms, destination, now_ms)
    });
    read.await
}
