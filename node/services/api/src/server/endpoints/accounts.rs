//! Endpoints of user accounts.

use axum::http::StatusCode;

use crate::accounts::recovery_types::{RemovalEffects, SecuringEffects};
use crate::accounts::types::{
    AccountExport, AccountKeyCreated, AccountMiners, AccountOverview, AccountSecurity,
    AccountService, LoggedIn, PasskeyChallenge, PasskeyOptions, RecoveryCodesCreated, TotpOffer,
};
use crate::accounts::{
    addresses, factors, incentives, keys, passkeys, payee_signature, payout_methods, profile,
    removal, reset, sales, securing, sessions,
};
use crate::foundation::operation::{
    created, csv, empty, indexed, json, no_content, page, page_back,
};
use crate::gateways::sale_types::{OnboardingLink, PayoutMethods, SaleReceipt};
use crate::groups::types::{AccountWorker, GroupCreated, GroupEarnings, GroupSeries, Groups};
use crate::incentives::types::{AccountIncentives, DayCommission, FullCredit};
use crate::notifications::types::{
    ContactAdded, Contacts, Notification, NotificationSettings, Sending, TelegramLink,
};
use crate::owners::types::OwnerChallenge;
use crate::payouts::types::AccountPayouts;
use crate::server::state::ApiState;
use crate::{groups, ledger, notifications};

/// A new passkey may include certificates.
const ACCOUNT_BODY_BYTES_MAX: usize = 16_384;

/// Enough for 1,000 workers with their addresses, as indented JSON.
const GROUPS_BODY_BYTES_MAX: usize = 256 * 1_024;

/// Enough for the maximum number of notification rules of an account.
const NOTIFICATIONS_BODY_BYTES_MAX: usize = 64 * 1_024;

// The panel serves these too, so their handlers cannot take a state.
endpoints! {
    fn login, state = (), tag = "accounts", body_bytes_max = ACCOUNT_BODY_BYTES_MAX;

    /// Reports whether accounts are available and whether the caller is logged in.
    GET "/api/v1/account/service" => profile::account_service, Anyone,
        json::<AccountService>("Even if accounts are disabled");

    /// Returns the account that the session, token or link belongs to.
    GET "/api/v1/account" => profile::account, Account, indexed::<AccountOverview>();

    /// Lists the account's 2FA methods, sessions, API tokens and read-only links.
    GET "/api/v1/account/security" => profile::account_security, Cookie,
        indexed::<AccountSecurity>();

    /// Logs in.
    ///
    /// The session is returned in a cookie and is valid on every node.
    POST "/api/v1/account/session" => sessions::log_in, Anyone,
        created::<LoggedIn>("The session was created");

    /// Logs out.
    DELETE "/api/v1/account/session" => sessions::log_out, Cookie,
        no_content("The session was ended");

    /// Reauthenticates the current session (step-up).
    ///
    /// For 5 minutes after a step-up or login, no request is rejected with `step_up_required`.
    POST "/api/v1/account/step-up" => sessions::step_up, Cookie,
        no_content("The user was reauthenticated");

    /// Ends all of the account's sessions except the current one.
    DELETE "/api/v1/account/sessions" => sessions::end_other_sessions, Cookie,
        no_content("The other sessions were ended");

    /// Ends one of the account's sessions.
    DELETE "/api/v1/account/sessions/{id}" => sessions::end_session, Cookie,
        no_content("The session was ended");

    /// Changes the password, ends all other sessions, and cancels any pending recovery methods and
    /// payee change that those sessions added.
    PUT "/api/v1/account/password" => factors::change_password, Cookie,
        no_content("The password was changed");

    /// Generates a secret for an authenticator app.
    ///
    /// Nothing changes until the secret is submitted with a valid code.
    POST "/api/v1/account/totp" => factors::offer_totp, Cookie,
        json::<TotpOffer>("A new TOTP secret");

    /// Enables an authenticator app, replacing any previous one, and ends all other sessions.
    PUT "/api/v1/account/totp" => factors::set_totp, Cookie,
        created::<RecoveryCodesCreated>("The authenticator app is enabled; logins now require \
            its codes");

    /// Removes the authenticator app.
    DELETE "/api/v1/account/totp" => factors::remove_totp, Cookie,
        no_content("The authenticator app was removed; its codes are no longer accepted");

    /// Generates new recovery codes, replacing the previous ones.
    POST "/api/v1/account/recovery-codes" => factors::renew_recovery_codes, Cookie,
        created::<RecoveryCodesCreated>("The new recovery codes");

    /// Creates a passkey challenge for login, step-up or password reset.
    POST "/api/v1/account/passkey-challenge" => passkeys::passkey_challenge, Anyone,
        json::<PasskeyChallenge>("A new challenge");

    /// Returns the options that a browser needs to create a passkey.
    POST "/api/v1/account/passkey-options" => passkeys::passkey_options, Cookie,
        json::<PasskeyOptions>("Options with a new challenge");

    /// Adds a passkey.
    ///
    /// The passkey is sufficient to log in, and the password alone no longer is.
    POST "/api/v1/account/passkeys" => passkeys::add_passkey, Cookie,
        created::<RecoveryCodesCreated>("The passkey was added");

    /// Removes a passkey.
    DELETE "/api/v1/account/passkeys/{id}" => passkeys::remove_passkey, Cookie,
        no_content("The passkey was removed");
}

