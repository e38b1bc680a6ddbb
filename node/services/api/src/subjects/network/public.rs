//! The endpoints under `/api/v1/network`, which describe the chain rather than the pool.

use super::types::{Network, NetworkFees};
use crate::foundation::{App, At, Problem, QueryParams};

pub(crate) async fn network(app: App, query: QueryParams) -> Result<At<Network>, Problem> {
    let read = app.reader.read(query.min_index, |view| {
        let name = view.settings()?.map(|settings| settings.network);
        let fees = view.network_fees()?;
        Ok((name, fees.map_or(0, |fees| fees.average_fees_atomic)))
    });
    let node_id = app.cluster.leadership().node_id;
    Ok(read.await?.map(|known| {
        let (info, now_ms) = (app.live.node(), app.clock.now_ms());
        Network::new(known, &app.about, node_id, info, now_ms)
    }))
}

pub(crate) async fn network_fees(app: App, query: QueryParams) -> Result<At<NetworkFees>, Problem> {
    app.reader.read(query.min_index, NetworkFees::read).await
}
