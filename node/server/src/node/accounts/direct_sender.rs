//! Connects the API to the notification transports, for the codes, links and test messages that it
//! sends during a request.

use std::sync::Arc;

use raftpool_api::{ContactChannel, DirectMessage, DirectSender, Recipient};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_notify::{Contact, Message, Transport, Transports};

use crate::config::NotificationsSection;

pub(super) struct NodeDirectSender {
    transports: Arc<Transports>,
    section: NotificationsSection,
}

impl NodeDirectSender {
    pub(super) fn new(transports: Arc<Transports>, section: &NotificationsSection) -> Self {
        let section = section.clone();
        Self { transports, section }
    }
}

impl DirectSender for NodeDirectSender {
    fn transports(&self) -> Vec<ContactChannel> {
        self.transports.offered().into_iter().map(to_api).collect()
    }

    fn telegram_bot(&self) -> Option<String> {
        Some(self.section.telegram.as_ref()?.bot_name().to_owned())
    }

    fn sms_daily_max(&self) -> u64 {
        let sms = self.section.sms.as_ref();
        sms.map_or(0, |sms| sms.daily_max.into())
    }

    fn check(&self, transport: ContactChannel, input: &str) -> Result<String, String> {
        let checked = self.transports.check(from_api(transport), input);
        checked.map_err(|error| error.to_string())
    }

    fn send(
        &self,
        receiver: Recipient,
        content: DirectMessage,
    ) -> BoxFuture<'_, Result<(), String>> {
        let contact = Contact {
            transport: from_api(receiver.transport),
            to: receiver.to,
            secret: receiver.secret,
        };
        let link = content.link.as_deref();
        let message = Message::new(content.id, content.kind, &content.title, &content.text, link);
        let message = message.with_pool_name(content.pool_name);
        Box::pin(async move {
            let sent = self.transports.send(&contact, &message).await;
            sent.map_err(|failure| failure.to_string())
        })
    }
}

fn from_api(transport: ContactChannel) -> Transport {
    match transport {
        ContactChannel::Mail => Transport::Mail,
        ContactChannel::Sms => Transport::Sms,
        ContactChannel::Webhook => Transport::Webhook,
        ContactChannel::Telegram => Transport::Telegram,
        ContactChannel::Discord => Transport::Discord,
        ContactChannel::Ntfy => Transport::Ntfy,
    }
}

fn to_api(transport: Transport) -> ContactChannel {
    match transport {
        Transport::Mail => ContactChannel::Mail,
        Transport::Sms => ContactChannel::Sms,
        Transport::Webhook => ContactChannel::Webhook,
        Transport::Telegram => ContactChannel::Telegram,
        Transport::Discord => ContactChannel::Discord,
        Transport::Ntfy => ContactChannel::Ntfy,
    }
}
