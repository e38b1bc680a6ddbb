//! Reads and updates the pool settings, omitting keys that older clients reject.

use std::convert::Infallible;

use axum::extract::{FromRequestParts, State};
use axum::http::request::Parts;
use raftpool_ledger::Rule;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{ChangeSettings, Settings};

use super::types::incentives::canonicalize_addresses;
use super::types::{ALL_SETTINGS, AdminSettings, is_newer_key};
use crate::admin::body::{AdminResult, Authored};
use crate::admin::changes::{Admin, Peer};
use crate::admin::types::{Changed, SettingsInForce, SettingsRequest};
use crate::dto::enums::ChangeKind;
use crate::http::parameters::QueryParams;
use crate::http::problem::{self, Problem};
use crate::http::reading::At;

/// Describes which settings a client accepts. A client that does not opt in to all keys is assumed
/// to be the 0.1.0 CLI.
pub(crate) struct SettingsClient {
    accepts_all_keys: bool,
    is_panel: bool,
}

impl<S: Sync> FromRequestParts<S> for SettingsClient {
    type Rejection = Infallible;

    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Infallible> {
        let is_panel = matches!(parts.extensions.get(), Some(Peer::Panel(_)));
        let (name, all) = ALL_SETTINGS;
        let accepts_all_keys =
            is_panel || parts.headers.get(name).is_some_and(|value| value == all);
        Ok(Self { accepts_all_keys, is_panel })
    }
}

impl SettingsClient {
    /// Removes the keys that the client cannot parse.
    pub(crate) fn omit_unsupported(&self, settings: &mut Option<AdminSettings>) {
        if let Some(AdminSettings(all)) = settings {
            all.retain(|key, _| self.accepts_all_keys || !is_newer_key(key));
        }
    }
}

pub(crate) async fn show(
    State(admin): State<Admin>,
    client: SettingsClient,
    params: QueryParams,
) -> AdminResult<At<SettingsInForce>> {
    let source = admin.source().await;
    Ok(admin.settings(params.min_index).await?.map(|current| {
        let mut settings = current.map(AdminSettings::from);
        if client.is_panel {
            settings = settings.map(AdminSettings::with_default_terms);
        }
        client.omit_unsupported(&mut settings);
        SettingsInForce { source, settings }
    }))
}

pub(crate) async fn change(
    State(admin): State<Admin>,
    Authored(mut author, request): Authored<SettingsRequest>,
) -> AdminResult<Changed> {
    let _lock = admin.lock_changes().await?;
    admin.catch_up().await?;
    let At { index, value, .. } = admin.settings(None).await?;
    let new_settings = complete_settings(&admin, request.settings, value.as_ref())?;
    if let Some(expected) = request.replaces
        && Some(complete_settings(&admin, expected, value.as_ref())?) != value
    {
        let detail = "the settings were changed by someone else after you read them; nothing has \
                      changed, so review the current settings and retry";
        return Err(Problem::new(problem::OVERTAKEN, detail).at_index(index));
    }
    let has_rule = admin.reader.read(None, |view| view.has_rule(Rule::SettingsConflicts));
    let replaces = if has_rule.await?.value {
        value.map(Box::new)
    } else {
        author.seen = value;
        None
    };
    let body = Body::ChangeSettings(ChangeSettings {
        settings: Some(new_settings),
        reason: request.reason,
        replaces,
    });
    admin.propose(&author, ChangeKind::SettingsChanged, body).await
}

/// Converts submitted settings to the ledger's representation. Omitted keys keep their current
/// values.
pub(crate) fn complete_settings(
    admin: &Admin,
    submitted: AdminSettings,
    current: Option<&Settings>,
) -> AdminResult<Settings> {
    let current = current.cloned().unwrap_or_default().into();
    let complete_settings =
        Settings::try_from(submitted.completed_from(&current)).and_then(|mut settings| {
            canonicalize_addresses(&mut settings, |input| admin.issuer.canonical_address(input))?;
            Ok(settings)
        });
    complete_settings.map_err(Problem::from)
}
