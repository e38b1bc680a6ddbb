//! Gives the model reports, and checks its findings, problems and verdicts.

#![forbid(unsafe_code)]

mod assessment;
mod blocks;
mod checks;
mod closure;
mod downtime;
mod findings;
mod history;
mod links;
mod meanings;
mod outcomes;
mod quorum;
mod service;
mod support;
