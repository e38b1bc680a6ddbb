//! Choosing between on-chain payouts and a payment gateway.
//!
//! Users never enter a Stripe account ID. Onboarding returns it as a ticket encrypted for the user,
//! so one user cannot select another's account or open its form. The form is closed once complete,
//! because it sets the bank account behind the ID that the wallet signs.

use std::net::{IpAddr, Ipv6Addr};

use axum::response::Response;
use raftpool_ledger::StateError;
use raftpool_ledger::command::by_user::Change;
use raftpool_ledger::command::{Provider, SetDestination};
use raftpool_ledger::sales::{awaits_signature, provider_title};
use raftpool_ledger::users::{addresses_in, pending_until_ms};
use raftpool_ledger::view::LedgerView;
use raftpool_net::ip::is_private;
use raftpool_secrets::Purpose;

use super::addresses::canonical;
use crate::auth::{Caller, OnboardingError};
use crate::foundation::choice::known_variant;
use crate::foundation::input::trimmed;
use crate::foundation::issuer::random_id;
use crate::foundation::paths::for_coin;
use crate::foundation::{
    JsonBody, OfMiner, PathParams, Problem, QueryParams, no_content, parse_body, problem, uncached,
};
use crate::gateways::sale_types::{
    ChoosePayoutMethod, GatewayTerms, OnboardingLink, PayoutMethod, PayoutMethods, SaleQuote,
    StartOnboarding,
};
use crate::owners::{Owners, site};

const TICKET: Purpose = Purpose("stripe onboarding");
/// PayPal's limit on the length of a receiver.
const EMAIL_BYTES_MAX: usize = 127;
/// The page to which Stripe redirects the browser.
const RETURN_PAGE: &str = "/account/payouts";

pub(crate) async fn payout_methods(
    params: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let read = caller.read_own(params.min_index, |view, caller| {
        Ok(PayoutMethods {
            terms: GatewayTerms::read(view, caller.now_ms)?,
            items: methods(view, caller)?,
        })
    });
    Ok(uncached(read.await?))
}

pub(crate) async fn choose_payout_method(
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<ChoosePayoutMethod>,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    let (service, input) = (&caller.service, parse_body(body)?);
    let provider = known_variant(&input.provider, "provider")?;
    let miner = eligible(&caller, &address, provider).await?;
    let account = match provider {
        Provider::Stripe => onboarded(&caller, &input.ticket.unwrap_or_default()).await?,
        _ => email(&input.email.unwrap_or_default())?,
    };
    if let Some(index) = index_if_chosen(&caller, &miner, provider, &account).await? {
        return Ok(no_content(index));
    }
    let destination = SetDestination {
        miner,
        provider: provider.into(),
        sealed: service.seal(Purpose::DESTINATION, caller.user, account.as_bytes()),
        destination_id: random_id(&*service.issuer),
    };
    let index = caller.change(Change::SetDestination(destination)).await?;
    Ok(no_content(index))
}

pub(crate) async fn remove_payout_method(
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    caller: Caller,
) -> Result<Response, Problem> {
    caller.require_session()?;
    let miner = canonical(&caller.service, &address)?;
    Ok(no_content(caller.change(Change::RemoveDestination(miner)).await?))
}

