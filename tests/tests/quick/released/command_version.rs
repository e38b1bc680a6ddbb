//! Every ledger command, field or enum value that the previous release lacks must require the next
//! command version.
//!
//! A node of that release stops at an unknown command. It diverges after dropping an unknown field,
//! and after rejecting an unknown enum value or reading it as the default.

use std::collections::BTreeMap;

use anyhow::{Context, Result, ensure};
use prost::Message;
use prost::encoding::{WireType, encode_key, encode_varint};
use raftpool_ledger::command::Command;
use raftpool_ledger::{COMMAND_VERSION, COMMAND_VERSION_MIN, Rule, version_needed};
use raftpool_testkit::is_updating;
use raftpool_tests::cluster::{ClusterOptions, ClusterPool, HEALING_DEADLINE};
use raftpool_tests::command::ensure_contains;
use raftpool_tests::files::read;
use raftpool_tests::processes::MINERS;
use raftpool_tests::upgrade::Release;
use raftpool_tests::wait;
use serde_json::json;

use super::list::{Surface, add, released};

const PACKAGE: &str = "raftpool.command.v1.";
/// The top-level message that wraps every command.
const ROOT: &str = "Command";

struct Field<'a> {
    name: &'a str,
    number: u32,
    kind: &'a str,
}

struct EnumValue<'a> {
    name: &'a str,
    number: u32,
}

/// The messages and enums of commands in `proto/schema.txt`.
struct Schema<'a> {
    messages: BTreeMap<&'a str, Vec<Field<'a>>>,
    enumerations: BTreeMap<&'a str, Vec<EnumValue<'a>>>,
}

impl<'a> Schema<'a> {
    fn parse(text: &'a str) -> Result<Self> {
        let mut messages = BTreeMap::<_, Vec<_>>::new();
        let mut enumerations = BTreeMap::<_, Vec<_>>::new();
        for line in text.lines().filter_map(|line| line.strip_prefix(PACKAGE)) {
            let (path, rest) = line.split_once(" = ").context("no number")?;
            let (owner, name) = path.rsplit_once('.').context("no field")?;
            let mut tokens = rest.split(' ');
            let number = tokens.next().context("no number")?.parse()?;
            // Enum values have no type.
            let Some(kind) = tokens.next_back() else {
                enumerations.entry(owner).or_default().push(EnumValue { name, number });
                continue;
            };
            // `version_needed` sees only the body.
            if owner != ROOT || rest.contains(" body of ") {
                let field = Field { name, number, kind };
                messages.entry(owner).or_default().push(field);
            }
        }
        Ok(Self { messages, enumerations })
    }

    fn fields(&self, message: &str) -> &[Field<'a>] {
        self.messages.get(message).map_or(&[], Vec::as_slice)
    }

