//! Parses amounts entered by the user.

use raftpool_api::input::{NumberError, ParsedNumber, number, trimmed};
use raftpool_base::decimal::Decimal;
use raftpool_ledger::coin::Currency;

/// The unit of an amount that counts atomic units.
const ATOMIC: &str = "atomic";

/// A number of coins with their symbol, or a whole number followed by `atomic`. Conversion is deferred
/// because the command line is parsed before the coin is known.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct AmountInput {
    text: String,
    number: ParsedNumber,
    unit: String,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(crate) enum AmountError {
    /// The input is not a number, or is ambiguous.
    #[error(transparent)]
    Number(#[from] NumberError),
    /// The input and a description of the problem.
    #[error("invalid amount `{0}`: {1}")]
    Invalid(String, String),
}

impl AmountInput {
    /// Parses an amount. Fails if it is not valid in any currency.
    pub(crate) fn parse(input: &str) -> Result<Self, AmountError> {
        let text = trimmed(input);
        let (digits, unit) = match text.find(|character: char| character.is_ascii_alphabetic()) {
            Some(start) if start > 0 => text.split_at(start),
            // Zero is the same in every unit.
            _ if text == "0" => (text, ATOMIC),
            _ => (text, ""),
        };
        let number = number(digits).map_err(|error| match error {
            NumberError::Ambiguous { whole, decimal, .. } => {
                let (text, whole, decimal) = (text.to_owned(), whole + unit, decimal + unit);
                NumberError::Ambiguous { text, whole, decimal }
            }
            NumberError::Invalid(_) => error,
        })?;
        let amount = Self { text: text.to_owned(), number, unit: unit.to_owned() };
        if unit.is_empty() {
            return Err(amount.invalid(
                "expected an amount with its unit: the coin's symbol, as in \"2.5 XEL\", or `atomic`",
            ));
        }
        Ok(amount)
    }

    /// Returns the amount in atomic units of `currency`. Fails if it has another symbol, has too
    /// many decimals or is too large.
    pub(crate) fn atomic(&self, currency: Currency) -> Result<u64, AmountError> {
        let ParsedNumber { whole, fraction } = &self.number;
        let (expected, decimals) = (currency.symbol(), currency.decimals());
        let places = if self.unit.eq_ignore_ascii_case(ATOMIC) {
            0
        } else if self.unit.eq_ignore_ascii_case(expected) {
            decimals
        } else {
            return Err(self.invalid(&format!(
                "expected {expected}, the unit of the selected coin; correct the unit or --coin"
            )));
        };
        if fraction.len() > places as usize {
            return Err(self.invalid(&format!("expected at most {places} decimal places")));
        }
        let atomic = Decimal::from_parts(whole, fraction).and_then(|number| number.exact(places));
        atomic.ok_or_else(|| self.invalid("the number is too large"))
    }

    fn invalid(&self, problem: &str) -> AmountError {
        AmountError::Invalid(self.text.clone(), problem.to_owned())
    }
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::coin::CoinParams;

    use super::*;

    const XEL: Currency = CoinParams::DEFAULT.currency;
    const XMR: Currency = Currency::new("XMR", 12).expect("a valid symbol");

    fn read(input: &str, currency: Currency) -> Result<u64, String> {
        let atomic = AmountInput::parse(input).and_then(|amount| amount.atomic(currency));
        atomic.map_err(|error| error.to_string())
    }

    #[test]
    fn parses_atomic_units_and_amounts_with_symbol() {
        for (input, currency, expected) in [
            ("150000000atomic", XEL, 150_000_000),
            (" 150,000,000 Atomic ", XMR, 150_000_000),
            ("0", XEL, 0),
            ("2.1250XEL", XEL, 212_500_000),
            ("1.5 XEL", XEL, 150_000_000),
            ("1,5xel", XEL, 150_000_000),
            ("0.00000001 Xel", XEL, 1),
            ("1 000 XEL", XEL, 100_000_000_000),
            ("1.5 xmr", XMR, 1_500_000_000_000),
            ("0.000000000001XMR", XMR, 1),
        ] {
            assert_eq!(read(input, currency), Ok(expected), "{input}");
        }
    }

    #[test]
    fn invalid_amount_is_rejected_with_cause() {
        for (input, currency, expected) in [
            ("1.5", XEL, "an amount with its unit"),
            ("25", XEL, "an amount with its unit"),
            ("1.5 atomic", XEL, "0 decimal places"),
            ("1,000 XEL", XEL, "write 1000XEL or 1.0XEL"),
            ("2.125XEL", XEL, "write 2125XEL or 2.1250XEL"),
            ("1,000", XEL, "write 1000 or 1.0"),
            ("0.000000001 XEL", XEL, "8 decimal places"),
            ("0.0000000000001 XMR", XMR, "12 decimal places"),
            ("99999999999999999999 atomic", XEL, "too large"),
            ("20000000 XMR", XMR, "too large"),
            ("2 XEL", XMR, "expected XMR"),
            ("2 XMR", XEL, "expected XEL"),
            ("1e5", XEL, "expected XEL"),
            ("XEL", XEL, "invalid number"),
            ("-1", XEL, "invalid number"),
        ] {
            let error = read(input, currency).unwrap_err();
            assert!(error.contains(expected), "{input}: {error}");
        }
    }
}
