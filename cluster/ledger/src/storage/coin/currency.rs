//! Display units for a coin's amounts.

use std::fmt;

const SYMBOL_BYTES_MAX: usize = 8;
/// With more decimals, one coin would not fit into 63 bits.
const DECIMALS_MAX: u32 = 18;

/// A symbol and a number of decimals.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Currency {
    /// Padded with zeros.
    symbol: [u8; SYMBOL_BYTES_MAX],
    decimals: u32,
}

impl Currency {
    /// Returns `None` unless the symbol has 1 to 8 capital letters and digits, and there are at
    /// most 18 decimals.
    pub const fn new(symbol: &str, decimals: u32) -> Option<Self> {
        let text = symbol.as_bytes();
        if text.is_empty() || text.len() > SYMBOL_BYTES_MAX || decimals > DECIMALS_MAX {
            return None;
        }
        let mut symbol = [0; SYMBOL_BYTES_MAX];
        let mut index = 0;
        while index < text.len() {
            if !text[index].is_ascii_uppercase() && !text[index].is_ascii_digit() {
                return None;
            }
            symbol[index] = text[index];
            index += 1;
        }
        Some(Self { symbol, decimals })
    }

    /// Returns the ticker symbol, such as "XEL".
    pub fn symbol(&self) -> &str {
        let padded = std::str::from_utf8(&self.symbol).unwrap_or_default();
        padded.trim_end_matches('\0')
    }

    /// One coin is 10^decimals atomic units.
    pub const fn decimals(self) -> u32 {
        self.decimals
    }

    /// Returns the number of atomic units in one coin.
    pub const fn one_atomic(self) -> u64 {
        10_u64.pow(self.decimals)
    }

    pub fn amount(self, atomic: impl Into<u128>) -> Amount {
        Amount { atomic: atomic.into(), currency: self }
    }
}

impl fmt::Debug for Currency {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.symbol())
    }
}

/// An amount for messages. It displays exactly and without trailing zeros: "0.4343 XEL".
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Amount {
    pub atomic: u128,
    pub currency: Currency,
}

impl Amount {
    /// Formats the amount with all decimals and without the symbol: "0.43430000".
    pub fn fixed(self) -> String {
        let one = u128::from(self.currency.one_atomic());
        let whole = self.atomic / one;
        let fraction = self.atomic % one;
        match self.currency.decimals as usize {
            0 => whole.to_string(),
            width => format!("{whole}.{fraction:0width$}"),
        }
    }

    /// Formats the amount without trailing zeros or the symbol: "0.4343".
    pub fn number(self) -> String {
        let fixed = self.fixed();
        if fixed.contains('.') {
            fixed.trim_end_matches('0').trim_end_matches('.').to_owned()
        } else {
            fixed
        }
    }
}

impl fmt::Display for Amount {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&format!("{} {}", self.number(), self.currency.symbol()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_exact_at_any_number_of_decimals() {
        let shown = |decimals, atomic: u64| {
            let currency = Currency::new("ABC", decimals).unwrap();
            currency.amount(atomic).to_string()
        };
        assert_eq!(shown(8, 43_430_000), "0.4343 ABC");
        assert_eq!(shown(12, 600_000_000_001), "0.600000000001 ABC");
        assert_eq!(shown(12, 10_000_000_000_000), "10 ABC");
        assert_eq!(shown(0, 100), "100 ABC");
        assert_eq!(shown(8, 0), "0 ABC");
    }

    #[test]
    fn invalid_symbols_and_decimals_are_rejected() {
        for (symbol, decimals) in [("", 8), ("abc", 8), ("A B", 8), ("ABCDEFGHI", 8), ("A", 19)] {
            assert_eq!(Currency::new(symbol, decimals), None, "{symbol}");
        }
    }
}
