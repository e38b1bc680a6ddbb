//! Tests for the `[price]` section.

use super::{EXAMPLE, MINIMAL, OWN_ADDRESS, check_error, parse};

fn with(keys: &str, sources: &[(&str, &str)]) -> String {
    let mut text = format!("{MINIMAL}[price]\n{keys}\n");
    for (url, pointer) in sources {
        text += &format!("[[price.source]]\nurl = \"{url}\"\npointer = \"{pointer}\"\n");
    }
    text
}

#[test]
fn price_feed_is_optional_and_validated() {
    assert!(parse(EXAMPLE, &OWN_ADDRESS).unwrap().raw.price.is_none());
    let (a, b) = (("https://a.example/x", "/p"), (" https://b.example/x", "/p"));
    let config = parse(&with("currency = \" eur\"", &[a, b]), &[]).unwrap();
    assert_eq!(config.raw.price.unwrap().currency, "EUR");
    for (text, expected) in [
        (with("", &[a]), "must list 2 to 16 sources"),
        (with("", &[a, a]), "repeats an earlier URL"),
        (with("", &[a, ("b.example", "/p")]), "invalid URL in source 2"),
        (with("", &[a, (b.0, "data.last")]), "invalid JSON pointer"),
        (with("currency = \"USDT\"", &[a, b]), "three-letter code"),
        (with("lifetime_ms = 300000", &[a, b]), "at least twice"),
    ] {
        check_error(&text, &[], expected);
    }
}

#[test]
fn gateways_without_a_feed_in_their_currency_cause_a_warning() {
    let settings = "[settings.gateway]\nproviders = [\"paypal\"]\ncurrency = \"eur\"\n";
    let sources = [("https://a.example/x", "/p"), ("https://b.example/x", "/p")];
    let warnings = |text: String| parse(&(text + settings), &[]).unwrap().warnings().join("\n");
    assert_eq!(warnings(with("currency = \"EUR\"", &sources)), "");
    let mismatch = warnings(with("", &sources));
    let expected = "price.currency is USD, but settings.gateway.currency is EUR";
    assert!(mismatch.contains(expected), "{mismatch}");
    let missing = warnings(MINIMAL.to_owned());
    assert!(missing.contains("no [price] section"), "{missing}");
}
