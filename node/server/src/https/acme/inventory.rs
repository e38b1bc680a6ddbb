//! The unexpired certificates that any host may have held, so that all of them can be revoked.
//!
//! Every node adds those that it receives, and copies of the inventory are united instead of
//! replaced. A leader that has missed a certificate, or keeps no inventory, therefore erases nothing.

use std::cmp::Reverse;

use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use instant_acme::CertificateIdentifier;
use raftpool_net::tls::{dns_names, validity_ms};
use serde::{Deserialize, Serialize};
use tokio_rustls::rustls::pki_types::CertificateDer;

use super::account::StoredAccount;
use super::schedule::{Retirement, Schedule};
use super::store::Stored;
use crate::terminal::formatting::{date_time, sanitize};

/// Beyond this number, the certificates that expire first are forgotten.
const CERTIFICATES_MAX: usize = 100;

/// A certificate, without its key.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(super) struct HeldCertificate {
    pub(super) der: Vec<u8>,
    /// The account that has ordered it.
    pub(super) account: StoredAccount,
    pub(super) is_revoked: bool,
    until_ms: u64,
}

impl Schedule {
    /// Adds a node's certificate to the inventory.
    pub(super) fn remember(&mut self, stored: &Stored, now_ms: u64) {
        let (Some(account), Some(issued)) = (&stored.account, &stored.issued) else {
            return;
        };
        // After a failed request, the certificate is older than the account.
        let former = self.retirements.iter().find_map(|retirement| match retirement {
            Retirement::Account(former) if issued.obtained_at_ms < account.created_at_ms => {
                Some(former)
            }
            _ => None,
        });
        let held = HeldCertificate {
            der: issued.certificate.to_vec(),
            account: former.unwrap_or(account).clone(),
            is_revoked: false,
            until_ms: issued.until_ms,
        };
        self.unite(&[held], now_ms);
    }

    /// Adds another copy of the inventory, and forgets the expired certificates.
    pub(super) fn unite(&mut self, others: &[HeldCertificate], now_ms: u64) {
        for other in others {
            match self.inventory.iter_mut().find(|own| own.der == other.der) {
                Some(own) => own.is_revoked |= other.is_revoked,
                None => self.inventory.push(other.clone()),
            }
        }
        self.inventory.retain(|held| now_ms < held.until_ms);
        // All nodes need the same order, because they compare digests.
        self.inventory.sort_by_cached_key(|held| (Reverse(held.until_ms), held.der.clone()));
        self.inventory.truncate(CERTIFICATES_MAX);
    }
}

/// Identifies a certificate for operators: "3a7f for pool.example (expires 2027-04-10 07:00 UTC)".
pub(super) fn describe(der: &[u8]) -> String {
    let certificate = CertificateDer::from(der);
    let id = CertificateIdentifier::try_from(&certificate).ok();
    let serial = id.and_then(|id| BASE64_URL_SAFE_NO_PAD.decode(id.serial.as_bytes()).ok());
    let serial = hex::encode(serial.unwrap_or_default());
    let names = sanitize(&dns_names(der).join(", "));
    let until = date_time(validity_ms(der).map_or(0, |(_, until_ms)| until_ms));
    format!("{} for {names} (expires {until})", serial.trim_start_matches("00"))
}
