import { byCode } from "../translation";

// Logging in, to an account or to the panel.

export const login = {
  name: "Username",
  orMailbox: "You can also use your verified email address.",
  password: "Password",
  showPassword: "Show password",
  submit: "Log in",
  code: "Code",
  codeHint: "Enter the 6-digit code from your authenticator app, or a recovery code.",
  wrongFactor:
    "The code or passkey was not accepted. Each code works once, so wait for the next one from your app.",
  secondFactor: "This account uses two-factor authentication (2FA).",
  passkey: {
    use: "Use a passkey",
    notGiven:
      "No passkey was provided. The request was cancelled or timed out, or this device has no passkey.",
    problems: /* @__PURE__ */ byCode({
      InvalidStateError: "This device already has a passkey for your account.",
      SecurityError: "This pool’s passkeys are registered for a different host name.",
      NotSupportedError: "This device does not support the required passkey type.",
    }),
  },
  stepUp: {
    title: "Confirm your identity",
    text: "Authenticate again to continue. You will not be asked again for five minutes.",
    submit: "Confirm",
    declined: "The action was cancelled because you did not confirm your identity.",
  },
  noAnswer: "The pool is not responding at this address. Try again in a moment.",
} as const;
