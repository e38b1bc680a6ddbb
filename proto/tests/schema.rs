//! Snapshot test for every field that is stored in the ledger or sent to another node.
//!
//! Run with `UPDATE_EXPECT=1` to update the snapshot. An added line is a new field, which an older
//! binary either ignores or stops at. A changed or removed line means that older binaries or stored
//! data would be misread, and requires a new version of the containing format.

// Test helpers may panic, like the tests themselves.
#![allow(clippy::unwrap_used)]

use std::path::Path;

use protox::prost_reflect::{DescriptorPool, FieldDescriptor, MessageDescriptor};

const FILES: [&str; 4] = ["command.proto", "ledger.proto", "node.proto", "peer.proto"];

/// Present names, and those under which they are recorded. Neither is stored or sent.
const RECORDED_NAMES: &[(&str, &str)] = &[
    ("BlockReply", "BlockAnswer"),
    ("ChainRejection", "Refusal"),
    ("ClaimNotifications", "ClaimNotices"),
    ("CreateToken", "MakeToken"),
    ("ExecutionReply", "ExecutionAnswer"),
    ("LastRestore", "Beginning"),
    ("Notification", "Notice"),
    ("NotificationEvent", "Fact"),
    ("NotificationKind", "NoticeKind"),
    ("NotificationResult", "NoticeResult"),
    ("NotificationRule", "NoticeRule"),
    ("NotificationSettings", "NoticeSettings"),
    ("NotificationState", "NoticeState"),
    ("PublicInfo", "PublicFacts"),
    ("QueryRequest", "AskRequest"),
    ("QueryResponse", "AskResponse"),
    ("RaiseNotifications", "RaiseNotices"),
    ("RecordDeliveries", "NoteNotices"),
    ("RecordFailedLogin", "NoteFailedLogIn"),
    ("RecordRestore", "BeginAnew"),
    ("RecordSaleResult", "NoteSale"),
    ("SetNotificationRules", "SetNoticeRules"),
    ("SubmitBlockReply", "SubmitBlockAnswer"),
    ("SubmitTransactionReply", "SubmitTransactionAnswer"),
    ("TokenCreated", "TokenMade"),
    ("claim_notifications", "claim_notices"),
    ("create_credential", "make_credential"),
    ("create_group", "make_group"),
    ("create_token", "make_token"),
    ("raise_notifications", "raise_notices"),
    ("record_deliveries", "note_notices"),
    ("record_failed_login", "note_failed_log_in"),
    ("record_restore", "begin_anew"),
    ("record_sale_result", "note_sale"),
    ("reply", "answer"),
    ("set_notification_rules", "set_notice_rules"),
    ("token_created", "token_made"),
];

#[test]
fn every_field_keeps_its_number_and_its_type() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let files = protox::compile(FILES, [root.join("proto")]).unwrap();
    let pool = DescriptorPool::from_file_descriptor_set(files).unwrap();
    let mut lines: Vec<String> = pool.all_messages().flat_map(|each| fields(&each)).collect();
    for kind in pool.all_enums() {
        let values = kind.values();
        let line = |value: &str, number| format!("{}.{value} = {number}", kind.full_name());
        lines.extend(values.map(|value| line(value.name(), value.number())));
    }
    for call in pool.services().flat_map(|service| service.methods().collect::<Vec<_>>()) {
        let (input, output) = (call.input(), call.output());
        let streams = if call.is_client_streaming() { "stream of " } else { "" };
        lines.push(format!(
            "{}({streams}{}) -> {}",
            call.full_name(),
            input.full_name(),
            output.full_name()
        ));
    }
    let mut lines: Vec<String> = lines.iter().map(|line| with_recorded_names(line)).collect();
    lines.sort();
    let now = lines.join("\n") + "\n";
    let path = root.join("schema.txt");
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        std::fs::write(&path, &now).unwrap();
    }
    let recorded = std::fs::read_to_string(&path).unwrap();
    let removed = recorded.lines().filter(|line| !lines.iter().any(|now| now == line));
    let removed: Vec<&str> = removed.collect();
    assert!(removed.is_empty(), "changed or gone: {removed:#?}");
    assert_eq!(now, recorded, "there are new lines: record them");
}

fn with_recorded_names(line: &str) -> String {
    const SEPARATORS: [char; 4] = ['.', ' ', '(', ')'];
    let parts = line.split_inclusive(SEPARATORS).map(|part| {
        let name = part.trim_end_matches(SEPARATORS);
        match RECORDED_NAMES.iter().find(|(present, _)| *present == name) {
            Some((present, recorded)) => part.replace(present, recorded),
            // An enum's values begin with its name.
            None => part.replace("NOTIFICATION_", "NOTICE_"),
        }
    });
    parts.collect()
}

fn fields(message: &MessageDescriptor) -> Vec<String> {
    let line = |field: FieldDescriptor| {
        let label = match (field.is_list(), field.containing_oneof()) {
            (true, _) => "repeated ".to_owned(),
            (false, Some(choice)) => format!("{} of ", choice.name()),
            (false, None) => String::new(),
        };
        format!("{} = {} {label}{:?}", field.full_name(), field.number(), field.kind())
    };
    message.fields().map(line).collect()
}
