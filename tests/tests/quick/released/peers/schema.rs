//! A release's protobuf descriptors, used to decode messages as that release would.

use std::collections::BTreeSet;
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use protox::Compiler;
use protox::prost_reflect::{
    DescriptorPool, DynamicMessage, Kind, MessageDescriptor, MethodDescriptor, Value,
};
use raftpool_tests::files::repository;
use raftpool_tests::upgrade::Release;

pub const SERVICE: &str = "raftpool.peer.v1.Peer";
pub const COMMAND: &str = "raftpool.command.v1.Command";
pub const NODE_REQUEST: &str = "raftpool.node.v1.NodeRequest";
pub const NODE_RESPONSE: &str = "raftpool.node.v1.NodeResponse";
const FIXTURE: &str = "peer-schema.pb";

#[derive(Clone)]
pub struct Schema(DescriptorPool);

impl Schema {
    pub fn of(release: Release) -> Result<Self> {
        let bytes = if release.needs_recording(FIXTURE) {
            record(release)?
        } else {
            release.read_fixture(FIXTURE)?
        };
        Ok(Self(DescriptorPool::decode(bytes.as_slice())?))
    }

    pub fn methods(&self) -> Result<Vec<MethodDescriptor>> {
        let service = self.0.get_service_by_name(SERVICE).context(SERVICE)?;
        Ok(service.methods().collect())
    }

    pub fn method(&self, name: &str) -> Result<MethodDescriptor> {
        let mut methods = self.methods()?.into_iter();
        let method = methods.find(|method| method.name() == name);
        method.with_context(|| format!("there is no RPC {name}"))
    }

    pub fn decode(&self, name: &str, bytes: &[u8]) -> Result<DynamicMessage> {
        Ok(DynamicMessage::decode(self.message(name)?, bytes)?)
    }

    fn message(&self, name: &str) -> Result<MessageDescriptor> {
        let message = self.0.get_message_by_name(name);
        message.with_context(|| format!("there is no message {name}"))
    }
}

/// Returns the value at a dotted path of field names, with defaults for unset fields.
pub fn field(message: &DynamicMessage, path: &str) -> Result<Value> {
    let mut value = Value::Message(message.clone());
    for name in path.split('.') {
        let inner = value.as_message().and_then(|message| message.get_field_by_name(name));
        value = inner.with_context(|| format!("there is no field {path}"))?.into_owned();
    }
    Ok(value)
}

pub fn number(message: &DynamicMessage, path: &str) -> Result<u64> {
    field(message, path)?.as_u64().context("not a number")
}

pub fn bytes(message: &DynamicMessage, path: &str) -> Result<Vec<u8>> {
    let value = field(message, path)?;
    Ok(value.as_bytes().context("not bytes")?.to_vec())
}

/// Returns the path of the selected fields in nested `oneof`s, such as `daemon.template`.
pub fn variant(message: &DynamicMessage) -> String {
    let mut fields = message.fields();
    let selected = fields.find(|(field, _)| {
        let oneof = field.containing_oneof();
        oneof.is_some_and(|oneof| !oneof.is_synthetic())
    });
    let Some((field, value)) = selected else {
        return String::new();
    };
    match value.as_message().map(variant) {
        Some(inner) if !inner.is_empty() => format!("{}.{inner}", field.name()),
        _ => field.name().to_owned(),
    }
}

/// Formats the fields that are set. The `Debug` output of a message is mostly its descriptor.
pub fn describe(message: &DynamicMessage) -> String {
    fn text(value: &Value) -> String {
        match value {
            Value::Message(message) => describe(message),
            Value::List(values) => format!("{:?}", values.iter().map(text).collect::<Vec<_>>()),
            other => format!("{other:?}"),
        }
    }
    let fields = message.fields();
    let fields = fields.map(|(field, value)| format!("{}: {}", field.name(), text(value)));
    format!("{{{}}}", fields.collect::<Vec<_>>().join(", "))
}

