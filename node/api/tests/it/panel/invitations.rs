//! Creating and accepting operator invitations.

use reqwest::{Method, RequestBuilder};
use serde_json::{Value, json};

use super::scene::{Scene, answer, code};
use crate::browser::PASSWORD;

const ACCEPT: &str = "/admin/v1/invitation/accept";

fn with_body(request: RequestBuilder, body: &Value) -> RequestBuilder {
    request.header("sec-fetch-site", "same-origin").json(body)
}

#[tokio::test]
async fn a_link_works_once_and_only_on_the_panels_listener() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    let post = |path: &str, body: &Value| with_body(scene.bare(Method::POST, path), body);
    let wanted = json!({"name": " Carl", "role": "Cashier"});
    let created = scene.post("owner", "/invitations/create", wanted, "ok").await?;
    let secret = created["secret"].as_str().expect("a secret");
    let listed = scene.read("/invitations").await?;
    assert_eq!(listed["items"][0]["name"], "carl");
    assert!(!listed.to_string().contains(secret));

    let (_, offer) = answer(post("/admin/v1/invitation", &json!({"secret": secret}))).await?;
    assert_eq!(offer["invitation"], listed["items"][0]);
    let weak = json!({"secret": secret, "password": "short"});
    assert_eq!(post(ACCEPT, &weak).send().await?.status(), 400);
    let good = json!({"secret": secret, "password": PASSWORD});
    let public = with_body(scene.pool.http.post(scene.pool.url(ACCEPT)), &good);
    assert!(public.send().await?.status().is_client_error());

    assert_eq!(code(post(ACCEPT, &good)).await?, "ok");
    assert_eq!(code(post(ACCEPT, &good)).await?, "not_found");
    let login = json!({"name": "carl", "password": PASSWORD});
    assert_eq!(code(post("/api/v1/account/session", &login)).await?, "ok");
    assert_eq!(scene.read("/users/by-name/carl").await?["role"], "cashier");
    assert_eq!(scene.read("/invitations").await?["items"], json!([]));
    let changes = scene.read("/changes").await?;
    assert_eq!(changes["items"][0]["change"], "account_created");
    assert_eq!(changes["items"][1]["change"], "operator_invited");
    Ok(())
}
