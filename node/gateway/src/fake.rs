//! Local imitations of PayPal and Stripe, for tests and the demo.
//!
//! They keep, replay and expire keys as the providers document, and fail on request. They know nothing
//! about the pool, so their list of payments is an independent count.

mod paypal;
mod server;
mod stripe;

use std::collections::{BTreeMap, VecDeque};
use std::io;
use std::net::Ipv4Addr;
use std::sync::Arc;

use parking_lot::Mutex;
use raftpool_ledger::Clock;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::sync::{Notify, oneshot};
use tokio::task::AbortHandle;

use crate::Status;

/// The only client ID that the fake PayPal accepts.
pub const CLIENT_ID: &str = "fake-client";
/// The only secret that the fakes accept.
pub const SECRET: &str = "sk_test_fake";
/// The most recent requests that are kept for inspection.
const EXCHANGES_MAX: usize = 1_000;

/// What happens to a request to pay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The connection closes, and nothing is paid.
    DropBefore,
    /// The request is executed, and then the connection closes.
    DropAfter,
    /// The request hangs, and is executed by [`Fake::release`] even if the client has left.
    Hold,
    /// The request is executed, and the response never comes.
    HangAfter,
    /// HTTP 429.
    RateLimit,
    /// HTTP 500, and nothing is paid. Stripe replays this response.
    ErrorBefore,
    /// HTTP 500, although the payment is made. Stripe replays this response.
    ErrorAfter,
    /// A validation error, which is reported before the key is examined.
    Invalid,
    /// The account's balance is too low.
    InsufficientFunds,
    /// HTTP 403.
    Forbidden,
    /// HTTP 401.
    Unauthorized,
    /// PayPal reports a used key without a link to the first batch.
    NoLink,
    /// PayPal responds with this HTTP status and error name, and pays nothing.
    Named(u16, &'static str),
    /// PayPal rejects this field as invalid.
    InvalidField(&'static str),
}

/// A payment that a fake has made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FakePayment {
    /// The batch ID that the sender chose, or the transfer's group.
    pub key: String,
    /// The recipient.
    pub destination: String,
    /// As it was sent.
    pub currency: String,
    /// As it was sent: a decimal number for PayPal, and minor units for Stripe.
    pub amount: String,
    /// Where the money is.
    pub status: Status,
    /// When it was made.
    pub created_ms: u64,
}

/// A request that a fake has received.
#[derive(Debug, Clone)]
pub struct FakeRequest {
    /// `GET` or `POST`.
    pub method: String,
    /// Without the query.
    pub path: String,
    /// The JSON body, or an object with the fields of the form or the query as strings.
    pub fields: Value,
    headers: hyper::HeaderMap,
}

/// A status and a JSON body.
pub type FakeResponse = (u16, Value);

/// A provider on a loopback port. It stops listening when it is dropped.
pub struct Fake {
    shared: Arc<Shared>,
    server: AbortHandle,
}

type Handler = fn(&mut State, &FakeRequest, Option<Fault>) -> FakeResponse;

struct Shared {
    handler: Handler,
    payment_path: &'static str,
    clock: Arc<dyn Clock>,
    state: Mutex<State>,
    hanging: Notify,
}

#[derive(Default)]
struct State {
    url: String,
    /// The time of the request that is being handled.
    now_ms: u64,
    /// A payment's IDs are derived from its position.
    payments: Vec<FakePayment>,
    next_status: Option<Status>,
    /// Whether PayPal's history lacks `custom_field`.
    omits_keys: bool,
    /// The fee in PayPal's history, if it is not that of the payout item.
    listed_fee: Option<String>,
    /// The status and the error name of PayPal's items, by position, where they differ from the payment's.
    items: BTreeMap<usize, (&'static str, &'static str)>,
    /// The most rows that a query of PayPal's history may match, if not 10,000.
    rows_max: Option<usize>,
    /// PayPal's tokens from before this time lack the permission to pay.
    permitted_since_ms: u64,
    /// Partial reversals and refunds: the payment's position, the minor units and the time.
    reversals: Vec<(usize, u64, u64)>,
    faults: VecDeque<Fault>,
    is_down: bool,
    held: Vec<(FakeRequest, oneshot::Sender<FakeResponse>)>,
    exchanges: VecDeque<(FakeRequest, FakeResponse)>,
    /// Stripe's idempotency keys: the time, the parameters and the first response.
    keys: BTreeMap<String, (u64, Value, FakeResponse)>,
    /// Stripe's connected accounts, and whether each has completed onboarding.
    accounts: BTreeMap<String, bool>,
    platform: stripe::Platform,
}

impl Fake {
    /// Starts a PayPal that pays every address at once, except `unclaimed@` at any domain.
    ///
    /// # Errors
    /// When it cannot listen.
    pub async fn paypal(clock: Arc<dyn Clock>) -> io::Result<Self> {
        Self::start(paypal::handle, "/v1/payments/payouts", clock).await
    }

    /// Starts a Stripe without connected accounts.
    ///
    /// # Errors
    /// When it cannot listen.
    pub async fn stripe(clock: Arc<dyn Clock>) -> io::Result<Self> {
        Self::start(stripe::handle, "/v1/transfers", clock).await
    }

