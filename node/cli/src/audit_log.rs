//! Searches the audit log, which alone tells something that was removed from a mistyped name.

use raftpool_api::audit::types::ChangeByHand;
use raftpool_api::dto::enums::ChangeKind;
use raftpool_api::paths;
use raftpool_client::admin_client::AdminClient;

/// Returns whether a change of this kind concerned a miner's token or worker with this ID or name.
pub(crate) async fn has_change(
    client: &AdminClient,
    kind: ChangeKind,
    address: &str,
    name: &str,
) -> anyhow::Result<bool> {
    let is_match = |entry: &ChangeByHand| {
        entry.change == kind
            && entry.address.as_ref().is_some_and(|own| own.eq_ignore_ascii_case(address))
            && entry.details.iter().flat_map(|detail| detail.split(' ')).any(|word| word == name)
    };
    let mut next_before = Some(u64::MAX);
    while let Some(before) = next_before {
        let request = paths::CHANGES.with("search", format!("{address} {name}"));
        let page = client.get(request.with("before", before)).await?.value;
        if page.items.iter().any(is_match) {
            return Ok(true);
        }
        next_before = page.next_before;
    }
    Ok(false)
}
