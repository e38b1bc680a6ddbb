//! Verification codes for contacts.
//!
//! A code is accepted only within a session of the account, whether it is typed or taken from the
//! message's link. A mail scanner or a careless click by a third party therefore cannot subscribe
//! anyone. The message contains no text chosen by the account.

use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::command::Body;
use raftpool_ledger::command::{AddContact, ConfirmContact};
use raftpool_ledger::notifications::WRONG_CODES_MAX;
use raftpool_ledger::view::Contact;
use raftpool_secrets::Purpose;

use super::recipients::fingerprint;
use super::sending::send;
use super::types::Sending;
use crate::auth::{Caller, ContactChannel, Recipient};
use crate::foundation::Problem;
use crate::foundation::dto::enums::ProblemReason;
use crate::foundation::issuer::random_id;

const CODE: Purpose = Purpose("contact code");
const CODE_DIGITS: usize = 8;

/// Stores a contact with a new code, then sends the code. Returns the log index and the delivery
/// result.
pub(super) async fn send_code(
    caller: &Caller,
    contact_id: u64,
    recipient: Recipient,
) -> Result<(u64, Sending), Problem> {
    let service = &caller.service;
    let number = random_id(&*service.issuer) % 10_u64.pow(CODE_DIGITS as u32);
    let code = format!("{number:0CODE_DIGITS$}");
    let code_hash = service.keys().hash(CODE, &[&contact_id.to_be_bytes(), code.as_bytes()]);
    let contact = AddContact {
        contact_id,
        channel: recipient.transport.channel().into(),
        sealed: service.seal(Purpose::CONTACT, caller.user, recipient.to_plaintext().as_bytes()),
        fingerprint: fingerprint(service, &recipient),
        code_hash: code_hash.to_vec(),
        network_hash: service.quota_hash(caller.ip, caller.user),
        sms_per_day_max: service.accounts.sender().sms_daily_max(),
    };
    let index = caller.change(Change::AddContact(contact)).await?;
    let (first, second) = code.split_at(CODE_DIGITS / 2);
    let mut text = format!(
        "{first}-{second} is your code to enable notifications. Enter it where you requested it. If \
         you did not request it, ignore this message."
    );
    if recipient.transport == ContactChannel::Mail && service.accounts.site_url().is_some() {
        text += "\n\nIn the browser where you requested it, you can open this link instead:";
    }
    // Browsers do not send the fragment, so no server or proxy logs the code.
    let page = format!("verify#{contact_id}.{code}");
    let sending = send(caller, recipient, ("confirmation", "Verification code"), text, &page);
    Ok((index, sending.await))
}

/// Submits a code to the ledger, which checks it and counts the attempt. The contact's state at the
/// returned log index shows the result.
pub(super) async fn try_code(
    caller: &Caller,
    contact: &Contact,
    input: &str,
) -> Result<u64, Problem> {
    let code: String = input.chars().filter(char::is_ascii_digit).collect();
    if code.len() != CODE_DIGITS {
        return Err(Problem::field(
            "code",
            format!("must have {CODE_DIGITS} digits, got {}", code.len()),
        ));
    }
    let keys = caller.service.keys();
    let parts: [&[u8]; 2] = [&contact.id.to_be_bytes(), code.as_bytes()];
    // The node that created the code may have had a different primary key.
    let code_hash = if keys.verify_hash(CODE, &parts, &contact.code_hash) {
        contact.code_hash.clone()
    } else {
        keys.hash(CODE, &parts).to_vec()
    };
    let confirm = ConfirmContact {
        user_id: caller.user,
        contact_id: contact.id,
        code_hash,
        ..ConfirmContact::default()
    };
    caller.service.propose(Body::ConfirmContact(confirm)).await
}

pub(super) fn wrong_code(contact: &Contact) -> Problem {
    let wrong =
        |next| Problem::field("code", format!("does not match the most recent code; {next}"));
    match WRONG_CODES_MAX.saturating_sub(contact.wrong_codes) {
        0 => wrong("request a new code".to_owned()).with_reason(ProblemReason::CodeExpired),
        remaining => wrong(format!("attempts remaining: {remaining}"))
            .with_reason(ProblemReason::CodeWrong)
            .with_limit(remaining),
    }
}
