//! The pool's branding, logo and terms of service.

use axum::http::{HeaderValue, header};
use axum::response::{IntoResponse, Response};
use raftpool_ledger::branding::image_type;

use super::types::{Branding, ServiceTerms};
use crate::foundation::{ApiResult, App, OfLogo, PathParams, Problem, QueryParams, entity_tag};

pub(crate) async fn branding(app: App, query: QueryParams) -> ApiResult<Branding> {
    let stored = app.reader.read(query.min_index, |view| view.branding());
    let configured_name = app.about.pool_name.as_deref();
    Ok(stored.await?.map(|it| Branding::new(it, app.coin_id, configured_name)))
}

pub(crate) async fn service_terms(app: App, query: QueryParams) -> ApiResult<ServiceTerms> {
    let read = app.reader.read(query.min_index, |view| view.branding_terms());
    Ok(read.await?.map(|lines| ServiceTerms { lines }))
}

pub(crate) async fn logo(
    app: App,
    PathParams(hash): PathParams<OfLogo>,
    query: QueryParams,
) -> Result<Response, Problem> {
    let found = app.reader.read(query.min_index, move |view| {
        if view.branding()?.logo_hash != hash {
            return Ok(None);
        }
        let image = view.branding_logo()?;
        Ok(image.and_then(|image| Some((image_type(&image)?, image))))
    });
    let found = found.await?.or_not_found(|| "the pool has no logo with this hash".into())?;
    let (media_type, image) = found.value;
    let lifetime = HeaderValue::from_static("public, max-age=31536000, immutable");
    let headers = [
        (header::CONTENT_TYPE, HeaderValue::from_static(media_type)),
        (header::CACHE_CONTROL, lifetime),
        (header::ETAG, entity_tag(&image)),
    ];
    Ok((headers, image).into_response())
}
