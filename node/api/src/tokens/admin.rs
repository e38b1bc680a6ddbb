//! Handlers that create, list, revoke and require mining tokens.

use axum::extract::rejection::PathRejection;
use axum::extract::{Path, State};
use axum::http::HeaderValue;
use axum::response::{IntoResponse, Response};
use axum::routing::{get, post};
use axum::{Extension, Router};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{MakeToken, RequireToken, RevokeToken};
use raftpool_ledger::tokens::{TOKEN_ID_BYTES, TOKEN_LABEL_BYTES_MAX};

use super::types::{
    MakeTokenRequest, RequireTokenRequest, RevokeTokenRequest, Token, TokenMade, TokenRule,
    TokenRules, Tokens,
};
use crate::admin::body::{AdminResult, JsonBody, body_address, parse_body, path_address};
use crate::admin::changes::{Admin, Author, Peer, check_line};
use crate::admin::types::Changed;
use crate::dto::Page;
use crate::dto::enums::ChangeKind;
use crate::http::naming;
use crate::http::parameters::QueryParams;
use crate::http::parameters::shared::ByName;
use crate::http::problem::{self, INDEX_HEADER, Problem};
use crate::http::reading::At;
use crate::input::shorten;
use crate::issuer::NewToken;
use crate::paths;

pub(crate) fn router() -> Router<Admin> {
    Router::new()
        .route(paths::TOKEN_RULES.path(), get(rules))
        .route(paths::TOKENS.path(), get(tokens))
        .route(paths::MAKE_TOKEN.path(), post(create))
        .route(paths::REVOKE_TOKEN.path(), post(revoke))
        .route(paths::REQUIRE_TOKEN.path(), post(require))
}

/// `GET /admin/v1/tokens?after=&limit=`
async fn rules(
    State(admin): State<Admin>,
    params: QueryParams<ByName>,
) -> AdminResult<At<TokenRules>> {
    let ByName { after, limit } = params.params;
    let source = admin.source().await;
    admin
        .reader
        .read(params.min_index, move |view| {
            let rules = view.token_rules(after.as_deref(), limit + 1)?;
            let rules = Page::new(rules, limit, |rule| rule.address.clone(), TokenRule::from);
            Ok(TokenRules { source, rules })
        })
        .await
}

/// `GET /admin/v1/tokens/{address}`
async fn tokens(
    State(admin): State<Admin>,
    params: QueryParams,
    path: Result<Path<String>, PathRejection>,
) -> AdminResult<At<Tokens>> {
    let address = path_address(&admin, path)?;
    let source = admin.source().await;
    let now_ms = admin.now_ms();
    admin
        .reader
        .read(params.min_index, move |view| {
            let (gate, beginning) = (view.token_policy(&address)?, view.last_restore()?);
            let items = gate.tokens.into_iter();
            Ok(Tokens {
                source,
                address,
                is_required: gate.is_required,
                items: items.map(|token| Token::new(token, now_ms, beginning.as_ref())).collect(),
            })
        })
        .await
}

/// `POST /admin/v1/tokens/make`
async fn create(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<MakeTokenRequest>,
) -> AdminResult<TokenMade> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let address = body_address(&admin, &request.address)?;
    let label = naming::label(&request.label)?;
    if !label.is_empty() {
        check_line("label", &label, TOKEN_LABEL_BYTES_MAX)?;
    }
    let worker = request.worker.as_deref().map(naming::worker).transpose()?;
    let token = NewToken::generate(&*admin.issuer);
    let _turn = admin.turn().await?;
    let body = Body::MakeToken(MakeToken {
        miner: address.clone(),
        token_hash: token.hash.to_vec(),
        ending: token.ending().to_owned(),
        label,
        worker: worker.unwrap_or_default(),
        expires_at_ms: request.expires_at_ms.unwrap_or(0),
        reason: request.reason,
    });
    let Changed { index, change, .. } = admin.propose(&author, ChangeKind::TokenMade, body).await?;
    Ok(TokenMade { index, change, address, id: token.id(), token: token.text })
}

/// `POST /admin/v1/tokens/revoke`
async fn revoke(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<RevokeTokenRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let miner = body_address(&admin, &request.address)?;
    let mut token_id = vec![0; TOKEN_ID_BYTES];
    hex::decode_to_slice(&request.id, &mut token_id).map_err(|_| {
        let detail = format!(
            "id: expected 16 hex digits, as shown in the token list, got \"{}\"",
            shorten(&request.id)
        );
        Problem::new(problem::BAD_BODY, detail)
    })?;
    let _turn = admin.turn().await?;
    let body = Body::RevokeToken(RevokeToken { miner, token_id, reason: request.reason });
    admin.propose(&author, ChangeKind::TokenRevoked, body).await
}

/// `POST /admin/v1/tokens/require`
async fn require(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: JsonBody<RequireTokenRequest>,
) -> AdminResult<Changed> {
    let request = parse_body(body)?;
    let author = Author::new(request.author, &request.reason, peer)?;
    let miner = body_address(&admin, &request.address)?;
    let change = match request.is_required {
        true => ChangeKind::TokenRequired,
        false => ChangeKind::TokenNotRequired,
    };
    let _turn = admin.turn().await?;
    let body = Body::RequireToken(RequireToken {
        miner,
        is_required: request.is_required,
        reason: request.reason,
    });
    admin.propose(&author, change, body).await
}

impl IntoResponse for TokenMade {
    fn into_response(self) -> Response {
        let index = HeaderValue::from(self.index);
        ([(INDEX_HEADER, index)], axum::Json(self)).into_response()
    }
}
