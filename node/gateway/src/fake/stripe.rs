//! The fake Stripe: connected accounts, and transfers under idempotency keys that last 24 hours.

use serde_json::{Value, json};

use super::{FakePayment, FakeRequest, FakeResponse, Fault, SECRET, State};
use crate::{DAY_MS, Status};

const INVALID: &str = "invalid_request_error";
const COUNTRY: &str = "US";

pub(super) fn handle(
    state: &mut State,
    request: &FakeRequest,
    fault: Option<Fault>,
) -> FakeResponse {
    let is_known = request.header("authorization") == format!("Bearer {SECRET}");
    if !is_known || fault == Some(Fault::Unauthorized) {
        return error(401, INVALID, "api_key_expired");
    }
    let segments: Vec<&str> = request.path.split('/').skip(1).collect();
    let response = match (request.method.as_str(), segments.as_slice()) {
        ("POST", ["v1", "transfers"]) => Some(create(state, request, fault)),
        ("GET", ["v1", "transfers"]) => Some(list(state, request)),
        ("GET", ["v1", "transfers", id]) => state
            .position("tr_", id)
            .map(|at| (200, transfer(state, at))),
        ("POST", ["v1", "accounts"]) => Some(create_account(state, request)),
        ("GET", ["v1", "account"]) => Some(account("acct_platform", true)),
        ("GET", ["v1", "accounts", id]) => state.accounts.get(*id).map(|it| account(id, *it)),
        ("POST", ["v1", "account_links"]) => link(state, request),
        _ => None,
    };
    response.unwrap_or_else(|| error(404, INVALID, "resource_missing"))
}

fn create(state: &mut State, request: &FakeRequest, fault: Option<Fault>) -> FakeResponse {
    // These are decided before the key is examined, and are not saved under it.
    match (fault, request.number("amount")) {
        (Some(Fault::RateLimit), _) => return error(429, INVALID, "rate_limit"),
        (Some(Fault::Forbidden), _) => return error(403, INVALID, "account_invalid"),
        (Some(Fault::Invalid), _) | (_, None | Some(0)) => {
            return error(400, INVALID, "parameter_invalid_integer");
        }
        _ => {}
    }
    let (key, now_ms) = (request.header("idempotency-key"), state.now_ms);
    state.keys.retain(|_, (at_ms, ..)| now_ms < *at_ms + DAY_MS);
    match state.keys.get(key) {
        Some((_, fields, response)) if *fields == request.fields => return response.clone(),
        Some(_) => return (400, json!({"error": {"type": "idempotency_error"}})),
        None => {}
    }
    let response = execute(state, request, fault);
    if !key.is_empty() {
        let saved = (now_ms, request.fields.clone(), response.clone());
        state.keys.insert(key.to_owned(), saved);
    }
    response
}

fn execute(state: &mut State, request: &FakeRequest, fault: Option<Fault>) -> FakeResponse {
    let internal_error = (500, json!({"error": {"type": "api_error"}}));
    match (fault, state.accounts.get(request.field("destination"))) {
        (Some(Fault::ErrorBefore), _) => return internal_error,
        (Some(Fault::InsufficientFunds), _) => return error(400, INVALID, "balance_insufficient"),
        (_, None) => return error(400, INVALID, "resource_missing"),
        (_, Some(false)) => return error(400, INVALID, "transfers_not_allowed"),
        (_, Some(true)) => {}
    }
    state.payments.push(FakePayment {
        key: request.field("transfer_group").to_owned(),
        destination: request.field("destination").to_owned(),
        currency: request.field("currency").to_owned(),
        amount: request.field("amount").to_owned(),
        status: Status::Paid,
        created_ms: state.now_ms,
    });
    match fault {
        Some(Fault::ErrorAfter) => internal_error,
        _ => (200, transfer(state, state.payments.len() - 1)),
    }
}

fn transfer(state: &State, at: usize) -> Value {
    let payment = &state.payments[at];
    let amount: u64 = payment.amount.parse().unwrap_or_default();
    let is_reversed = payment.status != Status::Paid;
    let parts = state.reversals.iter().rev().filter(|part| part.0 == at);
    let parts: Vec<(u64, u64)> = match is_reversed {
        true => vec![(amount, payment.created_ms)],
        false => parts.map(|part| (part.1, part.2)).collect(),
    };
    let amount_reversed: u64 = parts.iter().map(|part| part.0).sum();
    let reversals: Vec<Value> = parts
        .iter()
        .take(10)
        .map(|&(minor, at_ms)| json!({"amount": minor, "created": at_ms / 1_000}))
        .collect();
    json!({
        "id": format!("tr_{at}"),
        "object": "transfer",
        "amount": amount,
        "amount_reversed": amount_reversed,
        "created": payment.created_ms / 1_000,
        "currency": payment.currency,
        "destination": payment.destination,
        "reversals": {"data": reversals},
        "reversed": is_reversed,
        "transfer_group": payment.key,
    })
}

/// The newest first.
fn list(state: &State, request: &FakeRequest) -> FakeResponse {
    let group = request.fields["transfer_group"].as_str();
    let from = request.number("created[gte]").unwrap_or(0);
    let seconds = from..=request.number("created[lte]").unwrap_or(u64::MAX);
    let end = state.position("tr_", request.field("starting_after"));
    let mut found = (0..end.unwrap_or(state.payments.len())).rev().filter(|at| {
        let payment = &state.payments[*at];
        seconds.contains(&(payment.created_ms / 1_000)) && group.is_none_or(|it| it == payment.key)
    });
    let limit = request.number("limit").unwrap_or(10).clamp(1, 100) as usize;
    let data: Vec<Value> = found
        .by_ref()
        .take(limit)
        .map(|at| transfer(state, at))
        .collect();
    let has_more = found.next().is_some();
    (
        200,
        json!({"object": "list", "data": data, "has_more": has_more}),
    )
}

fn create_account(state: &mut State, request: &FakeRequest) -> FakeResponse {
    let is_domestic = ["", COUNTRY].contains(&request.field("country"));
    if is_domestic && request.field("tos_acceptance[service_agreement]") == "recipient" {
        return error(400, INVALID, "country_unsupported");
    }
    let id = format!("acct_fake{}", state.accounts.len());
    state.accounts.insert(id.clone(), false);
    account(&id, false)
}

fn account(id: &str, is_ready: bool) -> FakeResponse {
    let transfers = if is_ready { "active" } else { "inactive" };
    let body = json!({
        "id": id,
        "object": "account",
        "country": COUNTRY,
        "capabilities": {"transfers": transfers},
    });
    (200, body)
}

fn link(state: &State, request: &FakeRequest) -> Option<FakeResponse> {
    let (id, _) = state.accounts.get_key_value(request.field("account"))?;
    let url = format!("{}/onboarding/{id}", state.url);
    Some((200, json!({"object": "account_link", "url": url})))
}

fn error(status: u16, kind: &str, code: &str) -> FakeResponse {
    (status, json!({"error": {"type": kind, "code": code}}))
}
