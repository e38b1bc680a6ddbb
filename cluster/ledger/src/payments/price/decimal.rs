//! Conversion between decimal text and billionths, without floating point.

use raftpool_base::decimal::Decimal;

/// Billionths in one unit of a currency.
pub const NANO: u64 = 1_000_000_000;

const DECIMALS: i32 = 9;
const TEXT_BYTES_MAX: usize = 64;

/// Parses an unsigned decimal such as `0.05` or `5.1e-7` into billionths, rounded down.
///
/// Returns `None` if the text is not such a number, or the result does not fit.
pub fn parse_nano(text: &str) -> Option<u64> {
    if text.len() > TEXT_BYTES_MAX {
        return None;
    }
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    Decimal::parse(mantissa)?.floor(DECIMALS + i32::from(exponent.parse::<i8>().ok()?))
}

/// Formats billionths as an exact decimal without trailing zeros.
pub fn format_nano(nano: u64) -> String {
    let exact = format!("{}.{:09}", nano / NANO, nano % NANO);
    exact.trim_end_matches('0').trim_end_matches('.').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn decimals_are_parsed_exactly_and_rounded_down() {
        for (text, nano) in [
            ("0.05", 50_000_000),
            ("12", 12_000_000_000),
            ("5.1e-7", 510),
            ("1.5E+3", 1_500_000_000_000),
            ("0.0000000019", 1),
            ("1e-30", 0),
            // More significant digits than an `f64` can hold.
            ("123456789.123456789", 123_456_789_123_456_789),
        ] {
            assert_eq!(parse_nano(text), Some(nano), "{text}");
            assert_eq!(parse_nano(&format_nano(nano)), Some(nano), "{text}");
        }
        assert_eq!(format_nano(50_000_000), "0.05");
        assert_eq!(format_nano(10 * NANO), "10");
    }

    #[test]
    fn malformed_and_oversized_numbers_are_rejected() {
        for text in ["", "-1", "+1", ".", "1.", "1,5", "NaN", "1e", "1e11", "1e999", "1.2.3"] {
            assert_eq!(parse_nano(text), None, "{text}");
        }
        assert_eq!(parse_nano(&"0".repeat(65)), None);
    }
}
