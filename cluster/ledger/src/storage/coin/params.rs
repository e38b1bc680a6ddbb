//! The identity of a coin and the limits of its ledger.

use std::fmt;

use raftpool_proto::command::CoinDefinition;

use super::Currency;

/// The number of a coin, which is the prefix of its keys.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct CoinId(u32);

impl CoinId {
    /// The coin that every ledger has, used wherever no coin is specified. Global records are
    /// stored under its prefix.
    pub const DEFAULT: Self = Self(1);

    /// Creates an ID from a coin number; 0 means the default coin.
    pub const fn new(number: u32) -> Self {
        match number {
            0 => Self::DEFAULT,
            number => Self(number),
        }
    }

    /// Returns the coin number, which starts at 1.
    pub const fn number(self) -> u32 {
        self.0
    }

    pub const fn is_default(self) -> bool {
        self.0 == Self::DEFAULT.0
    }

    /// Returns the value for the `coin` field of a command, record or request. It is 0 for the
    /// default coin, so that the message encodes to the same bytes as in single-coin releases.
    pub const fn field(self) -> u32 {
        if self.is_default() { 0 } else { self.0 }
    }
}

impl Default for CoinId {
    fn default() -> Self {
        Self::DEFAULT
    }
}

impl fmt::Display for CoinId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// The replicated parameters of a coin. See [`CoinDefinition`] for their ranges.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CoinParams {
    pub id: CoinId,
    pub currency: Currency,
    /// Maximum total inflow into the ledger.
    pub supply_max_atomic: u64,
    /// Maximum expected reward of one block.
    pub expected_income_max_atomic: u64,
    /// Maximum number of payees per transaction.
    pub payees_max: u32,
    /// Maximum number of concurrently open payouts.
    pub open_payouts_max: u32,
    /// The number of network blocks over which transaction fees are averaged.
    pub network_blocks_kept: u64,
}

impl CoinParams {
    /// The parameters of XELIS, the default coin unless the ledger was created with another. They
    /// are not stored in any record but are part of the format, because every released ledger was
    /// computed with them.
    pub const DEFAULT: Self = Self {
        id: CoinId::DEFAULT,
        currency: Currency::new("XEL", 8).expect("a valid symbol"),
        supply_max_atomic: 18_400_000 * 100_000_000,
        expected_income_max_atomic: 1 << 40,
        payees_max: 255,
        open_payouts_max: 1,
        network_blocks_kept: 17_280,
    };

    /// Returns whether this is [`Self::DEFAULT`], which released formats assume when they name no
    /// coin.
    pub fn is_implicit(&self) -> bool {
        *self == Self::DEFAULT
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Coin {
    /// The name in URLs, options and labels, such as "xelis".
    pub name: String,
    /// The name shown to users, such as "XELIS".
    pub display_name: String,
    pub params: CoinParams,
}

impl Coin {
    /// Returns `None` if the symbol or the decimals are invalid.
    pub fn from_definition(definition: &CoinDefinition) -> Option<Self> {
        Some(Self {
            name: definition.name.clone(),
            display_name: definition.display_name.clone(),
            params: CoinParams {
                id: CoinId::new(definition.id),
                currency: Currency::new(&definition.symbol, definition.decimals)?,
                supply_max_atomic: definition.supply_max_atomic,
                expected_income_max_atomic: definition.expected_income_max_atomic,
                payees_max: definition.payees_max,
                open_payouts_max: definition.open_payouts_max,
                network_blocks_kept: definition.network_blocks_kept,
            },
        })
    }

    /// Converts the coin to the form used by `AddCoin`.
    pub fn to_definition(&self) -> CoinDefinition {
        let params = &self.params;
        CoinDefinition {
            id: params.id.number(),
            name: self.name.clone(),
            display_name: self.display_name.clone(),
            symbol: params.currency.symbol().to_owned(),
            decimals: params.currency.decimals(),
            supply_max_atomic: params.supply_max_atomic,
            expected_income_max_atomic: params.expected_income_max_atomic,
            payees_max: params.payees_max,
            open_payouts_max: params.open_payouts_max,
            network_blocks_kept: params.network_blocks_kept,
        }
    }
}

impl Default for Coin {
    fn default() -> Self {
        Self {
            name: "xelis".to_owned(),
            display_name: "XELIS".to_owned(),
            params: CoinParams::DEFAULT,
        }
    }
}
