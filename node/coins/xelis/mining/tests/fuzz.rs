//! Fuzz targets for all code reachable by untrusted input.
//!
//! Each test runs its corpus, then mutates it for `RAFTPOOL_FUZZ_SECONDS` (default 2), keeping the
//! inputs that produce a new outcome. Only stable Rust is required. `make fuzz SECONDS=3600` starts
//! a long run, and `RAFTPOOL_TEST_SEED` reproduces a run.
//!
//! A failing input is minimized and printed. Add it to the corpus as a regression test.

mod corpus;
mod oracle;
mod sessions;

use raftpool_stratum::Protocol;
use raftpool_testkit::fuzz;
use raftpool_xelis_mining::fuzzing;
use raftpool_xelis_mining::{GETWORK, XATUM};

use corpus::{bytes, files, lines};

#[test]
fn line_codec() {
    fuzz("line_codec", files("line_codec"), raftpool_stratum::fuzzing::lines);
}

#[test]
fn stratum_request() {
    fuzz("stratum_request", lines("stratum"), fuzzing::request);
}

#[test]
fn xatum_message() {
    fuzz("xatum_message", lines("xatum"), fuzzing::xatum_message);
}

#[test]
fn getwork_message() {
    fuzz("getwork_message", lines("getwork"), fuzzing::getwork_message);
}

#[test]
fn getwork_address() {
    let seeds = lines("getwork_address");
    fuzz("getwork_address", seeds, fuzzing::getwork_address);
}

#[test]
fn proxy_header() {
    fuzz("proxy_header", bytes("proxy_header"), raftpool_stratum::fuzzing::proxy_header);
}

#[test]
fn stratum_session() {
    let mut seeds = files("stratum");
    seeds.extend(files("xatum"));
    sessions::fuzz_sessions("stratum_session", Protocol::STRATUM, seeds);
}

#[test]
fn xatum_session() {
    sessions::fuzz_sessions("xatum_session", XATUM, files("xatum"));
}

#[test]
fn getwork_session() {
    sessions::fuzz_sessions("getwork_session", GETWORK, files("getwork"));
}