endpoints! {
    fn accounts, state = ApiState, tag = "accounts", body_bytes_max = ACCOUNT_BODY_BYTES_MAX;

    /// Registers an account and logs in.
    ///
    /// Neither an email address nor a wallet is required.
    POST "/api/v1/account" => profile::register_account, Anyone,
        created::<LoggedIn>("The account was created");

    /// Deletes the account, including its groups and contacts.
    ///
    /// Its addresses continue to earn rewards, and are paid on chain. Like every request, it fails with
    /// `other_account` if the header `X-Raftpool-Account` has another username.
    DELETE "/api/v1/account" => profile::delete_account, Cookie,
        no_content("The account was deleted");

    /// Lists what deleting the account would end, without changing anything.
    POST "/api/v1/account/deletion/preview" => removal::preview_account_deletion, Cookie,
        indexed::<RemovalEffects>();

    /// Exports the data that the pool stores about the account, as a file.
    ///
    /// The export covers all coins, whichever one the path selects.
    GET "/api/v1/account/export" => profile::export_account, Cookie, indexed::<AccountExport>();

    /// Creates an API token. The token is returned only once, in this response.
    POST "/api/v1/account/tokens" => keys::make_account_token, Cookie,
        created::<AccountKeyCreated>("The token was created");

    /// Revokes an API token.
    DELETE "/api/v1/account/tokens/{id}" => keys::revoke_account_token, Cookie,
        no_content("The token was revoked");

    /// Creates a read-only link. Its secret is returned only once, in this response.
    ///
    /// The link's page is `/account/shared#` followed by the secret.
    POST "/api/v1/account/links" => keys::make_account_link, Cookie,
        created::<AccountKeyCreated>("The link was created");

    /// Revokes a read-only link.
    DELETE "/api/v1/account/links/{id}" => keys::revoke_account_link, Cookie,
        no_content("The link was revoked");

    /// Lists the account's addresses of the coin, with their statistics.
    GET "/api/v1/account/addresses" => addresses::account_addresses, Account,
        indexed::<AccountMiners>();

    /// Tracks an address that has accepted shares.
    PUT "/api/v1/account/addresses/{address}" => addresses::follow_address, Account,
        no_content("The address is tracked");

    /// Stops tracking an address and gives up its ownership.
    DELETE "/api/v1/account/addresses/{address}" => addresses::unfollow_address, Account,
        no_content("The address is no longer tracked");

    /// Lists what removing an address would end, without changing anything.
    POST "/api/v1/account/addresses/{address}/removal/preview"
        => removal::preview_address_removal, Cookie, indexed::<RemovalEffects>();

    /// Creates an account challenge for a wallet to sign.
    ///
    /// The challenge can be used once, on any node, and expires after 10 minutes. The response does not
    /// reveal whether the account exists.
    POST "/api/v1/account/challenge" => addresses::account_challenge, Anyone,
        indexed::<OwnerChallenge>();

    /// Makes the account the owner of an address, replacing any previous owner.
    ///
    /// The account's session cookie then grants the same access as an owner session, and the address's
    /// wallet can reset the account's password.
    PUT "/api/v1/account/addresses/{address}/ownership" => addresses::own_address, Cookie,
        no_content("The account now owns the address");

    /// Returns the combined tier of the account's addresses and its referral earnings.
    GET "/api/v1/account/incentives" => incentives::account_incentives, Account,
        indexed::<AccountIncentives>();

    /// Sets the address that receives the account's commissions in the coin.
    ///
    /// The first request also generates the account's permanent referral code, which is valid for all
    /// coins. A change of payee takes effect after 48 hours, unless the new payee's wallet can already
    /// reset the password. It also needs the previous payee's signature: see `unsigned_payees`. Setting
    /// the current payee again cancels a pending change.
    PUT "/api/v1/account/referrer" => incentives::set_referrer, Cookie,
        indexed::<AccountIncentives>().described("The updated account");

    /// Creates a challenge that confirms a new commission address.
    ///
    /// `payee` is one of the referrer's `unsigned_payees`, and the request is for the coin of its signer.
    /// The challenge names the payee. It can be used once, on any node, within ten minutes.
    POST "/api/v1/account/referrer/challenge" => payee_signature::payee_challenge, Cookie,
        indexed::<OwnerChallenge>();

    /// Confirms a new commission address with a signature of the previous one's wallet.
    ///
    /// The address takes effect once its waiting period is also over.
    PUT "/api/v1/account/referrer/signature" => payee_signature::sign_payee, Cookie,
        no_content("The commission address is confirmed");

    /// Lists the account's commissions by day, newest first.
    GET "/api/v1/account/commissions" => incentives::account_commissions, Account,
        page_back::<DayCommission>();

    /// Lists the credits of an address that the account owns, with full details, newest first.
    GET "/api/v1/account/addresses/{address}/credits" => incentives::account_credits, Account,
        page_back::<FullCredit>();

    /// Returns the terms of the pool's payment gateways and the payout method of each owned address.
    GET "/api/v1/account/payout-methods" => payout_methods::payout_methods, Cookie,
        indexed::<PayoutMethods>();

    /// Has an owned address paid through PayPal or Stripe.
    ///
    /// Requires a login or step-up within the last 5 minutes. The change takes effect once 48 hours
    /// have passed and the address's wallet has signed for the destination; until then, the address is
    /// paid on chain. Choosing the destination that the address already has changes nothing.
    PUT "/api/v1/account/addresses/{address}/payout-method"
        => payout_methods::choose_payout_method, Cookie,
        no_content("The address has this destination; a new one awaits the wallet's signature");

    /// Has an address paid on chain again, with immediate effect.
    DELETE "/api/v1/account/addresses/{address}/payout-method"
        => payout_methods::remove_payout_method, Cookie, no_content("The address is paid on chain");

    /// Starts or continues onboarding at Stripe.
    ///
    /// Requires a login or step-up within the last 5 minutes. After completing Stripe's form, choose
    /// Stripe as the payout method with the returned ticket. If the ticket's form is already complete,
    /// the link leads back to the site.
    POST "/api/v1/account/addresses/{address}/stripe-onboarding"
        => payout_methods::start_stripe_onboarding, Cookie,
        indexed::<OnboardingLink>().described("A link to Stripe's form");

    /// Lists the account's sales from an address, newest first.
    GET "/api/v1/account/addresses/{address}/sales" => sales::account_sales, Account,
        page_back::<SaleReceipt>();

    /// Downloads an address's tax report with the proceeds of the account's sales.
    ///
    /// The columns of `/api/v1/miners/{address}/tax.csv` are followed by `proceeds` and `currency`.
    GET "/api/v1/account/addresses/{address}/tax.csv" => ledger::tax::account_tax_csv, Account, csv();

    /// Returns the receipt for one of the account's sales.
    GET "/api/v1/account/sales/{id}" => sales::account_sale, Account, indexed::<SaleReceipt>();

    /// Sets a new password, revokes all sessions, API tokens and links, and reverts pending changes.
    ///
    /// Changes that the account made to minimum payouts, reward schemes and mining tokens in the last 48
    /// hours are reverted too. Removed recovery methods are not restored.
    /// The current session also ends. Requires a login or step-up within the last 5 minutes.
    POST "/api/v1/account/secure" => securing::secure_account, Cookie,
        no_content("The account was secured");

    /// Lists what `/api/v1/account/secure` would change, without changing anything.
    ///
    /// Requires a login or step-up within the last 5 minutes.
    POST "/api/v1/account/secure/preview" => securing::preview_securing, Cookie,
        indexed::<SecuringEffects>();

    /// Ends the 2FA methods that were replaced in the last 48 hours.
    ///
    /// The code or passkey must be of a method from before those changes.
    /// Requires a login or step-up within the last 5 minutes.
    POST "/api/v1/account/former-factors/end" => factors::end_former_factors, Cookie,
        no_content("A password reset can no longer revert to the replaced methods");

    /// Sends a password reset link to the account's verified email addresses.
    ///
    /// The response is sent before the username is looked up and is the same for every username.
    POST "/api/v1/account/reset-mail" => reset::ask_reset_mail, Anyone,
        empty(StatusCode::ACCEPTED, "An email is being sent if the account has a verified \
            email address");

    /// Resets a forgotten password and secures the account like `/api/v1/account/secure`.
    ///
    /// It requires and keeps the current 2FA method, unless `reverts_factors` is set.
    /// The link or signed challenge remains valid after `second_factor_required` or a wrong code.
    POST "/api/v1/account/reset" => reset::reset_password, Anyone,
        no_content("The password was reset");

    /// Lists what `/api/v1/account/reset` would change. The link, signature and code remain valid.
    ///
    /// An app's code or a passkey's challenge may expire before the reset, so pass on `receipt`.
    POST "/api/v1/account/reset/preview" => reset::preview_reset, Anyone,
        indexed::<SecuringEffects>();

    /// Returns the work of all of the account's addresses as a time series.
    GET "/api/v1/account/series" => groups::overview::account_series, Account,
        indexed::<GroupSeries>();

    /// Returns the earnings of all of the account's addresses for today and the previous 7 days.
    GET "/api/v1/account/earnings" => groups::overview::account_earnings, Account,
        indexed::<GroupEarnings>();

    /// Lists the 10 most recent payouts to any of the account's addresses.
    GET "/api/v1/account/payouts" => groups::overview::account_payouts, Account,
        indexed::<AccountPayouts>();
}

