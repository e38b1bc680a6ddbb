//! Derives readable colours for both themes from any accent colour.
//!
//! The accent is used as text and behind text. It is darkened for the light theme and lightened for
//! the dark theme, only as far as WCAG AA requires.

use super::types::{Palette, ThemeColours};

type Rgb = [u8; 3];

const BLACK: Rgb = [0; 3];
const WHITE: Rgb = [0xff; 3];
/// `--surface` of the dark theme in the dashboard's `styles.css`.
const DARK_SURFACE: Rgb = [0x13, 0x19, 0x17];
/// WCAG AA requires 4.5. The margin covers buttons, which fade slightly on hover.
const CONTRAST_MIN: f64 = 4.7;
/// Proportion of the accent in its tinted background.
const TINT_PERCENT: u32 = 10;

pub(crate) fn palette(accent: Rgb) -> Palette {
    Palette { light: theme(accent, WHITE, BLACK), dark: theme(accent, DARK_SURFACE, WHITE) }
}

fn theme(accent: Rgb, surface: Rgb, opposite: Rgb) -> ThemeColours {
    // No background in the theme, tinted or not, has less contrast with the text than this one.
    let worst_background = mix(surface, opposite, TINT_PERCENT);
    let readable = (0..=100)
        .map(|percent| mix(accent, opposite, percent))
        .find(|colour| contrast(*colour, worst_background) >= CONTRAST_MIN)
        .unwrap_or(opposite);
    ThemeColours { accent: css(readable), soft: css(mix(surface, readable, TINT_PERCENT)) }
}

fn mix(base: Rgb, other: Rgb, percent: u32) -> Rgb {
    std::array::from_fn(|channel| {
        let sum = u32::from(base[channel]) * (100 - percent) + u32::from(other[channel]) * percent;
        u8::try_from(sum / 100).unwrap_or(u8::MAX)
    })
}

/// Returns the contrast ratio as defined by WCAG 2.
fn contrast(one: Rgb, other: Rgb) -> f64 {
    let (one, other) = (luminance(one) + 0.05, luminance(other) + 0.05);
    one.max(other) / one.min(other)
}

fn luminance(colour: Rgb) -> f64 {
    let [red, green, blue] = colour.map(|channel| {
        let value = f64::from(channel) / 255.0;
        if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
    });
    0.2126 * red + 0.7152 * green + 0.0722 * blue
}

fn css(colour: Rgb) -> String {
    format!("#{}", hex::encode(colour))
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::branding::parse_colour;

    use super::*;

    const STYLES: &str = include_str!("../../../../../../dashboard/src/app/styles.css");

    /// Returns a dashboard colour in the light (0) or dark (1) theme.
    fn style(name: &str, theme: usize) -> Rgb {
        let start = format!("--{name}: light-dark(");
        let (_, rest) = STYLES.split_once(&start).unwrap();
        let (pair, _) = rest.split_once(')').unwrap();
        parse_colour(pair.split(", ").nth(theme).unwrap()).unwrap()
    }

    #[test]
    fn any_accent_meets_contrast_in_both_themes() {
        let beside_accent = ["ground", "surface", "raised", "warn-soft", "bad-soft", "accent-ink"];
        let on_tint = ["ink", "muted", "warn", "bad", "good"];
        let channel = |step: u32| u8::try_from(step % 6 * 51).unwrap();
        for step in 0..216 {
            let input = [channel(step), channel(step / 6), channel(step / 36)];
            let Palette { light, dark } = palette(input);
            for (theme, colours) in [light, dark].iter().enumerate() {
                let accent = parse_colour(&colours.accent).unwrap();
                let soft = parse_colour(&colours.soft).unwrap();
                let mut pairs = vec![(accent, soft)];
                pairs.extend(beside_accent.map(|name| (accent, style(name, theme))));
                pairs.extend(on_tint.map(|name| (style(name, theme), soft)));
                for (one, other) in pairs {
                    assert!(contrast(one, other) >= 4.5, "{input:?}: {one:?}, {other:?}");
                }
            }
        }
    }

    #[test]
    fn readable_accent_is_unchanged() {
        assert!((contrast(BLACK, WHITE) - 21.0).abs() < 0.001);
        assert_eq!(palette([0x1d, 0x4e, 0xd8]).light.accent, "#1d4ed8");
        assert_eq!(palette([0xff, 0xd4, 0x00]).dark.accent, "#ffd400");
    }
}
