//! Keeps the addresses of hidden miners out of public responses.
//!
//! Lists omit these miners instead of giving them pseudonyms, so neither a row, its position nor a cursor
//! can be traced to an address. A request that names the address still gets that miner's own data.

use raftpool_ledger::StateError;
use raftpool_ledger::view::{BlockPart, LedgerView, Payout, PayoutStatus};

/// Replaces a hidden address in free text.
const PLACEHOLDER: &str = "[hidden]";
/// Shorter words are not looked up, because no coin has such short addresses.
const ADDRESS_BYTES_MIN: usize = 8;

/// Which miners a list of block portions includes.
pub(crate) enum Selection {
    /// Every miner, for operators.
    All,
    /// The miners that are not hidden.
    Listed,
    /// The miner that the request names.
    One(String),
}

impl Selection {
    /// Narrows the selection to the requested miner, if any.
    pub(crate) fn or_miner(self, miner: Option<&str>) -> Self {
        miner.map_or(self, |miner| Self::One(miner.to_owned()))
    }

    pub(crate) fn includes(&self, view: &LedgerView<'_>, miner: &str) -> Result<bool, StateError> {
        Ok(match self {
            Self::All => true,
            Self::Listed => !view.is_hidden(miner)?,
            Self::One(named) => named == miner,
        })
    }

    /// Returns at least `wanted` selected parts after the miner number `after`, or all remaining
    /// ones. `read(after, count)` fetches the next parts.
    pub(crate) fn parts(
        &self,
        view: &LedgerView<'_>,
        mut after: Option<u64>,
        wanted: usize,
        mut read: impl FnMut(Option<u64>, usize) -> Result<Vec<BlockPart>, StateError>,
    ) -> Result<Vec<BlockPart>, StateError> {
        if let Self::One(miner) = self {
            let before = view.miner_number(miner)?.and_then(|it| it.checked_sub(1));
            let mut parts = read(before.max(after), 1)?;
            parts.retain(|part| part.miner == *miner);
            return Ok(parts);
        }
        let (mut selected, mut count) = (Vec::new(), wanted);
        loop {
            let parts = read(after, count)?;
            let is_last = parts.len() < count;
            for part in parts {
                after = Some(part.miner_number);
                if self.includes(view, &part.miner)? {
                    selected.push(part);
                }
            }
            if is_last || selected.len() >= wanted {
                return Ok(selected);
            }
            count = count.saturating_mul(2);
        }
    }
}

/// Returns the items whose address is not hidden.
pub(crate) fn listed<T>(
    view: &LedgerView<'_>,
    items: Vec<T>,
    address: impl Fn(&T) -> &str,
) -> Result<Vec<T>, StateError> {
    let mut listed = Vec::new();
    for item in items {
        if !view.is_hidden(address(&item))? {
            listed.push(item);
        }
    }
    Ok(listed)
}

/// Replaces the hidden addresses in an alarm, a reason or other free text.
pub(crate) fn redact(view: &LedgerView<'_>, text: &mut String) -> Result<(), StateError> {
    let mut hidden = Vec::new();
    for word in text.split(|it: char| !it.is_ascii_alphanumeric() && it != ':') {
        // A colon may be punctuation, or follow an address's network prefix.
        let segments: Vec<&str> = word.split(':').collect();
        let pairs = segments.windows(2).map(|pair| pair.join(":"));
        for candidate in pairs.chain(segments.iter().map(|it| (*it).to_owned())) {
            if candidate.len() >= ADDRESS_BYTES_MIN && view.is_hidden(&candidate)? {
                hidden.push(candidate);
            }
        }
    }
    for address in hidden {
        *text = text.replace(&address, PLACEHOLDER);
    }
    Ok(())
}

/// Redacts a payout's reason. All payees are kept, because the totals depend on them.
pub(crate) fn redact_payout(
    view: &LedgerView<'_>,
    mut payout: Payout,
) -> Result<Payout, StateError> {
    if let PayoutStatus::Released { reason } | PayoutStatus::Abandoned { reason, .. } =
        &mut payout.status
    {
        redact(view, reason)?;
    }
    Ok(payout)
}
