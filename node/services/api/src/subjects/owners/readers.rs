//! Reads the settings of an address's owner.

use raftpool_ledger::StateError;
use raftpool_ledger::command::Scheme;
use raftpool_ledger::settings::offered;
use raftpool_ledger::view::LedgerView;

use super::request_types::PayoutRequest;
use super::types::{HiddenName, OwnLabel, OwnToken, OwnerSettings};
use crate::foundation::dto::enums::SchemeName;
use crate::gateways::destination_types::PaymentDestination;

/// Maximum number of labels returned. A miner cannot have more worker records than this.
const LABELS_MAX: usize = 10_000;

impl OwnerSettings {
    /// Returns the owner's settings and the available choices.
    pub(crate) fn read(
        view: &LedgerView<'_>,
        miner: &str,
        session_expires_at_ms: u64,
        destination: Option<PaymentDestination>,
        now_ms: u64,
    ) -> Result<Self, StateError> {
        let (terms, gate) = (view.miner_settings(miner)?, view.token_policy(miner)?);
        let settings = view.settings()?.unwrap_or_default();
        let own = terms.own_threshold_atomic;
        let has_scheme = terms.own_scheme != Scheme::Unspecified;
        let labels = view.worker_labels(miner, LABELS_MAX)?;
        let count = if view.has_numbered_names(miner)? { usize::MAX } else { 0 };
        let workers = view.workers(miner, None, count)?;
        let hidden_names = workers
            .into_iter()
            .filter_map(|it| {
                let whole_name = it.hidden_name?.expose().to_string();
                Some(HiddenName { whole_name, worker: it.name })
            })
            .collect();
        let supply_max_atomic = view.coin_params()?.map_or(0, |coin| coin.supply_max_atomic);
        let beginning = view.last_restore()?;
        let token = |token| OwnToken::new(token, beginning.as_ref());
        Ok(Self {
            session_expires_at_ms,
            payout_threshold_atomic: (own > 0).then(|| own.into()),
            pool_payout_threshold_atomic: settings.payout_threshold_atomic.into(),
            payout_threshold_max_atomic: supply_max_atomic.into(),
            scheme: has_scheme.then(|| terms.own_scheme.into()),
            schemes_offered: offered(&settings).map(SchemeName::from).collect(),
            is_hidden: view.is_hidden_by_owner(miner)?,
            is_token_required: gate.is_required,
            is_owned_by_account: view.owning_user(miner)?.is_some(),
            destination,
            payout_request: PayoutRequest::read(view, miner, now_ms)?,
            tokens: gate.tokens.into_iter().map(token).collect(),
            labels: labels.into_iter().map(|(worker, label)| OwnLabel { worker, label }).collect(),
            hidden_names,
        })
    }
}
