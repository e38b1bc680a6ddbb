//! Branding, from the admin socket to the page, the public API and the audit log.

use anyhow::Context;
use raftpool_api::branding::types::encode_logo;
use raftpool_ledger::branding::LOGO_BYTES_MAX;
use serde_json::{Value, json};

use crate::contract::check_response;
use crate::socket::{by_otto, finalized};

const ADMIN: &str = "/admin/v1/branding";
const PUBLIC: &str = "/api/v1/branding";

#[tokio::test]
async fn the_configured_name_applies_unless_the_branding_has_one() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    for (input, expected) in [("", "Test pool"), (" Acme ", "Acme"), (" ", "Test pool")] {
        socket.post(ADMIN, &by_otto(json!({"name": input}))).await?;
        assert_eq!(pool.json(PUBLIC).await?["name"], expected);
        let page = pool.get("/blocks").await?.text().await?;
        assert!(page.contains(&format!("<title>{expected}</title>")), "{page}");
        let connect: Value = pool.get("/api/v1/connect").await?.json().await?;
        assert_eq!(connect["pool_name"], expected);
    }
    Ok(())
}

/// P9: an operator's text never becomes markup.
#[tokio::test]
async fn markup_in_the_branding_stays_text_in_the_page() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let before = pool.get("/").await?;
    let tag = before.headers()["etag"].to_str()?.to_owned();
    let text = "</title></script><!--<b>&amp;";
    let change = by_otto(json!({"name": text, "announcement": text}));
    socket.post(ADMIN, &change).await?;
    let page = pool.get_with("/", &[("if-none-match", &tag)]).await?;
    let page = page.text().await?;
    assert!(!page.contains("<b>") && !page.contains("<!--"), "{page}");
    assert!(page.contains("&lt;b>&amp;amp;</title>"), "{page}");
    let (_, rest) = page.split_once("id=\"branding\">").context("no data")?;
    let (data, _) = rest.split_once("</script>").context("no end")?;
    assert_eq!(serde_json::from_str::<Value>(data)?["announcement"], text);
    Ok(())
}

#[tokio::test]
async fn branding_input_is_normalized() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let links = ["chat.example/@acme", "help@acme.example", " HTTPS://a.example/B "];
    let change = json!({
        "accent_colour": " 03C",
        "announcement": "\u{26a0}\u{fe0f} Maintenance\n",
        "links": links.map(|url| json!({"label": "Link", "url": url})),
        "terms": "\u{feff}One.\r\n\r\n\tTwo.\r\n",
    });
    socket.post(ADMIN, &by_otto(change)).await?;
    let shown = pool.json(PUBLIC).await?;
    check_response("get", PUBLIC, 200, &shown)?;
    assert_eq!(shown["palette"]["light"]["accent"], "#0033cc");
    assert_eq!(shown["announcement"], "\u{26a0} Maintenance");
    assert_eq!(shown["links"][0]["url"], "https://chat.example/@acme");
    assert_eq!(shown["links"][1]["url"], "mailto:help@acme.example");
    assert_eq!(shown["links"][2]["url"], "https://a.example/B");
    assert_eq!(shown["has_terms"], true);
    let terms = pool.json("/api/v1/branding/terms").await?;
    assert_eq!(terms["lines"], json!(["One.", "", " Two."]));

    let link = json!({"links": [{"label": "a", "url": "JavaScript:alert(1)"}]});
    let (status, problem) = socket.try_post(ADMIN, &by_otto(link)).await?;
    assert_eq!(status, 409, "{problem}");
    Ok(())
}

#[tokio::test]
async fn the_largest_logo_is_served_as_an_image_until_it_is_removed() -> anyhow::Result<()> {
    let (pool, socket) = finalized().await?;
    let mut image = b"\xff\xd8\xff<html>".to_vec();
    image.resize(LOGO_BYTES_MAX, 7);
    let change = json!({"logo": encode_logo(&image), "terms": "矿".repeat(20_000)});
    socket.post(ADMIN, &by_otto(change)).await?;
    let shown = pool.json(PUBLIC).await?;
    let path = shown["logo_path"].as_str().context("no logo")?;
    let response = pool.get(path).await?;
    assert_eq!(response.headers()["content-type"], "image/jpeg");
    assert_eq!(response.headers()["x-content-type-options"], "nosniff");
    let tag = response.headers()["etag"].to_str()?.to_owned();
    assert!(response.bytes().await? == image);
    let cached = pool.get_with(path, &[("if-none-match", &tag)]).await?;
    assert_eq!(cached.status(), 304);

    let change = json!({"logo": "", "headline": "Hello"});
    socket.post(ADMIN, &by_otto(change)).await?;
    pool.problem(path, 404).await?;
    let changes = socket.get("/admin/v1/changes").await?;
    assert_eq!(changes["items"][0]["change"], "branding_changed");
    let details = changes["items"][0]["details"].to_string();
    assert!(details.contains(r#"to \"Hello\"","logo: from"#), "{details}");
    Ok(())
}
