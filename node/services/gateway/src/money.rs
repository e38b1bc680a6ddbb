//! Fiat amounts in a common unit, because providers disagree about the minor units of some
//! currencies.

use std::fmt;

use raftpool_base::decimal::Decimal;

/// The maximum number of decimal places of any currency.
const DECIMALS: u32 = 3;

/// An amount of a fiat currency.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Money {
    /// The three-letter currency code in upper case.
    pub currency: String,
    /// Thousandths of the main unit.
    pub thousandths: u64,
}

impl Money {
    /// Creates an amount from units of 10^-`decimals`. Returns `None` if it is out of range.
    pub fn from_minor(currency: &str, minor: u64, decimals: u32) -> Option<Self> {
        Some(Self {
            currency: currency.to_ascii_uppercase(),
            thousandths: minor.checked_mul(unit(decimals)?)?,
        })
    }

    /// Returns the amount in units of 10^-`decimals`, or `None` if that would require rounding.
    pub fn minor(&self, decimals: u32) -> Option<u64> {
        let unit = unit(decimals)?;
        let is_exact = self.thousandths.is_multiple_of(unit);
        is_exact.then_some(self.thousandths / unit)
    }

    /// Parses an unsigned decimal number such as `12.50`.
    pub(crate) fn parse(currency: &str, text: &str) -> Option<Self> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let decimals = u32::try_from(fraction.len()).ok()?;
        Self::from_minor(currency, Decimal::from_parts(whole, fraction)?.exact(decimals)?, decimals)
    }

    /// Formats the amount with exactly `decimals` places. Returns `None` if that would require
    /// rounding.
    pub(crate) fn text(&self, decimals: u32) -> Option<String> {
        let (minor, one, width) = (self.minor(decimals)?, 10_u64.pow(decimals), decimals as usize);
        Some(match decimals {
            0 => minor.to_string(),
            _ => format!("{}.{:0width$}", minor / one, minor % one),
        })
    }
}

impl fmt::Display for Money {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let number = [0, 2, DECIMALS].into_iter().find_map(|it| self.text(it));
        write!(formatter, "{} {}", number.unwrap_or_default(), self.currency)
    }
}

fn unit(decimals: u32) -> Option<u64> {
    Some(10_u64.pow(DECIMALS.checked_sub(decimals)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_never_rounded() {
        let money = Money::parse("usd", "12.05").unwrap();
        assert_eq!(money.to_string(), "12.05 USD");
        assert_eq!((money.minor(2), money.minor(0)), (Some(1_205), None));
        assert_eq!(money.text(0), None);
        let yen = Money::from_minor("JPY", 700, 0).unwrap();
        assert_eq!(yen.text(0).unwrap(), "700");
        assert_eq!(Money::parse("JPY", "700.00"), Some(yen));
        for text in ["", ".", "-1", "+1", "1e3", "1.2.3", "0.0001", "18446744073709551615"] {
            assert_eq!(Money::parse("USD", text), None, "{text}");
        }
    }
}
