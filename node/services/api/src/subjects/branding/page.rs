//! Embeds the branding in the site's page, for the first paint and for previews of shared links.

use serde::Serialize;

use super::types::Branding;

/// Sets the page's title to the pool name and its description to the headline, and embeds the
/// branding as a JSON data block.
pub(crate) fn with_branding(html: &str, branding: &Branding) -> Option<String> {
    let mut html = html.to_owned();
    for (name, text) in [
        ("og:title", Some(&branding.name)),
        ("og:description", branding.headline.as_ref()),
        ("description", branding.headline.as_ref()),
    ] {
        let changed = text.and_then(|text| with_meta(&html, name, text));
        html = changed.unwrap_or(html);
    }
    let (before, rest) = html.split_once("<title>")?;
    let (_, after) = rest.split_once("</title>")?;
    let title = escape_html(&branding.name);
    let block = data_block("branding", branding)?;
    Some(format!("{before}<title>{title}</title>{block}{after}"))
}

/// Returns an element with `value` as JSON. Browsers do not execute data blocks, so the content
/// security policy needs no entry for it.
pub(crate) fn data_block(id: &str, value: &impl Serialize) -> Option<String> {
    // Only `<` can close the script element, and in JSON it occurs only inside strings.
    let data = serde_json::to_string(value).ok()?.replace('<', "\\u003c");
    Some(format!("<script type=\"application/json\" id=\"{id}\">{data}</script>"))
}

/// Replaces the `content` attribute of a `meta` element. The attribute must directly follow the
/// name.
fn with_meta(html: &str, name: &str, text: &str) -> Option<String> {
    let (before, rest) = html.split_once(&format!("=\"{name}\""))?;
    let (_, after) = rest.trim_start().strip_prefix("content=\"")?.split_once('"')?;
    Some(format!("{before}=\"{name}\" content=\"{}\"{after}", escape_html(text)))
}

/// Escapes text for use in an element or a quoted attribute.
fn escape_html(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('"', "&quot;")
}

#[cfg(test)]
mod tests {
    use raftpool_ledger::branding as ledger;
    use raftpool_ledger::coin::CoinId;

    use super::*;

    #[test]
    fn link_preview_tags_use_escaped_branding() {
        let stored = ledger::Branding {
            name: "A & B".into(),
            headline: "\"><b>Mine".into(),
            ..ledger::Branding::default()
        };
        let html = include_str!("../../../../../../dashboard/index.html");
        let page = with_branding(html, &Branding::new(stored, CoinId::DEFAULT, None)).unwrap();
        for expected in [
            r#"property="og:title" content="A &amp; B""#,
            r#"property="og:description" content="&quot;>&lt;b>Mine""#,
            r#"name="description" content="&quot;>&lt;b>Mine""#,
        ] {
            assert!(page.contains(expected), "{expected} is not in {page}");
        }
    }
}