endpoints! {
    fn groups, state = ApiState, tag = "groups", body_bytes_max = GROUPS_BODY_BYTES_MAX;

    /// Lists the account's groups with their statistics.
    GET "/api/v1/account/groups" => groups::reads::groups, Account, indexed::<Groups>();

    /// Creates a group.
    POST "/api/v1/account/groups" => groups::changes::make_group, Account,
        created::<GroupCreated>("The group was created");

    /// Renames a group or changes its prefixes.
    PATCH "/api/v1/account/groups/{id}" => groups::changes::change_group, Account,
        no_content("Success");

    /// Deletes a group. Its workers keep mining and retain their history and private names.
    DELETE "/api/v1/account/groups/{id}" => groups::changes::delete_group, Account,
        no_content("Success");

    /// Returns a group's work as a time series.
    GET "/api/v1/account/groups/{id}/series" => groups::reads::group_series, Account,
        indexed::<GroupSeries>();

    /// Returns a group's earnings for today and the previous 7 days.
    GET "/api/v1/account/groups/{id}/earnings" => groups::reads::group_earnings, Account,
        indexed::<GroupEarnings>();

    /// Lists the workers of the account's addresses, ordered by address and name.
    ///
    /// A page may be short or empty even when more pages follow.
    GET "/api/v1/account/workers" => groups::reads::account_workers, Account,
        page::<AccountWorker>();

    /// Assigns workers to a group, sets their private names, or hides or unhides them.
    PATCH "/api/v1/account/workers" => groups::changes::change_workers, Account,
        no_content("Success");

    /// Hides all workers that have been offline since a given time. A hidden worker reappears with its
    /// next share.
    PUT "/api/v1/account/workers/cleared" => groups::changes::clear_workers, Account,
        no_content("Success");
}

