//! Creating and accepting operator invitations.

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::fixture::{PanelFixture, code, send_request};
use crate::browser::PASSWORD;

const ACCEPT: &str = "/admin/v1/invitation/accept";

fn with_body(request: RequestBuilder, body: &Value) -> RequestBuilder {
    request.header("sec-fetch-site", "same-origin").json(body)
}

#[tokio::test]
async fn invitation_works_once_and_only_on_panel_listener() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    let post = |path: &str, body: &Value| with_body(fixture.bare_request(Method::POST, path), body);
    let invitation = json!({"name": " Carl", "role": "Cashier"});
    let created = fixture.post("owner", "/invitations/create", invitation, "ok").await?;
    let secret = created["secret"].as_str().expect("a secret");
    let listed = fixture.read("/invitations").await?;
    assert_eq!(listed["items"][0]["name"], "carl");
    assert!(!listed.to_string().contains(secret));

    let (_, offer) = send_request(post("/admin/v1/invitation", &json!({"secret": secret}))).await?;
    assert_eq!(offer["invitation"], listed["items"][0]);
    let weak = json!({"secret": secret, "password": "short"});
    assert_eq!(post(ACCEPT, &weak).send().await?.status(), 400);
    let good = json!({"secret": secret, "password": PASSWORD});
    let public = with_body(fixture.pool.http.post(fixture.pool.url(ACCEPT)), &good);
    assert!(public.send().await?.status().is_client_error());

    assert_eq!(code(post(ACCEPT, &good)).await?, "ok");
    assert_eq!(code(post(ACCEPT, &good)).await?, "not_found");
    let login = json!({"name": "carl", "password": PASSWORD});
    assert_eq!(code(post("/api/v1/account/session", &login)).await?, "ok");
    assert_eq!(fixture.read("/users/by-name/carl").await?["role"], "cashier");
    assert_eq!(fixture.read("/invitations").await?["items"], json!([]));
    let changes = fixture.read("/changes").await?;
    assert_eq!(changes["items"][0]["change"], "account_created");
    assert_eq!(changes["items"][0]["author"], "carl");
    assert_eq!(changes["items"][1]["change"], "operator_invited");

    let confirmation = crate::socket::by_otto(json!({"name": "carl", "role": "cashier"}));
    fixture.socket.post("/admin/v1/users/role", &confirmation).await?;
    let changes = fixture.read("/changes").await?;
    assert_eq!(changes["items"][0]["details"], json!(["carl, role cashier confirmed"]));
    Ok(())
}