pub(crate) async fn start_stripe_onboarding(
    owners: Owners,
    PathParams(address): PathParams<OfMiner>,
    _: QueryParams,
    caller: Caller,
    body: JsonBody<StartOnboarding>,
) -> Result<Response, Problem> {
    caller.require_step_up()?;
    // Each request can create an account at Stripe.
    count_gateway_call(&caller)?;
    let (service, input) = (&caller.service, parse_body(body)?);
    eligible(&caller, &address, Provider::Stripe).await?;
    let country = country(&input.country.unwrap_or_default())?;
    let account = input.ticket.map(|ticket| account_of(&caller, &ticket));
    let account = account.transpose()?;
    let page = if owners.coin_id.is_default() {
        RETURN_PAGE.to_owned()
    } else {
        for_coin(RETURN_PAGE, &owners.coins.get(owners.coin_id)?.name)
    };
    // The session and the ticket are tied to the browser's current origin.
    let origin = caller.site().origin;
    site::check_origin(&owners, caller.transport, &origin)?;
    let return_url = format!("{origin}{page}");
    let link_to = |account: &str, url| OnboardingLink {
        ticket: hex::encode(service.seal(TICKET, caller.user, account.as_bytes())),
        url,
    };
    if let Some(account) = &account
        && is_form_closed(&caller, account).await?
    {
        let link = link_to(account, return_url);
        return Ok(uncached(caller.read(None, move |_| Ok(link)).await?));
    }
    let gateways = &service.accounts.deps.gateways;
    let onboarding = gateways.stripe_onboarding(account.as_deref(), &country, &return_url);
    let onboarding = onboarding.await.map_err(onboarding_problem)?;
    let link = link_to(&onboarding.account, onboarding.url);
    Ok(uncached(caller.read(None, move |_| Ok(link)).await?))
}

/// Returns the payout method of each address that the caller owns in the view's coin.
pub(super) fn methods(
    view: &LedgerView<'_>,
    caller: &Caller,
) -> Result<Vec<PayoutMethod>, StateError> {
    let (currency, accounts) = (view.gateway_settings()?.currency, &caller.service.accounts);
    let mut methods = Vec::new();
    for owned in addresses_in(&caller.record, view.coin_id()).filter(|it| it.is_owned) {
        let destination = owned.destination.as_ref();
        let quote = view.sale_quote(&owned.miner, caller.now_ms)?;
        let effective_at_ms =
            destination.and_then(|it| pending_until_ms(it.pending, caller.now_ms));
        methods.push(PayoutMethod {
            address: owned.miner.clone(),
            provider: destination.map(|it| it.provider().into()),
            destination: destination.and_then(|it| accounts.open_destination(caller.user, it)),
            effective_at_ms,
            is_balance_waiting: effective_at_ms.is_some()
                && view.is_sold_without(&[], &owned.miner)?,
            awaits_signature: destination.is_some_and(awaits_signature),
            wallet_payouts_from_ms: view.wallet_payouts_from_ms(&owned.miner)?,
            quote: quote.ok().map(|quote| SaleQuote::new(quote, &currency)),
            obstacle: quote.err().map(|reason| reason.name().to_owned()),
        });
    }
    Ok(methods)
}

/// Returns the canonical address if the caller owns it and the provider is offered. The ledger
/// checks both again; this check keeps invalid requests from reaching the provider.
async fn eligible(caller: &Caller, typed: &str, provider: Provider) -> Result<String, Problem> {
    let miner = canonical(&caller.service, typed)?;
    if !addresses_in(&caller.record, caller.coin).any(|it| it.is_owned && it.miner == miner) {
        let detail = format!("the account does not own {miner}");
        return Err(Problem::new(problem::NOT_FOUND, detail));
    }
    let terms = caller.service.lookup(|view, _| view.gateway_settings()).await?;
    if !terms.providers.contains(&i32::from(provider)) {
        let why = format!("this pool does not offer {}", provider_title(provider));
        return Err(Problem::field("provider", why));
    }
    Ok(miner)
}

/// Returns the current log index if the address already has this destination. Replacing it would end
/// its payments until a new signature and waiting period, and the ledger cannot compare encrypted
/// accounts.
async fn index_if_chosen(
    caller: &Caller,
    miner: &str,
    provider: Provider,
    account: &str,
) -> Result<Option<u64>, Problem> {
    // It may have just been changed through another node.
    caller.service.linearize().await?;
    let miner = miner.to_owned();
    let stored = caller.read(None, move |view| view.destination(&miner)).await?;
    let is_chosen = stored.value.is_some_and(|(user, it)| {
        user == caller.user
            && it.provider() == provider
            && caller.service.accounts.open_destination(user, &it).as_deref() == Some(account)
    });
    Ok(is_chosen.then_some(stored.index))
}