endpoints! {
    fn notifications, state = ApiState, tag = "notices",
        body_bytes_max = NOTIFICATIONS_BODY_BYTES_MAX;

    /// Lists the account's notification contacts and the channels that the pool offers.
    GET "/api/v1/account/contacts" => notifications::contacts::contacts, Cookie,
        indexed::<Contacts>();

    /// Adds a contact and sends it a verification code.
    ///
    /// The contact receives nothing else until it is verified. Requires a login or step-up within the
    /// last 5 minutes.
    POST "/api/v1/account/contacts" => notifications::contacts::add_contact, Cookie,
        created::<ContactAdded>("Added, awaiting verification");

    /// Enables or disables a verified contact, or mutes notification types for it.
    ///
    /// Disabling a contact requires a login or step-up within the last 5 minutes.
    PATCH "/api/v1/account/contacts/{id}" => notifications::contacts::change_contact, Cookie,
        no_content("Success");

    /// Removes a contact. Requires a login or step-up within the last 5 minutes.
    DELETE "/api/v1/account/contacts/{id}" => notifications::contacts::remove_contact, Cookie,
        no_content("Success");

    /// Sends a new verification code to an unverified contact, invalidating the previous code.
    POST "/api/v1/account/contacts/{id}/code" => notifications::contacts::send_contact_code, Cookie,
        json::<Sending>("The delivery result");

    /// Verifies a contact with the code that was sent to it.
    PUT "/api/v1/account/contacts/{id}/confirmation"
        => notifications::contacts::confirm_contact, Cookie, no_content("Success");

    /// Immediately sends a test notification to an enabled contact.
    POST "/api/v1/account/contacts/{id}/test" => notifications::contacts::test_contact, Cookie,
        json::<Sending>("The delivery result");

    /// Creates a link that adds a Telegram chat as a verified contact.
    ///
    /// The first chat that starts the pool's bot through the link becomes the contact. The link is valid
    /// for one day and replaces the account's previous unused link. Requires a login or step-up within
    /// the last 5 minutes.
    POST "/api/v1/account/telegram-link" => notifications::telegram::create_telegram_link, Cookie,
        created::<TelegramLink>("Added, awaiting the chat");

    /// Lists the account's notifications for all coins from the last 7 days, newest first.
    GET "/api/v1/account/notices" => notifications::history::notices, Account,
        page_back::<Notification>();

    /// Returns the account's notification settings.
    GET "/api/v1/account/notices/settings" => notifications::rules::notice_settings, Account,
        indexed::<NotificationSettings>();

    /// Enables or disables notification types for the account, an address, a group or a worker.
    PATCH "/api/v1/account/notices/rules" => notifications::rules::change_notice_rules, Account,
        no_content("Success");

    /// Sets the time zone and quiet hours for notifications.
    PUT "/api/v1/account/notices/hours" => notifications::hours::set_notice_hours, Account,
        no_content("Success");

    /// Redirects to the unsubscribe confirmation page, without changing anything.
    GET "/api/v1/account/unsubscribe/{token}"
        => notifications::unsubscribe::unsubscribe_page, Anyone,
        empty(StatusCode::SEE_OTHER, "Redirect to the confirmation page in `Location`");

    /// Disables the contact that an unsubscribe link belongs to (RFC 8058).
    ///
    /// No login is required, and the request body is ignored.
    POST "/api/v1/account/unsubscribe/{token}" => notifications::unsubscribe::unsubscribe, Anyone,
        no_content("The contact now receives only security notifications");
}
