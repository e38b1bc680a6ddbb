//! The logged-in operator, and the changes that the endpoint table permits their role.

use std::sync::Arc;

use axum::extract::State;
use axum::{Extension, Json};
use raftpool_ledger::coin::CoinId;
use raftpool_ledger::sales::WHOLE_CURRENCIES;
use raftpool_ledger::users::has_second_factor;
use serde::Serialize;
use utoipa::ToSchema;

use super::access::Effect;
use super::endpoints::{CHANGE_PRICE, permissions};
use crate::auth::{Accounts, Caller};
use crate::foundation::Problem;
use crate::foundation::admin::Admin;
use crate::foundation::dto::enums::OperatorRoleName;
use crate::settings::types::SettingField;

/// Response of `GET /admin/v1/operator`: the operator who is logged in to the admin panel.
#[derive(Debug, Serialize, ToSchema)]
pub struct Operator {
    /// Username, which is recorded as the author of the operator's changes.
    pub name: String,
    /// The operator's role.
    pub role: OperatorRoleName,
    /// Whether two-factor authentication (2FA) is enabled.
    pub has_second_factor: bool,
    /// The endpoints to which the role may send POST requests. The price's is omitted while the
    /// price can be changed only on the command line.
    pub may_post: Vec<String>,
    /// The endpoints of `may_post` that reject this operator until their 2FA is set up and counts.
    pub blocked_by_second_factor: Vec<String>,
    /// When the operator's first 2FA method starts to count; null unless changes wait for that.
    pub second_factor_counts_from_ms: Option<u64>,
    /// Whether miners can contact the pool: it has `public.contact_url` or a footer link.
    pub has_contact: bool,
    /// Form fields for the settings that this node supports.
    pub setting_fields: Vec<SettingField>,
    /// The currencies whose amounts have no decimals; all others have two.
    pub whole_currencies: Vec<&'static str>,
    /// URL of the public site, where operators set up 2FA; null if it is not configured.
    pub site_url: Option<String>,
    /// When the pool was created; null until it has settings.
    pub pool_created_at_ms: Option<u64>,
    /// Current time on the responding node.
    pub now_ms: u64,
}

/// Whether the node's configuration has `public.contact_url`.
#[derive(Clone, Copy)]
pub(crate) struct HasContactUrl(pub(crate) bool);

pub(crate) async fn operator(
    admin: Admin,
    State(accounts): State<Option<Accounts>>,
    Extension(caller): Extension<Arc<Caller>>,
    Extension(HasContactUrl(has_contact_url)): Extension<HasContactUrl>,
) -> Result<Json<Operator>, Problem> {
    let role = caller.record.role();
    let read = admin.reader.read(None, |view| {
        let needs_factor =
            view.operators_need_second_factor(&view.settings()?.unwrap_or_default())?;
        let branding = view.in_coin(CoinId::DEFAULT, |view| view.branding())?;
        let created_at_ms = view.in_coin(CoinId::DEFAULT, |view| view.created_at_ms())?;
        Ok((view.is_price_set_in_panel()?, needs_factor, !branding.links.is_empty(), created_at_ms))
    });
    let (has_price, needs_factor, has_links, pool_created_at_ms) = read.await?.value;
    let mut allowed: Vec<_> = permissions()
        .filter(|(_, permission)| permission.effect != Effect::Read && permission.role <= role)
        .filter(|(path, _)| has_price || *path != CHANGE_PRICE.path())
        .collect();
    allowed.sort_by_key(|(_, permission)| permission.role);
    let (has_factor, now_ms) = (has_second_factor(&caller.record), admin.now_ms());
    let counts_from_ms = caller.record.factor_counts_from_ms;
    let is_blocked = needs_factor && (!has_factor || now_ms < counts_from_ms);
    let blocked = allowed.iter().filter(|(_, it)| is_blocked && it.effect == Effect::Change);
    let blocked = Vec::from_iter(blocked.map(|(path, _)| (*path).to_owned()));
    Ok(Json(Operator {
        name: caller.name.clone(),
        role: role.into(),
        has_second_factor: has_factor,
        second_factor_counts_from_ms: (has_factor && !blocked.is_empty()).then_some(counts_from_ms),
        blocked_by_second_factor: blocked,
        has_contact: has_contact_url || has_links,
        may_post: allowed.into_iter().map(|(path, _)| path.to_owned()).collect(),
        setting_fields: crate::settings::types::fields(&admin.coins.get(admin.coin_id)?.params),
        whole_currencies: WHOLE_CURRENCIES.to_vec(),
        site_url: accounts.as_ref().and_then(Accounts::site_url).map(str::to_owned),
        pool_created_at_ms,
        now_ms,
    }))
}
