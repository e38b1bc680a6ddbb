//! Compares each coin's configured network, address and settings with the ledger's.

use raftpool_client::admin_client::AdminClient;
use raftpool_ledger::command::Settings;
use raftpool_ledger::view::LedgerView;
use raftpool_server::config::{CoinConfig, Config};
use raftpool_server::finding::Finding;
use raftpool_store::OfflineLedger;

/// Reports mismatches. An unreadable ledger, or one that does not have the coin yet, is not a
/// mismatch.
pub(super) async fn examine(
    config: &Config,
    client: &AdminClient,
    is_running: bool,
) -> Vec<Finding> {
    let mut findings = Vec::new();
    for coin in config.coins() {
        let stored = if is_running {
            settings_of_node(client, &coin).await
        } else {
            settings_on_disk(config, &coin)
        };
        let mismatch = stored.as_ref().and_then(|it| coin.identity_mismatch(it));
        if let Some((key, configured, stored)) = mismatch {
            let message = format!("{configured} is configured, but the ledger has {stored}");
            let advice = "correct the configuration and restart the node, or change the ledger's \
                          value with `raftpool pool move-wallet` (see `raftpool help coins`)";
            findings.push(Finding::problem(&key, message, advice));
        }
        let unapplied = stored.and_then(|stored| coin.unapplied_settings(&stored).ok());
        if let Some(keys) = unapplied.filter(|keys| !keys.is_empty()) {
            let message = format!("edited but not in effect: {}", keys.join(", "));
            let advice = "change them with `raftpool pool set`, or remove these keys from the file";
            findings.push(Finding::warning(&coin.key("settings"), message, advice));
        }
    }
    findings
}

async fn settings_of_node(client: &AdminClient, coin: &CoinConfig) -> Option<Settings> {
    let mut served = client.coins().await.ok()?.into_iter();
    let served = served.find(|it| it.name == coin.kind.coin().name)?;
    client.for_coin(served).settings().await.ok()
}

fn settings_on_disk(config: &Config, coin: &CoinConfig) -> Option<Settings> {
    let ledger = OfflineLedger::open(&config.raw.node.data_directory).ok()??;
    let id = coin.kind.coin().params.id;
    let settings =
        ledger.read(|state| LedgerView::new(state).in_coin(id, |view| view.stored_settings()));
    settings.ok()?
}
