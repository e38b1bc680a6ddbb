// What securing an account, resetting its password or removing a part of it changes.

export const securing = {
  removed: "You lose",
  restored: "Returns from before a recent change",
  kept: "Changed recently, and stays: check that it is yours",
  nothing: "Only the password and the sessions change.",
  proceed: "Continue",
  needs: (methods: string) => `To reset the password, you also need one of these: ${methods}.`,
  needsPrevious: (methods: string) =>
    `You need one of the methods from before the change: ${methods}.`,
  changed: (date: string) => `The account’s 2FA methods were changed on ${date}.`,
  notMine: "I did not set this up",
  notMineHint:
    "Choose this only if someone else made the change. The new methods are removed, and the earlier ones work again, even on a lost phone.",
  setUp: (date: string) => `set up on ${date}`,
  off: {
    secondFactor: "Two-factor authentication (2FA) is off, so the password alone logs in.",
    turnOnSecondFactor: "Turn on 2FA",
    alerts: "Alerts are off, so you are not told when a worker goes offline.",
    turnOnAlerts: "Turn on alerts",
  },
  gatewaysStop: (providers: string) =>
    `${providers} payouts stop until your wallet signs again. A balance that is paid that way now waits 7 days for the signature, and then goes to that wallet; if you have lost it, contact the pool operator first.`,
  gatewaysEnd: (providers: string) =>
    `${providers} payouts end, and the balance is paid to the wallet instead. To get them back, you need a new signature and must wait 48 hours.`,
  commissionsEnd: "Your referral commissions stop until you select a commission address again.",
  parts: {
    minimum_payout: "Minimum payout",
    required_token: "Required mining token, whose workers stop",
    token_requirement: "Rule that workers need a token",
    gateway_payments: "Payments to the destination, until the wallet signs again",
    destination: "Payment destination",
    payee: "Commission address",
    next_payee: "New commission address",
    app: "Authenticator app",
    passkey: "Passkey",
    recovery_codes: "Recovery codes",
    former_factors: "The option to undo the 2FA change in a password reset, for 48 hours after it",
    channel: "Notification channel",
    tracking: "Tracking, groups and alerts",
    ownership: "Proof of ownership",
    scheme: "Reward scheme",
    mining_token: "Mining token",
    api_token: "API token",
    link: "Read-only link",
  },
} as const;
