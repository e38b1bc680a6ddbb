//! The order of the crate's modules. A module may use only those in earlier rows.

use std::path::Path;

use raftpool_testkit::Layers;

/// Each layer with its rows, from the bottom up. Modules in one row do not use each other.
const LAYERS: &[(&str, &[&str])] = &[
    (
        "foundation",
        &[
            "client_ip dto input issuer json origins paths privacy scan_cache spreadsheet throttle",
            "lines node problem",
            "choice endpoint naming parameters proposing rate_limit reading transport",
            "coins common private summary",
            "admin app operation",
            "export",
        ],
    ),
    (
        "subjects",
        &[
            "auth",
            "backups bans branding cluster coins payouts price series tokens workers",
            "gateways groups health network settings",
            "audit finance notifications",
            "blocks",
            "ledger metrics miners status",
            "incentives pool",
            "compatibility events owners",
            "accounts site",
            "previews search",
        ],
    ),
    (
        "server",
        &[
            "coin_routing listener state",
            "admin endpoints",
            "health openapi paths",
            "public",
            "panel",
        ],
    ),
];

#[test]
fn modules_import_only_from_below() {
    let layers = Layers { rows: LAYERS, implied: Some("subjects"), exceptions: &[] };
    layers.assert_followed_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("src"));
}