/// Limits the calls to a gateway, whose own rate limit the pool's sales need. Behind a private
/// address, each account counts as an IPv6 network.
fn count_gateway_call(caller: &Caller) -> Result<(), Problem> {
    let account = IpAddr::from(Ipv6Addr::from_bits(u128::from(caller.user) << 64));
    let source = if is_private(caller.ip) { account } else { caller.ip };
    let attempts = caller.service.attempts.as_ref();
    attempts.and_then(|attempts| attempts.count(source).1).map_or(Ok(()), Err)
}

/// Returns a ticket's Stripe account if it can receive transfers.
async fn onboarded(caller: &Caller, ticket: &str) -> Result<String, Problem> {
    count_gateway_call(caller)?;
    let account = account_of(caller, ticket)?;
    let gateways = &caller.service.accounts.deps.gateways;
    let is_ready = gateways.is_stripe_account_ready(&account).await;
    if !is_ready.map_err(unavailable)? {
        let detail = "the Stripe account cannot receive transfers yet; complete Stripe's form, or \
                      wait until Stripe has verified it";
        return Err(Problem::new(problem::ONBOARDING_INCOMPLETE, detail));
    }
    Ok(account)
}

/// Returns whether a Stripe account is one of the caller's destinations, or is ready to become one.
async fn is_form_closed(caller: &Caller, account: &str) -> Result<bool, Problem> {
    let accounts = &caller.service.accounts;
    let stored = caller.record.addresses.iter().flat_map(|it| &it.destination);
    let mut chosen = stored.filter_map(|it| accounts.open_destination(caller.user, it));
    if chosen.any(|it| it == account) {
        return Ok(true);
    }
    let is_ready = accounts.deps.gateways.is_stripe_account_ready(account);
    is_ready.await.map_err(unavailable)
}

fn account_of(caller: &Caller, ticket: &str) -> Result<String, Problem> {
    let (keys, user) = (caller.service.keys(), caller.user.to_be_bytes());
    let sealed = hex::decode(ticket).ok();
    let plain = sealed.and_then(|sealed| keys.open(TICKET, &user, &sealed).ok());
    let account = plain.and_then(|plain| String::from_utf8(plain).ok());
    account.ok_or_else(|| Problem::field("ticket", "expected the ticket of this user's onboarding"))
}

/// Validates and normalizes an email address. The error omits the input, to keep it out of logs.
fn email(typed: &str) -> Result<String, Problem> {
    let email = trimmed(typed).to_ascii_lowercase();
    let is_local = |c: char| c.is_ascii_graphic() && !"\"(),:;<>[\\]".contains(c);
    let is_label = |label: &str| {
        !label.is_empty() && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
    };
    let is_valid = email.split_once('@').is_some_and(|(local, domain)| {
        let is_domain = domain.contains('.') && domain.split('.').all(is_label);
        is_domain && !local.is_empty() && local.chars().all(is_local)
    });
    if !is_valid || email.len() > EMAIL_BYTES_MAX {
        let why = format!(
            "expected an address such as name@example.com, of at most {EMAIL_BYTES_MAX} ASCII \
             characters"
        );
        return Err(Problem::field("email", why));
    }
    Ok(email)
}

fn country(typed: &str) -> Result<String, Problem> {
    let code = trimmed(typed).to_ascii_uppercase();
    if matches!(code.len(), 0 | 2) && code.bytes().all(|byte| byte.is_ascii_uppercase()) {
        Ok(code)
    } else {
        Err(Problem::field("country", "expected two letters, such as DE"))
    }
}

fn onboarding_problem(error: OnboardingError) -> Problem {
    match error {
        OnboardingError::UnsupportedCountry => {
            Problem::field("country", "Stripe cannot pay this country from this pool")
        }
        OnboardingError::Unavailable(detail) => unavailable(detail),
    }
}

fn unavailable(detail: String) -> Problem {
    Problem::new(problem::GATEWAY_UNAVAILABLE, detail)
}
