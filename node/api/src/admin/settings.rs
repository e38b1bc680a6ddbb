//! Reads and updates the pool settings, omitting keys that older clients reject.

use std::convert::Infallible;

use axum::Extension;
use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, Settings};
use raftpool_ledger::version::REWIND_VERSION;

use super::body::{Answer, Given, of_body};
use super::changes::{Admin, Author, Peer};
use crate::dto::admin::{Changed, SettingsInForce, SettingsRequest};
use crate::dto::names::ChangeKind;
use crate::dto::settings::incentives::spell_addresses;
use crate::dto::settings::{ALL_SETTINGS, AdminSettings, is_newer};
use crate::parameters::Asked;
use crate::problem::{self, Problem};
use crate::reading::At;

/// Describes which settings a client accepts. A client that does not opt in to all keys is assumed
/// to be the 0.1.0 CLI.
pub(super) struct Client {
    bears_all: bool,
}

impl<S: Sync> FromRequestParts<S> for Client {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let is_panel = matches!(parts.extensions.get(), Some(Peer::Panel(_)));
        let (name, all) = ALL_SETTINGS;
        let bears_all = is_panel || parts.headers.get(name).is_some_and(|said| said == all);
        Ok(Self { bears_all })
    }
}

impl Client {
    /// Removes the keys that the client cannot parse.
    pub(super) fn spare(&self, settings: &mut Option<AdminSettings>) {
        if let Some(AdminSettings(all)) = settings {
            all.retain(|key, _| self.bears_all || !is_newer(key));
        }
    }
}

/// `GET /admin/v1/settings`
pub(super) async fn show(
    State(admin): State<Admin>,
    client: Client,
    asked: Asked,
) -> Answer<At<SettingsInForce>> {
    let source = admin.source().await;
    Ok(admin.settings(asked.min_index).await?.map(|in_force| {
        let mut settings = in_force.map(AdminSettings::from);
        client.spare(&mut settings);
        SettingsInForce { source, settings }
    }))
}

/// `POST /admin/v1/settings`
pub(super) async fn change(
    State(admin): State<Admin>,
    Extension(peer): Extension<Peer>,
    body: Given<SettingsRequest>,
) -> Answer<Changed> {
    let request: SettingsRequest = of_body(body)?;
    let mut author = Author::new(request.author, &request.reason, peer)?;
    let _turn = admin.turn().await?;
    admin.catch_up().await?;
    let At { index, value, .. } = admin.settings(None).await?;
    let wanted = whole(&admin, request.settings, value.as_ref())?;
    if let Some(believed) = request.replaces
        && Some(whole(&admin, believed, value.as_ref())?) != value
    {
        let detail = "the settings were changed by someone else after you read them; nothing has \
                      changed, so review the current settings and retry";
        return Err(Problem::new(problem::OVERTAKEN, detail).at(index));
    }
    let version = admin.reader.read(None, |view| view.finalized_version());
    let replaces = match version.await?.value.version >= REWIND_VERSION {
        true => value.map(Box::new),
        false => {
            author.seen = value;
            None
        }
    };
    let body = Body::ChangeSettings(ChangeSettings {
        settings: Some(wanted),
        reason: request.reason,
        replaces,
    });
    admin.propose(&author, ChangeKind::SettingsChanged, body).await
}

/// Converts submitted settings to the ledger's representation. Newer keys that the client omitted
/// keep their current values.
pub(super) fn whole(
    admin: &Admin,
    sent: AdminSettings,
    in_force: Option<&Settings>,
) -> Answer<Settings> {
    let in_force = in_force.cloned().unwrap_or_default().into();
    let whole = Settings::try_from(sent.keeping(&in_force)).and_then(|mut settings| {
        spell_addresses(&mut settings, |typed| admin.issuer.canonical_address(typed))?;
        Ok(settings)
    });
    whole.map_err(Problem::from)
}
