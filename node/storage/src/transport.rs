//! The HTTP client under `object_store`: HTTP/1.1 with rustls, without redirects or proxies.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::header::{CONTENT_RANGE, RANGE};
use hyper::{Response, StatusCode, Uri};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector as TcpConnector;
use hyper_util::rt::{TokioExecutor, TokioTimer};
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpRequestBody,
    HttpResponse, HttpResponseBody, HttpService,
};
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore, crypto};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Shorter than the 20 seconds after which S3 closes an idle connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(15);
const DENIAL_BYTES_MAX: usize = 16 << 10;

/// A 401 or 403 response. The library reports these uniformly only for some requests, so they are
/// turned into an error here. The body is not kept, because it repeats the access key ID.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct Denial(String);

#[derive(Debug, Clone)]
pub(crate) struct Transport(Client<HttpsConnector<TcpConnector>, HttpRequestBody>);

impl Transport {
    /// Trusts the CAs in `ca_pem`, or else the system's.
    pub(crate) fn new(url: &str, ca_pem: Option<&[u8]>) -> Result<Self, String> {
        let uri: Option<Uri> = url.parse().ok();
        let has_tls = match uri.as_ref().and_then(Uri::scheme_str) {
            Some("https") => true,
            Some("http") => false,
            _ => return Err("invalid URL: expected https://HOST".to_owned()),
        };
        let certificates = match ca_pem {
            Some(pem) => CertificateDer::pem_slice_iter(pem).flatten().collect(),
            None if has_tls => rustls_native_certs::load_native_certs().certs,
            None => Vec::new(),
        };
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(certificates);
        if has_tls && roots.is_empty() {
            return Err(format!("cannot find a CA certificate to verify {url}"));
        }
        #[expect(deprecated, reason = "ring is the only provider that is built")]
        let provider = Arc::new(crypto::ring::default_provider());
        let tls = ClientConfig::builder_with_provider(provider)
            .with_safe_default_protocol_versions()
            .map_err(|error| format!("cannot configure TLS: {error}"))?
            .with_root_certificates(roots)
            .with_no_client_auth();
        let mut tcp = TcpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        tcp.set_connect_timeout(Some(CONNECT_TIMEOUT));
        let connector = HttpsConnectorBuilder::new()
            .with_tls_config(tls)
            .https_or_http()
            .enable_http1()
            .wrap_connector(tcp);
        let client = Client::builder(TokioExecutor::new())
            .pool_timer(TokioTimer::new())
            .pool_idle_timeout(IDLE_TIMEOUT)
            .build(connector);
        Ok(Self(client))
    }

    async fn send(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let has_range = request.headers().contains_key(RANGE);
        let mut response = self.0.request(request).await.map_err(|error| {
            let kind = match error.is_connect() {
                true => HttpErrorKind::Connect,
                false => HttpErrorKind::Interrupted,
            };
            HttpError::new(kind, error)
        })?;
        match response.status() {
            StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN => {
                let denial = read_denial(response).await;
                return Err(HttpError::new(HttpErrorKind::Unknown, denial));
            }
            // `rclone serve s3` sends a range with status 200. The library checks the range itself.
            StatusCode::OK if has_range && response.headers().contains_key(CONTENT_RANGE) => {
                *response.status_mut() = StatusCode::PARTIAL_CONTENT;
            }
            _ => {}
        }
        let interrupted = |error: hyper::Error| HttpError::new(HttpErrorKind::Interrupted, error);
        Ok(response.map(|body| HttpResponseBody::new(body.map_err(interrupted))))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

impl HttpService for Transport {
    fn call<'own, 'future>(
        &'own self,
        request: HttpRequest,
    ) -> Pin<Box<dyn Future<Output = Result<HttpResponse, HttpError>> + Send + 'future>>
    where
        'own: 'future,
        Self: 'future,
    {
        Box::pin(self.send(request))
    }
}

/// Extracts the status and S3's error code, such as `RequestTimeTooSkewed`.
async fn read_denial(response: Response<Incoming>) -> Denial {
    let status = response.status();
    let body = Limited::new(response.into_body(), DENIAL_BYTES_MAX);
    let body = body.collect().await.map(|body| body.to_bytes());
    let body = body.unwrap_or_default();
    let text = String::from_utf8_lossy(&body);
    let Some((_, rest)) = text.split_once("<Code>") else {
        return Denial(status.to_string());
    };
    let code = rest.chars().take_while(char::is_ascii_alphanumeric);
    Denial(format!("{status} ({})", code.collect::<String>()))
}
