//! The demo's XELIS miners.

/// The miners: a name, an address of the test networks, and a worker. Each prefers another node.
pub(super) const MINERS: [(&str, &str, &str); 3] = [
    (
        "alice",
        "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
        "garage",
    ),
    (
        "bob",
        "xet:gpw20kcesg7dfpxwvwtrmj7ygumysq92xv3wl4fpr7327yhcaywqqjdh97c",
        "attic",
    ),
    (
        "alice",
        "xet:qrazsuyu44la5vfn3pwy35z8ke6yzuwjc9605rndvu6q0d5wcqtsqzu9wca",
        "cellar",
    ),
];

/// The name and address of each of the [`MINERS`]' owners.
pub(super) fn miner_addresses() -> Vec<(&'static str, &'static str)> {
    let mut owners = MINERS.map(|(name, address, _)| (name, address)).to_vec();
    owners.sort_unstable();
    owners.dedup();
    owners
}
