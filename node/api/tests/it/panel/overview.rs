//! The panel's overview endpoint.

use super::scene::Scene;
use crate::gateways::offer;

#[tokio::test]
async fn the_overview_has_the_figures_of_the_public_api() -> anyhow::Result<()> {
    let scene = Scene::begin().await?;
    offer(&scene.pool)?;
    let overview = scene.read("/overview").await?;
    let pool = scene.pool.json("/api/v1/pool").await?;
    for field in ["hashrate", "active", "price"] {
        assert_eq!(overview[field], pool[field], "{field}");
    }
    assert_eq!(overview["active"]["workers"], 3);
    assert_eq!(overview["liabilities_atomic"], pool["accounts"]["liabilities_atomic"]);
    let series = scene.pool.json("/api/v1/pool/series?step=hour").await?;
    assert_eq!(overview["series"]["items"], series["items"]);
    Ok(())
}