    async fn start(
        handler: Handler,
        payment_path: &'static str,
        clock: Arc<dyn Clock>,
    ) -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let state = State { url: format!("http://{}", listener.local_addr()?), ..State::default() };
        let shared = Arc::new(Shared {
            handler,
            payment_path,
            clock,
            state: Mutex::new(state),
            hanging: Notify::new(),
        });
        let server = tokio::spawn(server::serve(listener, shared.clone())).abort_handle();
        Ok(Self { shared, server })
    }

    /// The base URL.
    pub fn url(&self) -> String {
        self.shared.state.lock().url.clone()
    }

    /// Applies a fault to the next request to pay that has none yet.
    pub fn fail_next(&self, fault: Fault) {
        self.shared.state.lock().faults.push_back(fault);
    }

    /// While it is down, every request gets HTTP 503.
    pub fn set_down(&self, is_down: bool) {
        self.shared.state.lock().is_down = is_down;
    }

    /// Sets the status that the next PayPal payment starts with.
    pub fn set_next_status(&self, status: Status) {
        self.shared.state.lock().next_status = Some(status);
    }

    /// Makes PayPal's history list payments without their keys, as its description allows.
    pub fn omit_keys(&self) {
        self.shared.state.lock().omits_keys = true;
    }

    /// Makes PayPal's history show this fee, such as `0.30`, whatever the payout items say.
    pub fn set_listed_fee(&self, fee: &str) {
        self.shared.state.lock().listed_fee = Some(fee.to_owned());
    }

    /// Sets the status and the error name, which may be empty, of the PayPal item at this position. The
    /// payment need not exist yet, and its own status still decides what the history shows.
    pub fn set_item(&self, position: usize, status: &'static str, error: &'static str) {
        let mut state = self.shared.state.lock();
        state.items.insert(position, (status, error));
    }

    /// Makes PayPal reject a query of its history that matches more rows.
    pub fn limit_rows(&self, rows_max: usize) {
        self.shared.state.lock().rows_max = Some(rows_max);
    }

    /// Grants the PayPal app the permission to pay, which the tokens issued so far lack.
    pub fn grant_permission(&self) {
        self.shared.state.lock().permitted_since_ms = self.shared.clock.now_ms();
    }

    /// Sends back an amount of the payment at this position, without changing the payment's status.
    pub fn reverse_part(&self, position: usize, amount_minor: u64) {
        let reversal = (position, amount_minor, self.shared.clock.now_ms());
        self.shared.state.lock().reversals.push(reversal);
    }

    /// Makes a connected account able to receive transfers, as completing Stripe's form does.
    pub fn onboard(&self, account: &str) {
        let mut state = self.shared.state.lock();
        state.accounts.insert(account.to_owned(), true);
    }

    /// Waits until a request hangs because of [`Fault::Hold`] or [`Fault::HangAfter`].
    pub async fn until_hanging(&self) {
        self.shared.hanging.notified().await;
    }

    /// Executes the held requests.
    pub fn release(&self) {
        let held = std::mem::take(&mut self.shared.state.lock().held);
        for (request, client) in held {
            // The client may have left.
            let _ = client.send(self.shared.execute(request, None));
        }
    }

    /// Every payment, oldest first.
    pub fn payments(&self) -> Vec<FakePayment> {
        self.shared.state.lock().payments.clone()
    }

    /// Changes the payments, as a recipient, the provider or another client of the account would.
    pub fn edit_payments(&self, edit: impl FnOnce(&mut Vec<FakePayment>)) {
        edit(&mut self.shared.state.lock().payments);
    }

    /// The most recent requests with their responses, oldest first.
    pub fn exchanges(&self) -> Vec<(FakeRequest, FakeResponse)> {
        self.shared.state.lock().exchanges.iter().cloned().collect()
    }
}

impl Drop for Fake {
    fn drop(&mut self) {
        self.server.abort();
    }
}

impl Shared {
    fn execute(&self, request: FakeRequest, fault: Option<Fault>) -> FakeResponse {
        let mut state = self.state.lock();
        state.now_ms = self.clock.now_ms();
        let response = match state.is_down {
            true => (503, Value::Null),
            false => (self.handler)(&mut state, &request, fault),
        };
        if state.exchanges.len() == EXCHANGES_MAX {
            state.exchanges.pop_front();
        }
        state.exchanges.push_back((request, response.clone()));
        response
    }
}

impl State {
    /// The position of the payment whose ID is `prefix` followed by that position.
    fn position(&self, prefix: &str, id: &str) -> Option<usize> {
        let position: usize = id.strip_prefix(prefix)?.parse().ok()?;
        (position < self.payments.len()).then_some(position)
    }
}

impl FakeRequest {
    fn header(&self, name: &str) -> &str {
        let value = self.headers.get(name);
        value.and_then(|it| it.to_str().ok()).unwrap_or_default()
    }

    fn field(&self, name: &str) -> &str {
        self.fields[name].as_str().unwrap_or_default()
    }

    fn number(&self, name: &str) -> Option<u64> {
        self.field(name).parse().ok()
    }
}
