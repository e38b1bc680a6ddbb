//! Journal entries, miner statements and block proofs.

use std::collections::BTreeMap;

use raftpool_ledger::command::{Account, Scheme};
use raftpool_ledger::sales::Sale;
use raftpool_ledger::schemes::is_paid_per_share;
use raftpool_ledger::view;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::export::amounts_by_name;
use crate::foundation::dto::enums::{
    EntryKindName, ProviderName, ReserveLevelName, SchemeName, StatementAction, StatementActionName,
};
use crate::foundation::dto::keys::{AccountAmounts, MinerAmounts};
use crate::foundation::dto::number::ratio;
use crate::foundation::dto::{Decimal, Hash, Page};

/// A balanced (double-entry) change to ledger accounts. Its author and reason are visible only to
/// operators.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = JournalEntry)]
pub struct Entry {
    /// Log index of the command. For an entry that aggregates an hour of paid work, the index of
    /// the first command. A command that credits several blocks also uses the indexes just before
    /// its own.
    pub index: u64,
    /// The type of entry.
    pub kind: EntryKindName,
    /// Ledger time.
    pub time_ms: u64,
    /// Ledger time of the last command, if the entry aggregates several.
    pub last_time_ms: u64,
    /// Number of the related block; null if there is none.
    pub block_number: Option<u64>,
    /// ID of the related payout; null if there is none.
    pub payout_id: Option<u64>,
    /// The credited day, or the last day of the bonus period; null for other entry types.
    pub day: Option<u64>,
    /// Signed change of each ledger account, in atomic units. The changes sum to zero. If all miners
    /// are hidden, only a block's entries have any, and they omit `mature` and `debt`.
    #[schema(value_type = AccountAmounts)]
    pub amounts: BTreeMap<String, String>,
}

/// A page of a miner's statement.
#[derive(Debug, Serialize, ToSchema)]
pub struct Statement {
    /// The lines, newest first.
    pub items: Vec<StatementLine>,
    /// Pass this as `before` to get the next page; null on the last page.
    pub next_before: Option<u64>,
    /// The miner's current balance, which is the sum of `own_amounts.mature` over all pages.
    pub balance_atomic: Decimal,
    /// What has been debited beyond the balance, which is the negated sum of `own_amounts.debt`.
    pub debt_atomic: Decimal,
}

/// A miner's part of a journal entry.
#[derive(Debug, Serialize, ToSchema)]
pub struct StatementLine {
    /// The journal entry.
    #[serde(flatten)]
    pub entry: Entry,
    /// Signed changes of the miner's own ledger accounts, in atomic units.
    #[schema(value_type = MinerAmounts)]
    pub own_amounts: BTreeMap<String, String>,
    /// Height of the related block; null if there is none.
    pub block_height: Option<u64>,
    /// Hash of the related block; null if there is none.
    pub block_hash: Option<Hash>,
    /// ID of the related sale; null if there is none.
    pub sale_id: Option<u64>,
    /// The provider that pays for that sale; null if there is none.
    pub provider: Option<ProviderName>,
    /// What an operator of the pool did to cause the entry; null for the pool's routine work.
    pub action: Option<StatementActionName>,
    /// Number of shares that were credited immediately (PPS and FPPS).
    pub shares: u64,
    /// Score of those shares, in units of 2^-64 of the expected work of a block.
    pub score: Decimal,
    /// Average amount paid for the expected work of one block: `floor(mature * 2^64 / score)`. This
    /// is the block reward during that hour less the pool fee; for FPPS it includes the published
    /// average of transaction fees. Null if no work was credited immediately.
    pub paid_per_block_atomic: Option<Decimal>,
    /// The pool fee already deducted, which counts towards the day's incentive credit; null if
    /// there was no fee or the pool offered no incentives on fees.
    pub fee_atomic: Option<Decimal>,
}

/// The distribution of a block's reward, with all inputs needed to verify it.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct BlockProof {
    /// Reward scheme of the block.
    pub scheme: SchemeName,
    /// The amount to distribute: the amount paid by the chain, or the assumed amount.
    pub amount_atomic: Decimal,
    /// Pool fee when the block was found; 0 for a PPS or FPPS block.
    pub fee_bps: u32,
    /// The pool fee: `floor(amount * fee_bps / 10000)`.
    pub fee_atomic: Decimal,
    /// Amount credited to the reserve. This is the entire reward of a PPS or FPPS block, because
    /// its work has already been paid.
    pub reserve_atomic: Decimal,
    /// The remainder, which is distributed to miners.
    pub shared_atomic: Decimal,
    /// Size of the PPLNS window that applied, as a multiple of the expected work of a block; null
    /// for schemes that do not weight work.
    pub window_max: Option<String>,
    /// Sum of all weights (the work in the window), in units of 2^-64 of the expected work of a
    /// block.
    pub weights_total: Decimal,
    /// Each miner's weight and portion: `floor(shared * weight / weights_total)`.
    #[serde(flatten)]
    pub parts: Page<ProofPart>,
}

/// The PPLNS window that a block's weights were taken from.
pub(crate) struct Weights {
    /// Window size, in thousandths of the expected work of a block.
    pub(crate) window_milli: u32,
    /// Sum of the weights, in units of 2^-64 of the expected work of a block.
    pub(crate) total: u128,
}

