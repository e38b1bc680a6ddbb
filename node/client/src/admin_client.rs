//! Client for a node's admin socket.
//!
//! The socket is in the node's data directory, so the configuration file is enough to locate it.
//! File permissions control access.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Context;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use raftpool_api::ProblemBody;
use raftpool_api::cluster::types::{MemberChangeResponse, MemberRequest};
use raftpool_api::coins::types::CoinSummary;
use raftpool_api::node::types::MemberChange;
use raftpool_api::paths::{self, Get, Post};
use raftpool_base::error::causes;
use raftpool_ledger::command::Settings;
use raftpool_server::config::{Config, NodeContact, environment};
use raftpool_server::node::LastStop;
use raftpool_server::system::user_name;
use reqwest::{Method, RequestBuilder, Response, Url};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio::time::{Instant, timeout};

use crate::coin_option::{Access, CoinOption};
use crate::pool_coin::PoolCoin;

/// A placeholder host. The socket determines where requests go.
const SERVER: &str = "http://localhost";

/// A change waits for the previous one and for the cluster, both of which have shorter timeouts.
const TIMEOUT: Duration = Duration::from_secs(60);

/// Timeout for requests that scan the whole ledger, or a wallet's whole history.
const SLOW_TIMEOUT: Duration = Duration::from_secs(3_600);

/// While a response is pending, the client checks at this interval that the node is alive.
const PROBE_INTERVAL: Duration = Duration::from_secs(2);

/// A node that takes longer to respond to a probe is hung, and the pending request fails.
const PROBE_TIMEOUT: Duration = Duration::from_secs(8);

/// Interval between checks of whether a new node has caught up.
const CATCH_UP_INTERVAL: Duration = Duration::from_millis(500);

/// How long a membership change may report the same progress.
const STALL_TIMEOUT: Duration = Duration::from_secs(600);

/// A client for a node's admin socket, scoped to one coin. It uses the default coin until another
/// is selected.
pub struct AdminClient {
    http: reqwest::Client,
    socket: PathBuf,
    config_file: PathBuf,
    coin: PoolCoin,
    /// Whether a probe has timed out, if the client gives up after that.
    has_hung: Option<Arc<AtomicBool>>,
}

/// A failed admin request.
#[derive(Debug, thiserror::Error)]
pub enum AdminClientError {
    #[error("the node is not running: nothing is listening on {}; {advice}", socket.display())]
    NotRunning {
        socket: PathBuf,
        /// How to get the node running.
        advice: String,
    },
    /// The socket belongs to another user.
    #[error(
        "cannot connect to {}: permission denied; run the command as the user that runs the node",
        .0.display()
    )]
    PermissionDenied(PathBuf),
    /// The request may have reached the node, but the connection broke or timed out.
    #[error(
        "no response from {}{}", socket.display(),
        if *is_change { ", so the outcome of the change is unknown" } else { "" }
    )]
    NoResponse {
        socket: PathBuf,
        is_change: bool,
        /// `None` if the request was not sent, because the node had already hung.
        #[source]
        source: Option<reqwest::Error>,
    },
    /// The response does not have the expected format.
    #[error(
        "cannot parse the response from {path} (check that the node runs the same version as this \
         binary)"
    )]
    InvalidResponse {
        path: String,
        #[source]
        source: serde_json::Error,
    },
    /// The node returned an error response.
    #[error("{title}: {detail}")]
    Rejected {
        /// The HTTP status.
        status: u16,
        title: String,
        detail: String,
        /// Whether the node proposed a change, and timed out or stopped before it knew the outcome.
        may_be_applied: bool,
    },
}

impl AdminClientError {
    /// Returns whether a change may have been applied despite the error.
    pub fn is_outcome_unknown(&self) -> bool {
        matches!(
            self,
            Self::NoResponse { is_change: true, .. } | Self::Rejected { may_be_applied: true, .. }
        )
    }

    /// Returns whether the node could not be reached, or did not respond.
    pub fn is_unreachable(&self) -> bool {
        matches!(
            self,
            Self::NotRunning { .. } | Self::PermissionDenied(_) | Self::NoResponse { .. }
        )
    }
}

