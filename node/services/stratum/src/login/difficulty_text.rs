//! Parses difficulties as people write them: `5000`, `5,000`, `5 000`, `5k`, `1.5 M`, `5e3`.

/// Maximum exponent; a larger power of ten overflows a `u64`.
const EXPONENT_MAX: usize = 19;

/// Parses a number and returns its integer part; `None` if it is invalid or too large.
pub fn read(text: &str) -> Option<u64> {
    let text: String =
        text.chars().filter(|c| !c.is_whitespace() && !"_'\u{2019}".contains(*c)).collect();
    let end = text.find(|c: char| !c.is_ascii_digit() && c != ',' && c != '.');
    let (number, unit) = text.split_at(end.unwrap_or(text.len()));
    let exponent = exponent_of(unit)?;
    let (mut digits, decimals) = split(number)?;
    let shifted = decimals.chars().chain(std::iter::repeat('0'));
    digits.extend(shifted.take(exponent));
    digits.parse().ok()
}

/// Returns the length of the number at the start of `text`. Commas and spaces may belong to the
/// number or separate it from unrelated text.
pub(crate) fn length(text: &str) -> usize {
    let is_end = |c: char| c == ',' || c == ';' || c.is_whitespace();
    let piece = |text: &str| text.find(is_end).unwrap_or(text.len());
    let mut length = piece(text);
    let first = &text[..length];
    if !(1..=3).contains(&first.len()) || !first.bytes().all(|byte| byte.is_ascii_digit()) {
        return length;
    }
    while let Some(separator) = text[length..].chars().next().filter(|separator| *separator != ';')
    {
        let after = &text[length + separator.len_utf8()..];
        let next = &after[..piece(after)];
        let digits = next.bytes().take_while(u8::is_ascii_digit).count();
        let rest = &next[digits..];
        let is_unit = !rest.is_empty() && exponent_of(rest).is_some();
        let continues = match digits {
            0 => is_unit && separator != ',',
            3 => rest.is_empty() || rest.starts_with('.') || is_unit,
            _ => is_unit && separator == ',',
        };
        if !continues {
            break;
        }
        length += separator.len_utf8() + next.len();
    }
    length
}

fn exponent_of(unit: &str) -> Option<usize> {
    let unit = unit.to_ascii_lowercase();
    let exponent = match &*unit {
        "" => 0,
        "k" => 3,
        "m" => 6,
        "g" => 9,
        "t" => 12,
        _ => {
            let digits = unit.strip_prefix('e')?;
            digits.strip_prefix('+').unwrap_or(digits).parse().ok()?
        }
    };
    (exponent <= EXPONENT_MAX).then_some(exponent)
}

/// Returns the digits before and after the decimal separator. A comma followed by three digits
/// separates thousands; a single dot never does.
fn split(number: &str) -> Option<(String, &str)> {
    let are_thousands = |number: &str, separator: char| {
        let mut groups = number.split(separator);
        let first = groups.next().unwrap_or_default();
        (1..=3).contains(&first.len()) && groups.all(|group| group.len() == 3)
    };
    let count = |separator: char| number.matches(separator).count();
    let last = number.rfind([',', '.']);
    let decimal = last.filter(|last| match (count(','), count('.')) {
        (0, 1) => true,
        (1, 0) => !are_thousands(number, ','),
        (0, _) | (_, 0) => false,
        _ => number.matches(&number[*last..=*last]).count() == 1,
    });
    let (whole, decimals) = match decimal {
        Some(index) => (&number[..index], &number[index + 1..]),
        None => (number, ""),
    };
    let separator = if whole.contains(',') { ',' } else { '.' };
    let is_whole = !whole.contains(separator) || are_thousands(whole, separator);
    let digits = whole.replace(separator, "");
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    (is_whole && is_number).then_some((digits, decimals))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_number_formats_are_parsed() {
        for text in [
            "5000", "5,000", "5 000", "5'000", "5_000", "5k", "5K", "5 k", "5.0k", "5,0k", "5e3",
            "5E+3", "5000.9", "5000,9", "5,000.25", "5.000,25", "0.005M", "05000",
        ] {
            assert_eq!(read(text), Some(5_000), "{text}");
        }
        assert_eq!(read("1,234,567"), Some(1_234_567));
        assert_eq!(read("1.234.567"), Some(1_234_567));
        assert_eq!(read("1.5g"), Some(1_500_000_000));
        assert_eq!(read("500.5"), Some(500));
        assert_eq!(read("0"), Some(0));
        for text in [
            "",
            "-1",
            "k",
            "x",
            "5x",
            "5kk",
            "1,23,456",
            "1.2.3",
            ".5",
            "5e99",
            "5e-3",
            "0x10",
            "99999999999999999999999",
            "20000000t",
            ",",
            "5,000,0.1",
        ] {
            assert_eq!(read(text), None, "{text}");
        }
    }

    #[test]
    fn number_length_excludes_following_options() {
        for (text, number) in [
            ("5,000", "5,000"),
            ("5,000,x", "5,000"),
            ("5 000 000,scheme=solo", "5 000 000"),
            ("1,5k x", "1,5k"),
            ("5 k", "5 k"),
            ("5,000.5;x", "5,000.5"),
            ("5,x", "5"),
            ("5 x", "5"),
            ("5000,100", "5000"),
            ("500;000", "500"),
            ("5,00", "5"),
            ("", ""),
            ("x,000", "x"),
        ] {
            assert_eq!(&text[..length(text)], number, "{text}");
        }
    }
}
