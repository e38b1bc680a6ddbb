//! Contacts, and the normalization of user input to the stored form.

use std::net::SocketAddr;

use phonenumber::metadata::DATABASE;
use phonenumber::{Mode, PhoneNumber};
use url::{Host, Url};

use crate::guard::{Guard, HTTPS_PORT};

pub(crate) const CONTACT_BYTES_MAX: usize = 400;
/// Maximum length of an address in an SMTP path.
const MAILBOX_BYTES_MAX: usize = 254;

/// The medium over which a message is delivered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Transport {
    Mail,
    Sms,
    /// Signed JSON to any URL.
    Webhook,
    /// A message from the pool's bot to a chat.
    Telegram,
    /// A Discord channel webhook.
    Discord,
    /// An ntfy topic.
    Ntfy,
}

impl Transport {
    pub const ALL: [Self; 6] =
        [Self::Mail, Self::Sms, Self::Webhook, Self::Telegram, Self::Discord, Self::Ntfy];

    /// Returns the name used in metrics and on the command line.
    pub fn name(self) -> &'static str {
        match self {
            Self::Mail => "mail",
            Self::Sms => "sms",
            Self::Webhook => "webhook",
            Self::Telegram => "telegram",
            Self::Discord => "discord",
            Self::Ntfy => "ntfy",
        }
    }

    /// Returns the name used in human-readable text.
    pub(crate) fn label(self) -> &'static str {
        match self {
            Self::Mail => "email",
            Self::Sms => "SMS",
            Self::Telegram => "Telegram",
            Self::Discord => "Discord",
            Self::Webhook | Self::Ntfy => self.name(),
        }
    }
}

/// A recipient. Does not implement `Debug`, which keeps it out of logs.
#[derive(Clone)]
pub struct Contact {
    pub transport: Transport,
    /// An email address, phone number, URL or chat ID.
    pub to: String,
    /// A webhook's signing secret (`whsec_…`) or an ntfy topic's token.
    pub secret: Option<String>,
}

impl Contact {
    /// Parses the decrypted form of a contact stored in the ledger.
    pub(crate) fn from_plaintext(transport: Transport, plain: &[u8]) -> Self {
        let plain = String::from_utf8_lossy(plain);
        let mut lines = plain.splitn(2, '\n').map(str::to_owned);
        Self { transport, to: lines.next().unwrap_or_default(), secret: lines.next() }
    }

    /// Returns a masked form that is recognizable but too short to carry an attacker-chosen
    /// message.
    pub(crate) fn masked(&self) -> String {
        let ending = |text: &str| {
            let start = text.floor_char_boundary(text.len().saturating_sub(3));
            text[start..].to_owned()
        };
        match (self.transport, self.to.split_once('@')) {
            (Transport::Mail, Some((name, domain))) => format!("{name:.2}***@{domain:.30}"),
            (Transport::Webhook | Transport::Discord | Transport::Ntfy, _) => {
                format!("at {:.30}", self.host().unwrap_or_default())
            }
            _ => format!("***{}", ending(&self.to)),
        }
    }

    pub(crate) fn host(&self) -> Option<String> {
        Url::parse(&self.to).ok()?.host_str().map(str::to_owned)
    }

    /// Returns whether this is a topic on ntfy's public server.
    pub(crate) fn is_on_ntfy_sh(&self) -> bool {
        self.transport == Transport::Ntfy
            && self.host().is_some_and(|host| host.trim_end_matches('.') == "ntfy.sh")
    }

    /// Returns the strings to redact from server responses: the address, its components and the
    /// secret.
    pub(crate) fn secrets(&self) -> Vec<String> {
        let location = self.to.trim_start_matches("https://");
        let parts = location.split(['@', '+', '/', '?', '&', '=', ':']);
        let all = parts.chain([self.to.as_str()]).chain(self.secret.as_deref());
        all.map(str::to_owned).collect()
    }
}

/// The reason an input is not a valid contact. The messages are shown to users.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ContactError {
    /// The operator has not configured this transport.
    #[error("this pool does not offer {} notifications", .0.label())]
    NotOffered(Transport),
    /// The input is malformed. Contains the expected format.
    #[error("expected {0}")]
    InvalidFormat(&'static str),
    /// The number is outside the supported countries. Contains the allowed ones.
    #[error("this pool sends SMS only to these countries: {0}")]
    UnsupportedCountry(String),
    /// The number is not in a range that its country assigns to mobile phones.
    #[error("this pool sends SMS only to mobile numbers")]
    NotMobile,
    /// The URL targets a private network or a port other than 443.
    #[error("the URL must point to port 443 of a public address")]
    NotPublic,
}

/// Normalizes an email address to lower case. Rejects syntax that relays treat as routing (`%`,
/// `!`, quotes, address literals).
pub(crate) fn normalize_email(input: &str) -> Result<String, ContactError> {
    let invalid = || ContactError::InvalidFormat("an email address such as name@example.org");
    let lower = input.to_lowercase();
    let bracketed = lower.strip_suffix('>').and_then(|rest| rest.split_once('<'));
    let bare = bracketed.map_or(lower.trim_start_matches("mailto:"), |(_, bare)| bare);
    let (name, domain) = bare.split_once('@').ok_or_else(invalid)?;
    let Ok(Host::Domain(domain)) = Host::parse(domain) else {
        return Err(invalid());
    };
    let address = format!("{name}@{domain}");
    let is_valid = is_alphanumeric_or(name, ".+-_='&#")
        && is_alphanumeric_or(&domain, ".-")
        && domain.contains('.')
        && address.len() <= MAILBOX_BYTES_MAX
        && address.parse::<lettre::Address>().is_ok();
    is_valid.then_some(address).ok_or_else(invalid)
}