impl AdminClient {
    /// Creates a client for the node described by a configuration file, which may have errors in
    /// other keys than the data directory.
    pub fn from_config_file(config_file: &Path) -> anyhow::Result<Self> {
        Self::reaching(NodeContact::read(config_file, environment()?)?, config_file)
    }

    /// Creates a client for the node described by `config`, which was read from `config_file`.
    pub fn new(config: &Config, config_file: &Path) -> anyhow::Result<Self> {
        Self::reaching(config.contact(), config_file)
    }

    /// Makes all requests fail at once after the node has hung, for a command that continues after
    /// a failure.
    #[must_use]
    pub fn giving_up_after_hang(self) -> Self {
        Self { has_hung: Some(Arc::default()), ..self }
    }

    fn reaching(
        NodeContact { socket, kind }: NodeContact,
        config_file: &Path,
    ) -> anyhow::Result<Self> {
        let http = reqwest::Client::builder()
            .unix_socket(socket.as_path())
            .timeout(TIMEOUT)
            .build()
            .context("cannot create the admin socket client")?;
        let coin = kind.coin().into();
        Ok(Self { http, socket, config_file: config_file.into(), coin, has_hung: None })
    }

    /// Returns a client for the coin that the operator selected. Prints a note to standard error if
    /// the pool has several coins and the default one is used.
    pub async fn select(&self, option: &CoinOption, access: Access) -> anyhow::Result<Self> {
        let is_default = option.is_default(access);
        let coins = match self.coins().await {
            // The command's own request will report the failure, unless it works without a node.
            Err(error) if is_default && !is_unresponsive(&error) => vec![self.coin.clone()],
            coins => coins?,
        };
        let coin = option.select(&coins, access)?;
        if is_default && coin.is_one_of_several {
            let others = coins.iter().filter(|other| **other != coin);
            let others = Vec::from_iter(others.map(|other| format!("--coin {}", other.name)));
            eprintln!(
                "note: this covers only {}; for another coin, add {}",
                coin.name,
                others.join(" or ")
            );
        }
        Ok(self.for_coin(coin))
    }

    /// Returns a client for one of the pool's coins.
    pub fn for_coin(&self, coin: PoolCoin) -> Self {
        Self {
            http: self.http.clone(),
            socket: self.socket.clone(),
            config_file: self.config_file.clone(),
            coin,
            has_hung: self.has_hung.clone(),
        }
    }

    /// Returns the coin's settings from the node's ledger. Fails if there are none or they contain
    /// keys from a newer version.
    pub async fn settings(&self) -> anyhow::Result<Settings> {
        let settings = self.get(paths::SETTINGS).await?.value.settings;
        Ok(settings.context("the pool has no settings yet")?.try_into()?)
    }

    /// Returns the coin that requests apply to.
    pub fn coin(&self) -> &PoolCoin {
        &self.coin
    }

    /// Returns the coins that the node serves, starting with the default coin.
    pub async fn coins(&self) -> anyhow::Result<Vec<PoolCoin>> {
        PoolCoin::list(&self.coin_summaries().await?)
    }

    /// Like [`Self::coins`], but returns the API's summaries.
    pub async fn coin_summaries(&self) -> anyhow::Result<Vec<CoinSummary>> {
        Ok(self.get(paths::COINS).await?.value.coins)
    }

    /// Sends a GET request and parses the response.
    pub async fn get<T: DeserializeOwned>(&self, endpoint: Get<T>) -> anyhow::Result<T> {
        let response = self.get_raw(&endpoint).await?;
        Ok(parse_response(endpoint.path(), response)?)
    }

    /// Like [`Self::get`], with a timeout for long-running requests.
    pub async fn get_long_running<T: DeserializeOwned>(
        &self,
        endpoint: Get<T>,
    ) -> anyhow::Result<T> {
        let request = self.http.get(self.url_for(&endpoint)?).timeout(SLOW_TIMEOUT);
        Ok(parse_response(endpoint.path(), self.response(request, false).await?)?)
    }

    /// Sends a GET request and returns the raw JSON, which preserves fields added by newer nodes.
    pub async fn get_raw<T>(&self, endpoint: &Get<T>) -> anyhow::Result<Value> {
        let request = self.http.get(self.url_for(endpoint)?);
        Ok(self.response(request, false).await?)
    }

