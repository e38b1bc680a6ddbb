//! The wallet's signature for a new commission address.

use axum::http::HeaderMap;
use axum::response::Response;

use crate::auth::Caller;
use crate::foundation::{JsonBody, Problem, QueryParams, no_content, parse_body, uncached};
use crate::incentives::types::{ChoosePayee, SignedPayee};
use crate::owners::{ChallengePurpose, Owners};

pub(crate) async fn payee_challenge(
    owners: Owners,
    _: QueryParams,
    caller: Caller,
    headers: HeaderMap,
    body: JsonBody<ChoosePayee>,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let payee = parse_body(body)?.payee;
    let signer = signer_for(&caller, &payee).await?;
    let purpose = ChallengePurpose::Payee(&payee);
    let challenge = owners.create_challenge(&signer, purpose, caller.transport, &headers);
    Ok(uncached(challenge.await?))
}

pub(crate) async fn sign_payee(
    owners: Owners,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<SignedPayee>,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let input = parse_body(body)?;
    let signer = signer_for(&caller, &input.payee).await?;
    let purpose = ChallengePurpose::Payee(&input.payee);
    let signed = owners
        .check_signed(&signer, purpose, caller.transport, &input.text, &input.signature)
        .await?;
    let index = owners.sign_payee(&signer, caller.user, input.payee, signed).await?;
    Ok(no_content(index))
}

/// Returns the address, in the request's coin, whose wallet must sign for a payee.
async fn signer_for(caller: &Caller, payee: &str) -> Result<String, Problem> {
    let payee = payee.to_owned();
    let found = caller.read_own(None, move |view, caller| {
        let mut awaited = view.awaited_payees(caller.user)?.into_iter();
        let wanted = awaited.find(|it| it.payee == payee && it.signer_coin == view.coin_id());
        Ok(wanted.map(|it| it.signer))
    });
    let missing = || "this commission address does not await a signature in this coin".to_owned();
    Ok(found.await?.or_not_found(missing)?.value)
}