pub fn mismatch(expected: &DynamicMessage, actual: &DynamicMessage) -> String {
    format!("expected {}, got {}", describe(expected), describe(actual))
}

/// Returns whether decoding skipped a field, at any depth.
pub fn has_unknown_fields(message: &DynamicMessage) -> bool {
    fn has_unknown(value: &Value) -> bool {
        match value {
            Value::Message(message) => has_unknown_fields(message),
            Value::List(values) => values.iter().any(has_unknown),
            Value::Map(values) => values.values().any(has_unknown),
            _ => false,
        }
    }
    message.unknown_fields().next().is_some()
        || message.fields().any(|(_, value)| has_unknown(value))
}

fn compile(root: &Path) -> Result<Vec<u8>> {
    let mut compiler = Compiler::new([root.join("proto/proto")])?;
    compiler.include_imports(true);
    compiler.open_files(["command.proto", "node.proto", "peer.proto"])?;
    Ok(compiler.encode_file_descriptor_set())
}

fn record(release: Release) -> Result<Vec<u8>> {
    let mut git = Command::new("git");
    git.current_dir(repository());
    let output = git.args(["archive", release.commit()?, "proto/proto"]).output()?;
    ensure!(output.status.success(), "{output:?}");
    let directory = tempfile::tempdir()?;
    tar::Archive::new(output.stdout.as_slice()).unpack(directory.path())?;
    let descriptors = compile(directory.path())?;
    release.write_fixture(FIXTURE, &descriptors)?;
    Ok(descriptors)
}

/// Finds the fields of a writer's messages that a reader would lose. Names are not on the wire, so
/// they may change.
#[derive(Default)]
struct Comparison {
    visited: BTreeSet<(String, String)>,
    losses: Vec<String>,
}

impl Comparison {
    fn compare(&mut self, writer: &MessageDescriptor, reader: &MessageDescriptor) {
        let names = (writer.full_name().into(), reader.full_name().into());
        if !self.visited.insert(names) {
            return;
        }
        for written in writer.fields() {
            let is_read = reader.get_field(written.number()).is_some_and(|read| {
                (written.is_list(), written.supports_presence())
                    == (read.is_list(), read.supports_presence())
                    && self.is_readable(&written.kind(), &read.kind())
            });
            if !is_read && !is_retired(reader, written.number()) {
                self.losses.push(written.full_name().into());
            }
        }
    }

    fn is_readable(&mut self, written: &Kind, read: &Kind) -> bool {
        match (written, read) {
            (Kind::Message(written), Kind::Message(read)) => {
                self.compare(written, read);
                true
            }
            (Kind::Enum(written), Kind::Enum(read)) => {
                let mut values = written.values();
                values.all(|value| read.get_value(value.number()).is_some())
            }
            _ => written == read,
        }
    }
}

/// Returns whether a call's field was removed on purpose. Those of stored messages never are.
fn is_retired(message: &MessageDescriptor, tag: u32) -> bool {
    message.package_name() == "raftpool.peer.v1"
        && message.reserved_ranges().any(|tags| tags.contains(&tag))
}

pub fn check_every_released_field_is_read(release: Release) -> Result<()> {
    let released = Schema::of(release)?;
    let current = Schema(DescriptorPool::decode(compile(&repository())?.as_slice())?);
    let mut comparison = Comparison::default();
    for old in released.methods()? {
        let new = current.method(old.name())?;
        ensure!(old.is_client_streaming() == new.is_client_streaming());
        comparison.compare(&old.input(), &new.input());
        comparison.compare(&old.output(), &new.output());
    }
    // These messages are nested in `bytes` fields.
    for name in [COMMAND, NODE_REQUEST, NODE_RESPONSE] {
        comparison.compare(&released.message(name)?, &current.message(name)?);
    }
    let losses = comparison.losses;
    ensure!(losses.is_empty(), "removed or changed: {losses:#?}");
    Ok(())
}