    /// Sends a POST request and parses the response.
    pub async fn post<B: Serialize, T: DeserializeOwned>(
        &self,
        endpoint: Post<B, T>,
        body: &B,
    ) -> anyhow::Result<T> {
        self.post_within(TIMEOUT, endpoint, body).await
    }

    /// Like [`Self::post`], with a timeout for long-running requests.
    pub async fn post_long_running<B: Serialize, T: DeserializeOwned>(
        &self,
        endpoint: Post<B, T>,
        body: &B,
    ) -> anyhow::Result<T> {
        self.post_within(SLOW_TIMEOUT, endpoint, body).await
    }

    async fn post_within<B: Serialize, T: DeserializeOwned>(
        &self,
        timeout: Duration,
        endpoint: Post<B, T>,
        body: &B,
    ) -> anyhow::Result<T> {
        let url = format!("{SERVER}{}", self.coin.path(endpoint.path()));
        let response = self.response(self.http.post(url).timeout(timeout).json(body), true).await?;
        parse_response(endpoint.path(), response)
            .context("the node accepted the request, so the change is applied or in progress")
    }

    /// Repeats a membership change request until it completes or stalls, passing each new status
    /// before the last to `on_progress`.
    pub async fn change_members(
        &self,
        change: MemberChange,
        mut on_progress: impl FnMut(&str),
    ) -> anyhow::Result<MemberChangeResponse> {
        let request = MemberRequest { author: user_name(), change };
        let (mut last_detail, mut since) = (String::new(), Instant::now());
        loop {
            let endpoint = paths::CHANGE_MEMBERS.with_segment(request.change.name());
            let response = self.post(endpoint, &request).await?;
            if response.is_done {
                return Ok(response);
            }
            if response.detail != last_detail {
                on_progress(&response.detail);
                (last_detail, since) = (response.detail, Instant::now());
            }
            anyhow::ensure!(
                since.elapsed() < STALL_TIMEOUT,
                "no progress for {} minutes: {last_detail}; repeat the command to keep waiting",
                STALL_TIMEOUT.as_secs() / 60
            );
            tokio::time::sleep(CATCH_UP_INTERVAL).await;
        }
    }

    /// Streams a line-based response, passing each line to `on_line` as it arrives. The response may
    /// take any time, as long as it makes progress.
    pub async fn get_lines<T>(
        &self,
        endpoint: &Get<T>,
        on_line: &mut (dyn FnMut(&str) -> anyhow::Result<()> + Send),
    ) -> anyhow::Result<()> {
        const STALLED: &str = "the node has stopped sending its response";
        let request = self.http.get(self.url_for(endpoint)?).timeout(Duration::MAX);
        let mut response = timeout(TIMEOUT, self.send(request, false)).await.context(STALLED)??;
        let mut buffer = Vec::new();
        loop {
            let chunk = timeout(SLOW_TIMEOUT, self.watch(response.chunk(), false));
            let Some(chunk) = chunk.await.context(STALLED)?? else {
                return Ok(());
            };
            buffer.extend_from_slice(&chunk);
            let Some(end) = buffer.iter().rposition(|byte| *byte == b'\n') else {
                continue;
            };
            let lines =
                std::str::from_utf8(&buffer[..end]).context("cannot read the node's response")?;
            lines.lines().try_for_each(&mut *on_line)?;
            buffer.drain(..=end);
        }
    }

    fn url_for<T>(&self, endpoint: &Get<T>) -> anyhow::Result<Url> {
        let mut url = url(SERVER, endpoint)?;
        url.set_path(&self.coin.path(endpoint.path()));
        Ok(url)
    }

    async fn response(
        &self,
        request: RequestBuilder,
        is_change: bool,
    ) -> Result<Value, AdminClientError> {
        let response = self.send(request, is_change).await?;
        self.watch(response.json(), is_change).await
    }

