//! Reads one coin's public API from one node.

use std::net::SocketAddr;

use anyhow::Context;
use raftpool_api::paths::{self, Get};
use raftpool_client::admin_client::url;
use serde::de::DeserializeOwned;

#[derive(Clone, Copy)]
pub(super) struct Api<'a> {
    http: &'a reqwest::Client,
    address: SocketAddr,
    /// `None` for the default coin.
    coin: Option<&'static str>,
}

impl<'a> Api<'a> {
    pub(super) fn new(http: &'a reqwest::Client, address: SocketAddr) -> Self {
        let coin = None;
        Self { http, address, coin }
    }

    pub(super) fn for_coin(self, name: &'static str) -> Self {
        let coin = Some(name);
        Self { coin, ..self }
    }

    pub(super) async fn get<T: DeserializeOwned>(&self, request: Get<T>) -> anyhow::Result<T> {
        let path = request.path().to_owned();
        let response = self.find(request).await?;
        response.with_context(|| format!("the node returned 404 for {path}"))
    }

    /// Like `get`, but returns `None` if the resource does not exist yet.
    pub(super) async fn find<T: DeserializeOwned>(
        &self,
        request: Get<T>,
    ) -> anyhow::Result<Option<T>> {
        let mut url = url(&format!("http://{}", self.address), &request)?;
        if let Some(coin) = self.coin {
            url.set_path(&paths::for_coin(request.path(), coin));
        }
        let response = self.http.get(url).send().await?;
        if response.status() == reqwest::StatusCode::NOT_FOUND {
            return Ok(None);
        }
        let body = response.error_for_status()?.bytes().await?;
        serde_json::from_slice(&body)
            .map(Some)
            .with_context(|| format!("cannot parse the response from {}", request.path()))
    }
}
