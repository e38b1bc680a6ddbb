// What a visitor reads when a request fails. The API's own explanation is in English, and that of
// a server's failure may name internal hosts.

const invalidLink = "This link is invalid. Check it and try again.";
const outdated = "The pool did not understand the request. Reload the page.";
const rateLimited = "Too many requests. Wait a moment and try again.";
const unavailable = "The pool cannot respond right now. Try again in a moment.";

export const errors = {
  /** For a response without a known code, such as a proxy’s. */
  other: unavailable,
  codes: {
    bad_parameter: invalidLink,
    bad_path: invalidLink,
    not_found: "The pool has no record of this.",
    unknown_path: outdated,
    method_not_allowed: outdated,
    body_not_allowed: outdated,
    too_many_requests: rateLimited,
    too_many_streams: rateLimited,
    index_not_reached: unavailable,
    busy: unavailable,
    too_slow: unavailable,
    ledger_unreadable: unavailable,
    bad_body: "A value is invalid. Check the form and try again.",
    challenge_refused: "This message or link is no longer valid. Request a new one.",
    signature_wrong:
      "The signature does not match. Sign the exact message with this address’s wallet.",
    session_required: "Prove that you own this address to continue.",
    refused: "The pool rejected this change. Reload the page and check the current values.",
    not_accepted: "Nothing was loaded or changed, because the pool is busy. Try again in a moment.",
    not_confirmed: unavailable,
    outcome_unknown:
      "The pool did not confirm the request, so the outcome is unknown. Wait a moment and check before trying again.",
    node_stopped: unavailable,
    accounts_off: "This pool does not offer accounts.",
    main_site_required: "Accounts and settings are on the pool’s main site.",
    key_missing: unavailable,
    tls_required:
      "Open this page using https:// to continue. If that does not work, ask the pool operator to enable HTTPS.",
    site_url_required:
      "You cannot sign in with a wallet until the pool operator configures this site’s URL. Contact the operator.",
    cross_site: "Open this page at the pool’s own address to continue.",
    login_required: "Log in to continue.",
    login_wrong:
      "Wrong username, password or code. After many failed attempts, wait before trying again.",
    second_factor_required: "Enter your two-factor code, or use a passkey.",
    step_up_required: "Confirm your identity to continue.",
    forbidden: "You do not have permission to do this.",
    other_account:
      "Nothing was changed, because another account has logged in to this browser. Reload the page.",
    gateway_unavailable: "The payment provider is unavailable. Try again later.",
    onboarding_incomplete: "Complete the payment provider’s form first.",
  },
  /** For the codes that have several causes. */
  reasons: {
    name_taken: "This username is taken. Choose another one.",
    name_invalid:
      "A username has 3 to 32 letters, digits, dots, dashes or underscores, and starts with a letter or digit.",
    registration_closed: "Registration is currently closed.",
    account_pending: "This account is awaiting the pool operator’s approval.",
    account_suspended: "This account is suspended. Contact the pool operator.",
    already_exists: "You have already added this.",
    limit_reached: "You have reached the limit. Remove one, or wait for one to expire.",
    daily_limit_reached: "You have reached today’s limit. Try again after midnight UTC.",
    code_expired: "This code is no longer valid. Request a new one.",
    referral_code_malformed:
      "Enter the 10 letters and digits of a referral code, or paste its link.",
    not_owned: "Prove that you own this address to continue.",
    unknown_miner: "This address has no accepted shares on this pool yet.",
    recovery_too_new: "A new email address or wallet can reset the password only after 48 hours.",
    operator_account: "This is not possible for an operator’s account. Ask an owner of the pool.",
    operator_factor_required:
      "Operators need two-factor authentication. Set it up in your account’s settings on the public site.",
    operator_factor_pending:
      "An operator’s first two-factor method works after 48 hours, or once the role is confirmed on the command line.",
  },
  /** For the invalid fields of a form. */
  fields: {
    password: "Choose another password: a long one that is hard to guess and unlike your username.",
    code: "Wrong code. Enter the current 6-digit code.",
    email: "Enter a valid email address.",
    country: "Enter the two-letter code of a country that the provider can pay.",
    signature: "This is not a complete signature. Copy it from your wallet again.",
    worker: "A worker name has at most 32 letters, digits and - _ . : @",
    prefixes: "A prefix has at most 32 letters, digits and - _ . : @, and a * only at its end.",
    quiet_until: "Quiet hours must start and end at different times.",
  },
  /** For the reasons that come with a limit. */
  limits: {
    limit_reached: (limit: number) =>
      `You have reached the limit of ${limit}. Remove one, or wait for one to expire.`,
    daily_limit_reached: (limit: number) =>
      `You have reached today’s limit of ${limit}. Try again after midnight UTC.`,
    password_too_short: (limit: number) => `A password needs at least ${limit} characters.`,
    password_too_long: (limit: number) => `A password can have at most ${limit} characters.`,
    code_wrong: (limit: number) => `Wrong code. Attempts left: ${limit}.`,
  },
  /** For the fields whose value is in use. */
  taken: {
    name: "You already have a group with this name.",
    prefixes: "Another group already has this prefix.",
  },
  /** For the fields with many causes. The server’s own follows. */
  subjects: {
    referral_code: "This referral code cannot be applied.",
    address: "This address cannot be used here.",
    payee: "This address cannot be used here.",
    to: "This address cannot be used here.",
  },
  rejected: "The pool did not accept this.",
  cause: (cause: string) => `Reason: ${cause}.`,
} as const;