    /// Returns the field's type if it is a message.
    fn message_of(&self, field: &Field<'a>) -> Option<&'a str> {
        let name = field.kind.strip_prefix(PACKAGE);
        name.filter(|it| !self.enumerations.contains_key(it))
    }

    /// Returns the field's type and its values if it is an enum.
    fn enumeration_of(&self, field: &Field<'a>) -> Option<(&'a str, &[EnumValue<'a>])> {
        let name = field.kind.strip_prefix(PACKAGE)?;
        Some((name, self.enumerations.get(name)?))
    }

    fn surface(&self) -> Surface {
        let messages = self.messages.iter().map(|(owner, fields)| {
            let numbers = fields.iter().map(|it| it.number.to_string());
            (format!("ledger {owner}"), numbers.collect())
        });
        let enumerations = self.enumerations.iter().map(|(owner, values)| {
            let numbers = values.iter().map(|it| it.number.to_string());
            (format!("ledger {owner}"), numbers.collect())
        });
        messages.chain(enumerations).collect()
    }

    /// Encodes a field with a non-default value. Messages are filled to `depth` levels.
    fn sample(&self, field: &Field<'a>, depth: u32) -> Vec<u8> {
        if ["string", "bytes"].contains(&field.kind) {
            return delimited(field.number, b"a");
        }
        let Some(message) = self.message_of(field) else {
            return varint(field.number, 1);
        };
        let inner = self.fields(message).iter().filter(|_| depth > 0);
        let content = Vec::from_iter(inner.flat_map(|it| self.sample(it, depth - 1)));
        delimited(field.number, &content)
    }

    /// Returns the path and an encoded sample of each field and enum value in `message`, at any
    /// depth, that `known` lacks. A value is listed for every field that can carry it.
    fn additions(&self, message: &str, known: &Surface) -> Vec<(String, Vec<u8>)> {
        let is_known = |owner: &str, number: u32| {
            known.get(&format!("ledger {owner}")).is_some_and(|it| it.contains(&number.to_string()))
        };
        let mut found = Vec::new();
        for field in self.fields(message) {
            if !is_known(message, field.number) {
                found.push((field.name.to_owned(), self.sample(field, 2)));
            } else if let Some((enumeration, values)) = self.enumeration_of(field) {
                for value in values.iter().filter(|it| !is_known(enumeration, it.number)) {
                    let path = format!("{} = {}", field.name, value.name);
                    found.push((path, varint(field.number, value.number)));
                }
            } else if let Some(inner) = self.message_of(field).filter(|it| *it != ROOT) {
                for (path, bytes) in self.additions(inner, known) {
                    let path = format!("{}.{path}", field.name);
                    found.push((path, delimited(field.number, &bytes)));
                }
            }
        }
        found
    }

    /// Returns the command version that each addition requires.
    fn versions(&self, known: &Surface) -> Result<BTreeMap<String, u32>> {
        let mut versions = BTreeMap::new();
        for (path, bytes) in self.additions(ROOT, known) {
            let body = Command::decode(bytes.as_slice())?.body;
            versions.insert(path, version_needed(&body.context("no body")?));
        }
        Ok(versions)
    }

    /// Fails if a node of the previous release could receive something that it does not know.
    fn check_unreleased(&self) -> Result<()> {
        let released_version = Release::Previous.command_version();
        let mut versions = self.versions(&released("ledger")?)?;
        versions.retain(|_, version| *version <= released_version);
        ensure!(
            versions.is_empty(),
            "these must require command version {} in cluster/ledger/src/commands/dispatch/table.rs: {:#?}",
            released_version + 1,
            versions.keys()
        );
        Ok(())
    }
}

fn varint(number: u32, value: u32) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_key(number, WireType::Varint, &mut bytes);
    encode_varint(value.into(), &mut bytes);
    bytes
}

fn delimited(number: u32, content: &[u8]) -> Vec<u8> {
    let mut bytes = Vec::new();
    encode_key(number, WireType::LengthDelimited, &mut bytes);
    encode_varint(content.len() as u64, &mut bytes);
    bytes.extend(content);
    bytes
}

#[test]
fn a_release_adds_at_most_one_command_version() -> Result<()> {
    let next = Release::Previous.command_version() + 1;
    ensure!(
        COMMAND_VERSION <= next,
        "everything that is unreleased must share command version {next}"
    );
    Ok(())
}

#[test]
fn unreleased_commands_fields_and_enum_values_require_the_next_version() -> Result<()> {
    let text = read("proto/schema.txt")?;
    let schema = Schema::parse(&text)?;
    if is_updating() {
        add(schema.surface())?;
    }
    schema.check_unreleased()
}

/// Negative control for the test above, with a plain, a repeated and a deeply nested field, and an
/// enum that is declared inside a message.
#[test]
fn enum_value_without_a_rule_fails_the_check() -> Result<()> {
    let text = read("proto/schema.txt")?;
    for (enumeration, path) in [
        ("Channel", "by_user.add_contact.channel"),
        ("NoticeKind", "by_user.change_contact.muted_kinds"),
        ("NoticeKind", "raise_notices.findings.fact.kind"),
        ("RecordTrustChange.Kind", "record_trust_change.kind"),
    ] {
        let extended = format!("{text}{PACKAGE}{enumeration}.ADDED = 999\n");
        let error = Schema::parse(&extended)?.check_unreleased().err().context(enumeration)?;
        ensure_contains(&error.to_string(), &format!("{path} = ADDED"))?;
    }
    Ok(())
}

#[test]
fn enum_value_with_a_rule_is_detected_with_its_version() -> Result<()> {
    let text = read("proto/schema.txt")?;
    let schema = Schema::parse(&text)?;
    let mut known = schema.surface();
    known.remove("ledger SaleResult");
    let versions = schema.versions(&known)?;
    for (value, rule) in [("PAID", Rule::Sales), ("RETRYING", Rule::Refunds)] {
        let version = versions.get(&format!("note_sale.result = SALE_RESULT_{value}"));
        ensure!(version == Some(&rule.version()), "{value}: {versions:?}");
    }
    Ok(())
}

#[test]
fn unlisted_command_or_field_is_detected_with_its_version() -> Result<()> {
    let text = read("proto/schema.txt")?;
    let schema = Schema::parse(&text)?;
    for (owner, name, path, version) in [
        (ROOT, "reserve_sale", "reserve_sale", 11),
        ("AbandonPayout", "reason", "abandon_payout.reason", 1),
        ("Settings", "history_days", "add_coin.settings.history_days", 10),
    ] {
        let field = schema.fields(owner).iter().find(|it| it.name == name);
        let number = field.context(name)?.number.to_string();
        let mut known = schema.surface();
        let numbers = known.entry(format!("ledger {owner}")).or_default();
        numbers.remove(&number);
        let versions = schema.versions(&known)?;
        ensure!(versions.get(path) == Some(&version), "{path}: {versions:?}");
    }
    Ok(())
}

#[tokio::test(flavor = "multi_thread")]
async fn new_cluster_starts_with_the_latest_command_version() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::plain()).await?;
    let status = pool.wait_healthy(HEALING_DEADLINE).await?.status;
    ensure!(status["finalized_version"] == json!(COMMAND_VERSION), "{status}");
    let output = pool.member(3)?.process.run_cli(&["cluster", "finalize"], &[])?;
    ensure_contains(&output, &format!("version {COMMAND_VERSION} is finalized"))
}