/// One miner's weight and portion of a block reward.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct ProofPart {
    /// Number of the miner. Used as the pagination cursor.
    pub miner_number: u64,
    /// The miner's address.
    pub miner: String,
    /// The miner's score in the window, in units of 2^-64 of the expected work of a block.
    pub weight: Decimal,
    /// The miner's portion.
    pub amount_atomic: Decimal,
}

/// The reserve that funds PPS and FPPS.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
pub struct Reserve {
    /// Reserve level. At "exhausted", new work is credited under PPLNS. At "stopped", PPS and FPPS
    /// miners are disconnected because PPLNS is not offered.
    pub level: ReserveLevelName,
    /// Current balance of the reserve.
    pub held_atomic: Decimal,
    /// Required balance, including the floor; null if no reserve would be sufficient because block
    /// income leaves no margin from a scheme's fee.
    pub required_atomic: Option<Decimal>,
    /// Probability that the balance above the floor is ever exhausted, in millionths.
    pub ruin_per_million: u32,
    /// Expected income from a block, as of the latest PPS or FPPS share. Before the first, it is the
    /// latest known block reward.
    pub expected_income_atomic: Decimal,
    /// Whether no block reward is known yet. The required balance, a risk below certainty and the
    /// level "safe" then say nothing.
    #[serde(default)]
    pub is_income_unknown: bool,
    /// Number of final blocks on which the required reserve is based. With fewer than 20, it is
    /// based on the expected income instead.
    pub blocks: u64,
    /// Time at which the reserve last became, or ceased to be, exhausted; null if it has never been
    /// exhausted.
    pub changed_at_ms: Option<u64>,
}

impl From<view::JournalEntry> for Entry {
    fn from(entry: view::JournalEntry) -> Self {
        Self {
            index: entry.index,
            kind: entry.kind.into(),
            time_ms: entry.time_ms,
            last_time_ms: entry.last_time_ms,
            block_number: entry.block_number,
            payout_id: entry.payout_id,
            day: entry.day,
            amounts: amounts_by_name(&entry.amounts),
        }
    }
}

/// Removes the amounts that can be one miner's, for a pool that hides its miners.
pub(crate) fn hide_miners_amounts(entry: &mut view::JournalEntry) {
    if entry.block_number.is_none() {
        entry.amounts.clear();
    }
    // The debt that a reversed reward leaves would give the miner's balance, and so would the rest.
    entry.amounts.retain(|account, _| !matches!(account, Account::Debt | Account::Mature));
}

impl StatementLine {
    pub(crate) fn new(
        (entry, line): (view::JournalEntry, view::JournalLine),
        block: Option<&view::Block>,
        sale: Option<&Sale>,
        action: Option<view::OperatorAction>,
    ) -> Self {
        Self {
            action: action.map(|action| StatementAction::from(action).into()),
            block_height: block.map(|block| block.height),
            block_hash: block.map(|block| Hash(block.hash)),
            sale_id: sale.map(|sale| sale.id),
            provider: sale.map(|sale| sale.provider().into()),
            entry: entry.into(),
            own_amounts: amounts_by_name(&line.amounts),
            paid_per_block_atomic: paid_per_block_atomic(&line),
            shares: line.shares,
            score: line.score.into(),
            fee_atomic: (line.fee_atomic > 0).then(|| line.fee_atomic.into()),
        }
    }
}

fn paid_per_block_atomic(line: &view::JournalLine) -> Option<Decimal> {
    let paid = line.amounts.get(&Account::Mature).copied()?;
    // One hour of a miner's work never earns 2^64 atomic units or more.
    let paid = u128::from(u64::try_from(paid).ok()?) << 64;
    paid.checked_div(line.score).map(Decimal::from)
}

impl From<view::BlockPart> for ProofPart {
    fn from(part: view::BlockPart) -> Self {
        Self {
            miner_number: part.miner_number,
            miner: part.miner,
            weight: part.weight.into(),
            amount_atomic: part.amount_atomic.into(),
        }
    }
}

impl BlockProof {
    /// Builds the proof for a recorded block or, if `block` is `None`, for a hypothetical block
    /// found now.
    pub(crate) fn new(
        block: Option<&view::Block>,
        fee_bps: u32,
        amount_atomic: u64,
        weights: Weights,
        parts: Page<ProofPart>,
    ) -> Self {
        let scheme = block.map_or(Scheme::Pplns, |block| block.scheme);
        let is_paid = is_paid_per_share(scheme);
        let fee_bps = if is_paid { 0 } else { fee_bps };
        let reserve = if is_paid { amount_atomic } else { 0 };
        let fee = u128::from(amount_atomic) * u128::from(fee_bps) / 10_000;
        let shared = u128::from(amount_atomic - reserve).saturating_sub(fee);
        Self {
            scheme: scheme.into(),
            amount_atomic: amount_atomic.into(),
            fee_bps,
            fee_atomic: fee.into(),
            reserve_atomic: reserve.into(),
            shared_atomic: shared.into(),
            window_max: match scheme {
                Scheme::Pplns | Scheme::Unspecified => ratio(weights.window_milli.into(), 1_000),
                _ => None,
            },
            weights_total: weights.total.into(),
            parts,
        }
    }
}
