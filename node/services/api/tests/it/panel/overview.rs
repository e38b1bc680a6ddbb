//! The panel's overview endpoint.

use super::fixture::PanelFixture;
use crate::gateways::offer_gateways;

#[tokio::test]
async fn overview_matches_public_api() -> anyhow::Result<()> {
    let fixture = PanelFixture::start().await?;
    offer_gateways(&fixture.pool)?;
    let overview = fixture.read("/overview").await?;
    let pool = fixture.pool.json("/api/v1/pool").await?;
    for field in ["hashrate", "active", "price"] {
        assert_eq!(overview[field], pool[field], "{field}");
    }
    assert_eq!(overview["active"]["workers"], 3);
    assert_eq!(overview["liabilities_atomic"], pool["accounts"]["liabilities_atomic"]);
    let series = fixture.pool.json("/api/v1/pool/series?step=hour").await?;
    assert_eq!(overview["series"]["items"], series["items"]);
    Ok(())
}