#[tokio::test(flavor = "multi_thread")]
async fn old_ledger_is_served_once_its_missing_member_is_removed() -> Result<()> {
    let pool = ClusterPool::start(ClusterOptions::plain()).await?;
    pool.replace_ledger(COMMAND_VERSION_MIN - 1).await?;
    let (one, two) = (pool.member(1)?, pool.member(2)?);
    one.process.start(&[]).await?;
    let advice = "start node 3, which does not respond; if a majority is lost";
    wait::until_ok("the log names the members", || async {
        ensure_contains(&one.process.log(), advice)
    })
    .await?;

    two.process.start(&[]).await?;
    let config = one.process.config_file().display().to_string();
    let advice = "start node 3, which does not respond, or run `raftpool cluster remove 3 --force`";
    wait::until_ok("the status and the log give the next step", || async {
        let status = String::from_utf8(pool.run(&["status", &config]).await?.stdout)?;
        ensure_contains(&Vec::from_iter(status.split_whitespace()).join(" "), advice)?;
        ensure_contains(&one.process.log(), advice)
    })
    .await?;
    pool.leader().await?;
    ensure!(one.process.stratum().is_none() && two.process.stratum().is_none());
    ensure!(
        (one.process.probe("/livez").await?, one.process.probe("/readyz").await?) == (200, 503)
    );
    let rejection = one.process.cli_error(&["payout", "pause"], &["--reason", "test"])?;
    ensure_contains(&rejection, &format!("requires command version {COMMAND_VERSION_MIN}"))?;

    one.process.run_cli(&["cluster", "remove"], &["3", "--force"])?;
    for member in [&one, &two] {
        member.process.wait_for_probe("/readyz", 200).await?;
        member.process.wait_for_stratum().await?;
        let mut miner = member.process.connect_miner(MINERS[0], "rig", "x").await?;
        miner.submit_and_wait(1).await?;
        ensure!(miner.accepted == 1, "{:?}", miner.rejected);
    }
    let status = pool.health().await?.status;
    ensure!(status["finalized_version"] == COMMAND_VERSION_MIN, "{status}");
    Ok(())
}
