//! Fiat amounts, stored as integers in the smallest payable unit.

use raftpool_base::decimal::Decimal;

/// Currencies without a minor unit, and those in which PayPal or Stripe pays only whole amounts.
pub const WHOLE_CURRENCIES: [&str; 19] = [
    "BIF", "CLP", "DJF", "GNF", "HUF", "ISK", "JPY", "KMF", "KRW", "MGA", "PYG", "RWF", "TWD",
    "UGX", "VND", "VUV", "XAF", "XOF", "XPF",
];

/// Returns the number of decimals of a currency, 0 or 2. Stored amounts depend on it, so it must
/// never change.
pub fn fiat_decimals(currency: &str) -> u32 {
    if WHOLE_CURRENCIES.contains(&currency) { 0 } else { 2 }
}

/// Formats an amount as a decimal number, such as "12.34".
pub fn fiat_value(minor: u64, currency: &str) -> String {
    match fiat_decimals(currency) {
        0 => minor.to_string(),
        _ => format!("{}.{:02}", minor / 100, minor % 100),
    }
}

/// Formats an amount with its currency, such as "12.34 USD".
pub fn format_fiat(minor: u64, currency: &str) -> String {
    format!("{} {currency}", fiat_value(minor, currency))
}

/// Parses an unsigned decimal number. Returns `None` if it is malformed, too large or would need
/// rounding.
pub fn parse_fiat(text: &str, currency: &str) -> Option<u64> {
    Decimal::parse(text.trim())?.exact(fiat_decimals(currency))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_written_and_parsed_exactly() {
        assert_eq!(format_fiat(1_205, "USD"), "12.05 USD");
        assert_eq!(format_fiat(1_205, "JPY"), "1205 JPY");
        for (text, currency, minor) in [
            (" 12.5 ", "USD", Some(1_250)),
            ("12", "EUR", Some(1_200)),
            ("0.050", "USD", Some(5)),
            ("1200.00", "HUF", Some(1_200)),
            ("12.5", "JPY", None),
            ("0.001", "USD", None),
            ("-1", "USD", None),
            ("1.", "USD", None),
            ("18446744073709551615", "USD", None),
        ] {
            assert_eq!(parse_fiat(text, currency), minor, "{text}");
        }
    }
}
