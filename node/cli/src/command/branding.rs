//! `raftpool branding`

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, ensure};
use clap::{ArgGroup, Args, Subcommand, ValueEnum};
use raftpool_api::branding::types::{BrandLink, BrandingRequest, BrandingSettings, encode_logo};
use raftpool_api::paths;
use raftpool_base::text::decode;
use raftpool_client::coin_option::{Access, CoinOption};
use raftpool_ledger::branding::LOGO_BYTES_MAX;
use raftpool_server::system::user_name;

use crate::arguments::{ConfigArgs, OptionalReason};
use crate::change;
use crate::contract::{Report, UsageError};

/// Size limit of the terms file. It exceeds the UTF-8 size of the longest valid terms; the ledger
/// enforces a limit in characters.
const TERMS_BYTES_MAX: usize = 80 * 1024;

const EXAMPLES: &str = r"Examples:
  # Set the logo, the accent colour and a link
  raftpool branding set --logo logo.png --accent-colour 1d4ed8 \
    --link Support=help@pool.example

  # Remove the announcement
  raftpool branding set --clear announcement";

/// Show and change the pool's name, logo, colour and texts
///
/// The branding is stored in the ledger, so a change applies to every node without a restart.
#[derive(Debug, Subcommand)]
pub(crate) enum BrandingCommand {
    /// Show the branding
    Show(ConfigArgs),
    /// Change the branding
    ///
    /// Only the specified fields change. All texts are plain text.
    #[command(after_help = EXAMPLES)]
    Set(Box<SetArgs>),
}

#[derive(Debug, Args)]
#[command(group(ArgGroup::new("change").required(true).multiple(true)))]
pub(crate) struct SetArgs {
    #[command(flatten)]
    node: ConfigArgs,
    /// Name of the pool; overrides `public.pool_name`
    #[arg(long, value_name = "TEXT", group = "change")]
    name: Option<String>,
    /// A square PNG, JPEG or WebP image of at most 64 KiB
    #[arg(long, value_name = "FILE", group = "change")]
    logo: Option<PathBuf>,
    /// Colour of links and buttons, such as 1d4ed8
    #[arg(long, value_name = "HEX", group = "change")]
    accent_colour: Option<String>,
    /// Heading of the home page of the coin that --coin selects
    #[arg(long, value_name = "TEXT", group = "change")]
    headline: Option<String>,
    /// Banner at the top of every page
    #[arg(long, value_name = "TEXT", group = "change")]
    announcement: Option<String>,
    /// A footer link to an HTTPS URL or an email address; repeatable, and replaces all links
    #[arg(long, value_name = "LABEL=URL", value_parser = parse_link, group = "change")]
    link: Vec<BrandLink>,
    /// Text file with the terms of service
    #[arg(long, value_name = "FILE", group = "change")]
    terms: Option<PathBuf>,
    /// Restore the default of a field; repeatable
    #[arg(long, value_name = "FIELD", value_enum, value_delimiter = ',', group = "change")]
    clear: Vec<Field>,
    #[command(flatten)]
    reason: OptionalReason,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
enum Field {
    Name,
    Logo,
    AccentColour,
    Headline,
    Announcement,
    Links,
    Terms,
}

pub(super) async fn execute(
    command: &BrandingCommand,
    option: &CoinOption,
) -> anyhow::Result<Report> {
    match command {
        BrandingCommand::Show(node) => {
            let client = node.coin_client(option, Access::Ordinary).await?;
            Report::fetch(&client, paths::BRANDING, |at| listing(&at.value)).await
        }
        BrandingCommand::Set(args) => set(args, option).await,
    }
}

async fn set(args: &SetArgs, option: &CoinOption) -> anyhow::Result<Report> {
    let request = build_request(args)?;
    let mut client = args.node.client()?;
    // Only the headline is per coin. All coins share the other fields.
    if request.headline.is_some() {
        client = client.select(option, Access::Ordinary).await?;
    }
    let changed = change::apply(&client, paths::SET_BRANDING, &request).await?;
    Ok(change::report(changed, "updated the branding", "the branding has these values"))
}

fn build_request(args: &SetArgs) -> anyhow::Result<BrandingRequest> {
    let logo = args.logo.as_deref().map(|file| read(file, LOGO_BYTES_MAX));
    let terms = args.terms.as_deref().map(|file| read(file, TERMS_BYTES_MAX));
    let terms = terms.transpose()?.as_deref().map(decode).transpose().context("invalid --terms")?;
    let logo = logo.transpose()?.map(|image| encode_logo(&image));
    let links = Some(args.link.clone()).filter(|links| !links.is_empty());
    Ok(BrandingRequest {
        author: user_name(),
        reason: args.reason.text("branding changed"),
        name: args.value(Field::Name, args.name.clone())?,
        accent_colour: args.value(Field::AccentColour, args.accent_colour.clone())?,
        headline: args.value(Field::Headline, args.headline.clone())?,
        announcement: args.value(Field::Announcement, args.announcement.clone())?,
        links: args.value(Field::Links, links)?,
        terms: args.value(Field::Terms, terms)?,
        logo: args.value(Field::Logo, logo)?,
    })
}

impl SetArgs {
    /// Returns the value to send for a field. An empty value clears the field.
    fn value<T: Default>(&self, field: Field, provided: Option<T>) -> anyhow::Result<Option<T>> {
        if !self.clear.contains(&field) {
            return Ok(provided);
        }
        ensure!(provided.is_none(), UsageError("cannot both set and clear the same field".into()));
        Ok(Some(T::default()))
    }
}

fn read(file: &Path, bytes_max: usize) -> anyhow::Result<Vec<u8>> {
    let (name, mut bytes) = (file.display(), Vec::new());
    File::open(file)
        .and_then(|open| open.take(bytes_max as u64 + 1).read_to_end(&mut bytes))
        .with_context(|| format!("cannot read {name}"))?;
    ensure!(!bytes.is_empty(), "{name} is empty");
    ensure!(bytes.len() <= bytes_max, "{name} is larger than {} KiB", bytes_max / 1024);
    Ok(bytes)
}

fn parse_link(input: &str) -> Result<BrandLink, String> {
    let (label, url) = input.split_once('=').ok_or("expected LABEL=URL")?;
    Ok(BrandLink { label: label.to_owned(), url: url.to_owned() })
}

fn listing(branding: &BrandingSettings) -> String {
    let logo = branding.logo_url.trim_start_matches("data:");
    let links = branding.links.iter();
    let links: Vec<_> = links.map(|it| format!("{}={}", it.label, it.url)).collect();
    let (links, terms) = (links.join("\n"), branding.terms.join("\n"));
    let rows = [
        ("name", branding.name.as_str()),
        ("logo", logo.split(';').next().unwrap_or_default()),
        ("accent colour", branding.accent_colour.as_str()),
        ("headline", branding.headline.as_str()),
        ("announcement", branding.announcement.as_str()),
        ("links", links.as_str()),
        ("terms", terms.as_str()),
    ];
    let continuation = format!("\n{:15}", "");
    let rows = rows.map(|(field, value)| {
        let value = if value.is_empty() { "(not set)" } else { value };
        format!("{field:15}{}\n", value.replace('\n', &continuation))
    });
    rows.concat()
}
