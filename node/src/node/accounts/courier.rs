//! Connects the API to the notification transports, for the codes, links and test messages that it
//! sends during a request.

use std::sync::Arc;

use raftpool_api::notices::{self, Courier, Letter, Receiver};
use raftpool_ledger::cluster::BoxFuture;
use raftpool_notify::{Contact, Message, Way, Ways};

use crate::config::NoticesSection;

pub(super) struct NodeCourier {
    ways: Arc<Ways>,
    section: NoticesSection,
}

impl NodeCourier {
    pub(super) fn new(ways: Arc<Ways>, section: &NoticesSection) -> Self {
        let section = section.clone();
        Self { ways, section }
    }
}

impl Courier for NodeCourier {
    fn ways(&self) -> Vec<notices::Way> {
        self.ways.offered().into_iter().map(for_api).collect()
    }

    fn telegram_bot(&self) -> Option<String> {
        Some(self.section.telegram.as_ref()?.bot_name().to_owned())
    }

    fn sms_daily_max(&self) -> u64 {
        let sms = self.section.sms.as_ref();
        sms.map_or(0, |sms| sms.daily_max.into())
    }

    fn check(&self, way: notices::Way, typed: &str) -> Result<String, String> {
        let checked = self.ways.check(of_api(way), typed);
        checked.map_err(|error| error.to_string())
    }

    fn send(&self, receiver: Receiver, letter: Letter) -> BoxFuture<'_, Result<(), String>> {
        let contact =
            Contact { way: of_api(receiver.way), to: receiver.to, secret: receiver.secret };
        let link = letter.link.as_deref();
        let message = Message::new(letter.id, letter.kind, &letter.title, &letter.text, link);
        let message = message.with_pool_name(letter.pool_name);
        Box::pin(async move {
            let sent = self.ways.send(&contact, &message).await;
            sent.map_err(|failure| failure.to_string())
        })
    }
}

fn of_api(way: notices::Way) -> Way {
    match way {
        notices::Way::Mail => Way::Mail,
        notices::Way::Sms => Way::Sms,
        notices::Way::Webhook => Way::Webhook,
        notices::Way::Telegram => Way::Telegram,
        notices::Way::Discord => Way::Discord,
        notices::Way::Ntfy => Way::Ntfy,
    }
}

fn for_api(way: Way) -> notices::Way {
    match way {
        Way::Mail => notices::Way::Mail,
        Way::Sms => notices::Way::Sms,
        Way::Webhook => notices::Way::Webhook,
        Way::Telegram => notices::Way::Telegram,
        Way::Discord => notices::Way::Discord,
        Way::Ntfy => notices::Way::Ntfy,
    }
}