/// Normalizes a phone number to E.164. Each of `countries` is a prefix or an ISO 3166 code.
pub(crate) fn normalize_phone(input: &str, countries: &[String]) -> Result<String, ContactError> {
    let input = input.replace("(0)", "");
    let international = match input.strip_prefix("00") {
        Some(rest) => format!("+{rest}"),
        None => input,
    };
    // The library would convert letters to their keypad digits.
    let parsed = parse_phone(&international);
    let parsed = parsed.filter(|_| !international.contains(char::is_alphabetic));
    let region = parsed.as_ref().and_then(|number| number.country().id());
    let number = parsed.map(|number| number.format().mode(Mode::E164).to_string());
    let number = number.filter(|number| (8..=16).contains(&number.len()));
    let invalid =
        ContactError::InvalidFormat("a phone number with a country code, such as +44 7400 123456");
    let number = number.ok_or(invalid)?;
    let is_in = |country: &String| {
        number.starts_with(country) || region.is_some_and(|region| region.as_ref() == country)
    };
    if countries.iter().any(is_in) {
        Ok(number)
    } else {
        Err(ContactError::UnsupportedCountry(countries.join(", ")))
    }
}

/// Returns whether a normalized number can be a mobile phone's. In some countries, such as the United
/// States, fixed lines have the same ranges.
pub(crate) fn is_mobile(number: &str) -> bool {
    // `number_type` drops leading zeros, which the mobile numbers of some countries have.
    parse_phone(number).is_some_and(|number| {
        let mobile = number.metadata(&DATABASE).and_then(|it| it.descriptors().mobile());
        mobile.is_some_and(|mobile| mobile.is_match(&number.national().to_string()))
    })
}

/// Parses a phone number, stripping the country's trunk prefix even if the library does not know
/// the number's range.
fn parse_phone(international: &str) -> Option<PhoneNumber> {
    let number = phonenumber::parse(None, international).ok()?;
    if number.country().id().is_some() {
        return Some(number);
    }
    let regions = DATABASE.region(&number.code().value());
    let main = regions.and_then(|regions| regions.first()?.parse().ok());
    phonenumber::parse(main, international).ok()
}

pub(crate) fn normalize_chat_id(input: &str) -> Result<String, ContactError> {
    let invalid =
        ContactError::InvalidFormat("a chat ID, which the pool's bot sends in reply to /start");
    input.parse().map(|id: i64| id.to_string()).map_err(|_| invalid)
}

/// Normalizes a URL and applies the checks that need no DNS lookup. The addresses of a host name
/// are checked on each use.
pub(crate) fn url(
    transport: Transport,
    input: &str,
    guard: &Guard,
) -> Result<String, ContactError> {
    let invalid = || {
        ContactError::InvalidFormat(match transport {
            Transport::Discord => "a webhook URL such as https://discord.com/api/webhooks/123/abc",
            Transport::Ntfy => "a topic URL such as https://ntfy.sh/my-topic",
            _ => "an https:// URL without a username or password",
        })
    };
    let scheme = if input.contains("://") { "" } else { "https://" };
    let mut url = Url::parse(&format!("{scheme}{input}")).map_err(|_| invalid())?;
    url.set_fragment(None);
    let path = url.path().trim_end_matches('/').to_owned();
    let is_well_formed = match (transport, path.split('/').collect::<Vec<_>>().as_slice()) {
        (Transport::Webhook, _) => true,
        (Transport::Discord, ["", "api", .., "webhooks", id, _]) => is_number(id),
        (Transport::Ntfy, ["", topic]) => topic.len() <= 64 && is_alphanumeric_or(topic, "-_"),
        _ => false,
    };
    if !is_well_formed || url.scheme() != "https" || url.authority().contains('@') {
        return Err(invalid());
    }
    if transport != Transport::Webhook {
        url.set_path(&path);
    }
    let port = url.port().unwrap_or(HTTPS_PORT);
    let is_allowed = match url.host().ok_or_else(invalid)? {
        Host::Ipv4(address) => guard.allows(SocketAddr::from((address, port))),
        Host::Ipv6(address) => guard.allows(SocketAddr::from((address, port))),
        Host::Domain(name) => {
            !guard.allowed.is_empty() || (port == HTTPS_PORT && name.contains('.'))
        }
    };
    is_allowed.then(|| url.into()).ok_or(ContactError::NotPublic)
}

pub(crate) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns whether `text` is non-empty and contains only ASCII letters, digits and `extra_chars`.
pub(crate) fn is_alphanumeric_or(text: &str, extra_chars: &str) -> bool {
    !text.is_empty()
        && text.chars().all(|one| one.is_ascii_alphanumeric() || extra_chars.contains(one))
}
