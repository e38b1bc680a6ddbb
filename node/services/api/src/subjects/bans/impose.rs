//! Banning a worker, an address or a network.

use axum::http::HeaderValue;
use axum::response::{IntoResponse, Response};
use raftpool_ledger::StateError;
use raftpool_ledger::bans::{BAN_MS_MAX, BanTarget};
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{BanWorker, ImposeBan};
use raftpool_ledger::password_names::is_shortened;
use raftpool_ledger::view::LedgerView;

use super::admin::parse_network;
use super::types::{BanImposed, BanRequest};
use crate::foundation::admin::{Admin, AdminResult, Authored, body_address, change_requests};
use crate::foundation::dto::enums::ChangeKind;
use crate::foundation::problem::INDEX_HEADER;
use crate::foundation::{Problem, naming, problem};

/// The target of a ban request.
#[derive(Clone)]
enum Target {
    Worker { miner: String, worker: String },
    Broad(BanTarget),
}

change_requests!(BanRequest);

pub(crate) async fn ban(
    admin: Admin,
    Authored(mut author, request): Authored<BanRequest>,
) -> AdminResult<BanImposed> {
    let target = Target::of(&admin, &request)?;
    if !(1..=BAN_MS_MAX).contains(&request.duration_ms) {
        let detail = "duration_ms: a ban must last longer than zero and at most one year";
        return Err(Problem::new(problem::BAD_BODY, detail));
    }
    let _lock = admin.lock_changes().await?;
    admin.catch_up().await?;
    let until_ms = admin.now_ms().saturating_add(request.duration_ms);
    if author.is_panel() {
        let checked = target.clone();
        let now_ms = admin.now_ms();
        if admin.reader.read(None, move |view| checked.may_be_guess(view, now_ms)).await?.value {
            let detail = "this address has shortened worker names: choose a listed worker, or ban \
                          the address";
            return Err(Problem::field("worker", detail));
        }
    }
    let checked = target.clone();
    let warning = admin.reader.read(None, move |view| checked.warning(view, until_ms)).await?;
    author.preview_warnings.extend(warning.value.clone());
    let (kind, body) = target.command(request.reason, until_ms, author.is_panel());
    Ok(BanImposed {
        changed: admin.propose(&author, kind, body).await?,
        target: target.text(),
        warning: warning.value,
    })
}

impl Target {
    fn of(admin: &Admin, request: &BanRequest) -> AdminResult<Self> {
        let worker = request.worker.as_deref().map(str::trim);
        match (&request.address, worker, &request.network) {
            (Some(address), None | Some("*"), None) => {
                Ok(Self::Broad(BanTarget::Address(body_address(admin, address)?)))
            }
            (Some(address), Some(worker), None) => Ok(Self::Worker {
                miner: body_address(admin, address)?,
                worker: if is_shortened(worker) { worker.into() } else { naming::worker(worker)? },
            }),
            (None, None, Some(network)) => Ok(Self::Broad(parse_network(network)?)),
            _ => {
                let detail = "specify either address, with or without worker, or network";
                Err(Problem::new(problem::BAD_BODY, detail))
            }
        }
    }

    fn text(&self) -> String {
        match self {
            Self::Worker { miner, worker } => format!("{miner}.{worker}"),
            Self::Broad(target) => target.to_string(),
        }
    }

    /// Returns whether the target is an unlisted worker of an address with hidden names. Its ban
    /// would be listed under a shortened name exactly if the name was a correct guess.
    fn may_be_guess(&self, view: &LedgerView<'_>, now_ms: u64) -> Result<bool, StateError> {
        let Self::Worker { miner, worker } = self else {
            return Ok(false);
        };
        let bans = view.worker_bans(miner, now_ms)?;
        if view.worker(miner, worker)?.is_some() || bans.iter().any(|ban| ban.worker == *worker) {
            return Ok(false);
        }
        Ok(view.has_numbered_names(miner)? || bans.iter().any(|ban| is_shortened(&ban.worker)))
    }

    /// Returns a warning if the ban may not have the expected effect.
    fn warning(&self, view: &LedgerView<'_>, until_ms: u64) -> Result<Option<String>, StateError> {
        let is_outlasted = match self {
            Self::Worker { miner, worker } => view.worker_ban(miner, worker, until_ms)?.is_some(),
            Self::Broad(target) => view.broad_ban(target, until_ms)?.is_some(),
        };
        if is_outlasted {
            let warning = "a longer ban is already active and remains; lift it first to shorten it";
            return Ok(Some(warning.to_owned()));
        }
        Ok(match self {
            Self::Worker { miner, worker } => view.worker(miner, worker)?.is_none().then(|| {
                format!("this address has never mined as worker \"{worker}\"; check the spelling")
            }),
            Self::Broad(BanTarget::Address(miner)) => {
                let warning = "this address has never mined in this pool";
                view.miner(miner)?.is_none().then(|| warning.to_owned())
            }
            Self::Broad(BanTarget::Network(_)) => None,
        })
    }

    fn command(&self, reason: String, until_ms: u64, is_panel: bool) -> (ChangeKind, Body) {
        let mut ban = ImposeBan { reason, until_ms, ..ImposeBan::default() };
        let kind = match self {
            Self::Worker { miner, worker } => {
                (ban.miner, ban.worker) = (miner.clone(), worker.clone());
                ChangeKind::WorkerBanned
            }
            Self::Broad(target) => {
                (ban.miner, ban.network) = target.fields();
                match target {
                    BanTarget::Address(_) => ChangeKind::AddressBanned,
                    BanTarget::Network(_) => ChangeKind::NetworkBanned,
                }
            }
        };
        // The ledger audits every command from the panel, so the plain one is enough.
        if is_panel && !ban.worker.is_empty() {
            let ImposeBan { miner, worker, reason, .. } = ban;
            let ban = BanWorker { miner, worker, reason, until_ms, is_password_name: false };
            return (kind, Body::BanWorker(ban));
        }
        (kind, Body::ImposeBan(ban))
    }
}

impl IntoResponse for BanImposed {
    fn into_response(self) -> Response {
        let index = HeaderValue::from(self.changed.index);
        ([(INDEX_HEADER, index)], axum::Json(self)).into_response()
    }
}
