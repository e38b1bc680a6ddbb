//! Converts decimal text to integers of a fixed precision, without floating point.

/// An unsigned decimal number, as its digits before and after the point.
#[derive(Debug, Clone, Copy)]
pub struct Decimal<'a> {
    whole: &'a str,
    fraction: &'a str,
}

impl<'a> Decimal<'a> {
    /// Parses `12` or `12.5`. A point needs digits on both sides.
    pub fn parse(text: &'a str) -> Option<Self> {
        match text.split_once('.') {
            Some(("", _) | (_, "")) => None,
            Some((whole, fraction)) => Self::from_parts(whole, fraction),
            None => Self::from_parts(text, ""),
        }
    }

    /// Joins two strings of ASCII digits, of which one may be empty.
    pub fn from_parts(whole: &'a str, fraction: &'a str) -> Option<Self> {
        let mut digits = whole.bytes().chain(fraction.bytes()).peekable();
        let is_valid = digits.peek().is_some() && digits.all(|digit| digit.is_ascii_digit());
        is_valid.then_some(Self { whole, fraction })
    }

    /// Returns the number times 10^`places`, rounded down, or `None` if it does not fit.
    pub fn floor(self, places: i32) -> Option<u64> {
        let length = i64::try_from(self.whole.len()).ok()? + i64::from(places);
        let digits = self.whole.bytes().chain(self.fraction.bytes()).chain(std::iter::repeat(b'0'));
        digits.take(usize::try_from(length).unwrap_or(0)).try_fold(0_u64, |value, digit| {
            value.checked_mul(10)?.checked_add(u64::from(digit - b'0'))
        })
    }

    /// Returns the number times 10^`places`, or `None` if it does not fit or would need rounding.
    pub fn exact(self, places: u32) -> Option<u64> {
        if self.fraction.trim_end_matches('0').len() > places as usize {
            return None;
        }
        self.floor(i32::try_from(places).ok()?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_scaled_without_loss() {
        for (text, floor, exact) in [
            ("12", Some(1_200), Some(1_200)),
            ("012.5", Some(1_250), Some(1_250)),
            ("0.0500", Some(5), Some(5)),
            ("0.059", Some(5), None),
            ("184467440737095516.15", Some(u64::MAX), Some(u64::MAX)),
            ("184467440737095516.16", None, None),
        ] {
            let number = Decimal::parse(text).unwrap();
            assert_eq!((number.floor(2), number.exact(2)), (floor, exact), "{text}");
        }
        let number = Decimal::parse("129.9").unwrap();
        assert_eq!((number.floor(-1), number.floor(-9)), (Some(12), Some(0)));
    }

    #[test]
    fn malformed_numbers_are_rejected() {
        for text in ["", ".", "1.", ".5", "-1", "+1", " 1", "1,5", "1.2.3", "1e3", "٣"] {
            assert!(Decimal::parse(text).is_none(), "{text}");
        }
        assert!(Decimal::from_parts("", "").is_none());
        assert_eq!(Decimal::from_parts("", "5").unwrap().exact(1), Some(5));
    }
}
