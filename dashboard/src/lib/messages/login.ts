// Logging in, to an account or to the panel.

export const login = {
  name: "Account name",
  password: "Password",
  showPassword: "Show what I type",
  submit: "Log in",
  code: "Code",
  codeHint: "The six digits of your authenticator app, or one of your recovery codes.",
  secondFactor: "This account has a second factor.",
  passkey: {
    use: "Use a passkey",
    notGiven:
      "The browser gave no passkey: it was cancelled, took too long, or there is none here.",
    problems: {
      InvalidStateError: "This device has a passkey for your account already.",
      SecurityError: "Passkeys of this pool belong to another host name than this page’s.",
      NotSupportedError: "This device cannot make the kind of passkey that the pool needs.",
    } as Record<string, string>,
  },
  stepUp: {
    title: "Confirm that it is you",
    text: "This needs a fresh proof, which then holds for five minutes.",
    submit: "Confirm",
    declined: "Nothing was done, because you did not confirm that it is you.",
  },
  noAnswer: "The pool does not answer at this address. Try again in a moment.",
  outcomeUnknown:
    "No clear answer came, so nobody can say whether this was done. Look again in a moment before you repeat it.",
} as const;