    /// Sends a request and returns the response with its body unread. An error status becomes an
    /// error.
    async fn send(
        &self,
        request: RequestBuilder,
        is_change: bool,
    ) -> Result<Response, AdminClientError> {
        if self.has_hung.as_ref().is_some_and(|has_hung| has_hung.load(Ordering::Relaxed)) {
            let socket = self.socket.clone();
            return Err(AdminClientError::NoResponse { socket, is_change: false, source: None });
        }
        let response = self.watch(request.send(), is_change).await?;
        if response.status().is_success() {
            return Ok(response);
        }
        let problem: ProblemBody = self.watch(response.json(), is_change).await?;
        Err(AdminClientError::Rejected {
            status: problem.status,
            may_be_applied: is_change && (problem.status == 504 || problem.code == "node_stopped"),
            title: problem.title,
            detail: self.coin.qualify_commands(&problem.detail),
        })
    }

    /// Awaits a step of a request, unless the node hangs. A slow request thus keeps its long timeout,
    /// but no command waits long for a node that responds to nothing.
    async fn watch<T>(
        &self,
        step: impl Future<Output = reqwest::Result<T>>,
        is_change: bool,
    ) -> Result<T, AdminClientError> {
        let hang = async {
            loop {
                tokio::time::sleep(PROBE_INTERVAL).await;
                // Any response will do, even "not found".
                let probe = self.http.request(Method::HEAD, SERVER).timeout(PROBE_TIMEOUT);
                if let Err(source) = probe.send().await
                    && source.is_timeout()
                {
                    if let Some(has_hung) = &self.has_hung {
                        has_hung.store(true, Ordering::Relaxed);
                    }
                    return self.classify_error(source, is_change);
                }
            }
        };
        tokio::select! {
            biased;
            result = step => result.map_err(|error| self.classify_error(error, is_change)),
            error = hang => Err(error),
        }
    }

    /// Returns advice on getting the node running.
    fn advice(&self) -> String {
        let last = self.socket.parent().and_then(LastStop::read);
        match last.filter(|last| last.is_ledger_wrong) {
            Some(last) => format!("it does not participate in the cluster because {}", last.reason),
            None => format!(
                "start it with `{}`, or correct node.data_directory",
                raftpool_server::host::service::start_command(&self.config_file)
            ),
        }
    }

    fn classify_error(&self, error: reqwest::Error, is_change: bool) -> AdminClientError {
        let socket = self.socket.clone();
        match connect_failure(&error) {
            Some(ErrorKind::NotFound | ErrorKind::ConnectionRefused) => {
                AdminClientError::NotRunning { advice: self.advice(), socket }
            }
            Some(ErrorKind::PermissionDenied) => AdminClientError::PermissionDenied(socket),
            _ => AdminClientError::NoResponse { socket, is_change, source: Some(error) },
        }
    }
}

/// Parses the response to a request for `path`.
pub fn parse_response<T: DeserializeOwned>(
    path: &str,
    response: Value,
) -> Result<T, AdminClientError> {
    serde_json::from_value(response)
        .map_err(|source| AdminClientError::InvalidResponse { path: path.to_owned(), source })
}

/// Returns whether a request failed because the node is not running.
pub fn is_not_running(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref::<AdminClientError>(), Some(AdminClientError::NotRunning { .. }))
}

/// Returns whether a request failed because the node did not respond.
pub fn is_unresponsive(error: &anyhow::Error) -> bool {
    matches!(error.downcast_ref::<AdminClientError>(), Some(AdminClientError::NoResponse { .. }))
}

/// Returns whether the node could not reach a leader or is busy.
pub fn is_transient(error: &anyhow::Error) -> bool {
    matches!(
        error.downcast_ref::<AdminClientError>(),
        Some(AdminClientError::Rejected { status: 503 | 504, .. })
    )
}

/// Returns whether a response was received but could not be parsed.
pub fn is_invalid_response(error: &anyhow::Error) -> bool {
    matches!(
        error.downcast_ref::<AdminClientError>(),
        Some(AdminClientError::InvalidResponse { .. })
    )
}

/// Builds the URL of a GET request to `server`, including its query parameters.
pub fn url<T>(server: &str, endpoint: &Get<T>) -> anyhow::Result<Url> {
    let mut url = Url::parse(&format!("{server}{}", endpoint.path()))
        .with_context(|| format!("invalid URL {server}{}", endpoint.path()))?;
    if !endpoint.parameters().is_empty() {
        url.query_pairs_mut().extend_pairs(endpoint.parameters());
    }
    Ok(url)
}

/// Percent-encodes user input as a single path segment.
pub fn encode_path_segment(input: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b':');
    utf8_percent_encode(input.trim(), ESCAPED).to_string()
}

