//! Schemas of the maps whose keys come from a closed set, so that generated clients know the keys.

use raftpool_ledger::command::{Account, RejectReason};
use raftpool_ledger::view::{MINERS_ACCOUNTS, account_name, accounts, reject_reason_name};
use utoipa::openapi::RefOr;
use utoipa::openapi::schema::{ObjectBuilder, Schema};
use utoipa::{PartialSchema, ToSchema};

use super::open_enum::one_of;

/// Declares marker types that only provide a schema.
macro_rules! schemas {
    ($($name:ident = $schema:expr;)+) => {$(
        pub(crate) enum $name {}

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                $schema
            }
        }

        impl ToSchema for $name {}
    )+};
}

schemas! {
    AccountName = one_of("A ledger account.", accounts().map(account_name));
    AccountAmounts = amounts("Signed amounts by ledger account, in atomic units.", accounts());
    MinerAmounts = amounts(
        "Signed amounts by a miner's ledger account, in atomic units; `mature` is the balance.",
        MINERS_ACCOUNTS,
    );
    RejectCounts = map::<u64>("Numbers of rejected shares, by reason.", reject_reasons());
}

fn amounts(description: &str, accounts: impl IntoIterator<Item = Account>) -> RefOr<Schema> {
    map::<String>(description, accounts.into_iter().map(account_name))
}

fn reject_reasons() -> impl Iterator<Item = &'static str> {
    let reasons = (0..=i32::from(u8::MAX)).filter_map(|number| RejectReason::try_from(number).ok());
    reasons.map(reject_reason_name)
}

/// Builds a map schema in which any key may be absent and a later release may add keys.
fn map<V: PartialSchema>(
    description: &str,
    keys: impl Iterator<Item = &'static str>,
) -> RefOr<Schema> {
    let open = ObjectBuilder::new()
        .description(Some(description))
        .additional_properties(Some(V::schema()));
    let named = keys.fold(open, |object, key| object.property(key, V::schema()));
    RefOr::T(Schema::Object(named.build()))
}