/// Returns the underlying I/O error kind of a connection failure.
fn connect_failure(error: &reqwest::Error) -> Option<ErrorKind> {
    if !error.is_connect() {
        return None;
    }
    causes(error).find_map(|cause| cause.downcast_ref::<io::Error>()).map(io::Error::kind)
}

#[cfg(test)]
mod tests {
    use raftpool_api::At;
    use raftpool_api::ledger::archive_types::Verified;
    use raftpool_server::terminal::formatting::error_chain;
    use serde_json::json;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    #[test]
    fn parse_error_names_path_and_cause() {
        let response = json!({"index": 7, "ledger_time_ms": 1, "digest": "ab"});
        let read = parse_response::<At<Verified>>(paths::VERIFY.path(), response);
        assert_eq!(
            error_chain(&read.unwrap_err().into()),
            "cannot parse the response from /admin/v1/ledger/verify (check that the node runs the \
             same version as this binary): missing field `violations`"
        );
    }

    #[tokio::test]
    async fn streamed_response_may_take_hours_while_it_makes_progress() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("admin.sock");
        let listener = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = client_of(socket);
        let (sender, mut received) = tokio::sync::mpsc::unbounded_channel();
        let serve = async {
            let (mut stream, _) = listener.accept().await.unwrap();
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                request.push(stream.read_u8().await.unwrap());
            }
            stream.write_all(b"HTTP/1.1 200 OK\r\ncontent-length: 20\r\n\r\n").await.unwrap();
            for _ in 0..4 {
                stream.write_all(b"line\n").await.unwrap();
                assert_eq!(received.recv().await.as_deref(), Some("line"));
                tokio::time::pause();
                tokio::time::advance(SLOW_TIMEOUT / 2).await;
                tokio::time::resume();
            }
        };
        let read = async move {
            let mut on_line = |line: &str| Ok(sender.send(line.to_owned())?);
            client.get_lines(&paths::EXPORT, &mut on_line).await.unwrap();
        };
        tokio::join!(serve, read);
    }

    #[tokio::test(start_paused = true)]
    async fn hung_node_fails_even_a_long_request_after_one_probe() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("admin.sock");
        let _never_accepts = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = client_of(socket);
        let started = Instant::now();
        let error = client.response(client.http.post(SERVER).timeout(SLOW_TIMEOUT), true).await;
        assert!(error.unwrap_err().is_outcome_unknown());
        assert!(started.elapsed() < 2 * (PROBE_INTERVAL + PROBE_TIMEOUT));
        let error = client.response(client.http.get(SERVER), false).await.unwrap_err();
        assert!(error.is_unreachable() && !error.is_outcome_unknown());
    }

    #[tokio::test(start_paused = true)]
    async fn client_that_gives_up_waits_for_a_hung_node_only_once() {
        let directory = tempfile::tempdir().unwrap();
        let socket = directory.path().join("admin.sock");
        let _never_accepts = tokio::net::UnixListener::bind(&socket).unwrap();
        let client = client_of(socket).giving_up_after_hang();
        assert!(is_unresponsive(&client.coins().await.unwrap_err()));
        let hung_at = tokio::time::Instant::now();
        assert!(is_unresponsive(&client.for_coin(PoolCoin::default()).coins().await.unwrap_err()));
        assert_eq!(hung_at.elapsed(), Duration::ZERO);
    }

    fn client_of(socket: PathBuf) -> AdminClient {
        let http = reqwest::Client::builder().unix_socket(socket.as_path()).timeout(TIMEOUT);
        let (config_file, coin) = (PathBuf::new(), PoolCoin::default());
        AdminClient { http: http.build().unwrap(), socket, config_file, coin, has_hung: None }
    }

    #[test]
    fn user_input_stays_one_path_segment() {
        let endpoint = paths::TOKENS.with_segment(&encode_path_segment(" xel:a/../b?c "));
        let url = url(SERVER, &endpoint.with("limit", 1)).unwrap();
        assert_eq!(url.path(), "/admin/v1/tokens/xel:a%2F%2E%2E%2Fb%3Fc");
        assert_eq!(url.query(), Some("limit=1"));
        assert_eq!(url.as_str().matches('?').count(), 1);
    }
}
