import { useMutation } from "@tanstack/react-query";
import { KeyRound } from "lucide-react";
import { type ReactNode, useState } from "react";
import type { AuthApi, AuthResult, SecondFactor } from "@/api/auth";
import { login as messages } from "@/lib/messages/login";
import { canUsePasskeys } from "@/lib/passkey";
import { trimmed } from "@/lib/typed";
import { Button } from "../button";
import { TextField } from "../field";
import { Form } from "../form";

/** The first factor as children, and a second factor once the pool requires one. */
export function FactorsForm({
  door,
  send,
  submit,
  isPasskeyEnough = false,
  asks = "password",
  onDone,
  children,
}: {
  door: AuthApi;
  send: (second: SecondFactor) => Promise<AuthResult>;
  submit: string;
  /** Whether a passkey is offered from the start. */
  isPasskeyEnough?: boolean;
  /** Without a password, only the factor can be wrong. It is asked for later, or at once. */
  asks?: "password" | "factor_later" | "factor";
  onDone: () => unknown;
  children: ReactNode;
}) {
  const [needsSecondFactor, setNeedsSecondFactor] = useState(asks === "factor");
  const [typed, setTyped] = useState("");
  const code = trimmed(typed);
  const { mutate, isPending, error } = useMutation({
    mutationFn: async (by: "fields" | "passkey") =>
      send(by === "passkey" ? { passkey: await door.passkey() } : code ? { code } : {}),
    gcTime: 0,
    onSuccess: (verdict) => (verdict === "proved" ? onDone() : setNeedsSecondFactor(true)),
  });
  const hasPasskeys = (isPasskeyEnough || needsSecondFactor) && canUsePasskeys();
  const isWrong = error !== null && "code" in error && error.code === "login_wrong";
  const isFactorWrong = isWrong && needsSecondFactor && asks !== "password";
  return (
    <Form
      action={{ isBusy: isPending, error: isFactorWrong ? messages.wrongFactor : error?.message }}
      submit={submit}
      onSubmit={() => mutate("fields")}
      beside={
        hasPasskeys && (
          <Button onClick={() => !isPending && mutate("passkey")}>
            <KeyRound size={15} aria-hidden /> {messages.passkey.use}
          </Button>
        )
      }
    >
      {children}
      {needsSecondFactor && (
        <TextField
          label={messages.code}
          hint={asks === "factor" ? undefined : `${messages.secondFactor} ${messages.codeHint}`}
          autoComplete="one-time-code"
          autoCapitalize="none"
          spellCheck={false}
          autoFocus
          value={typed}
          onChange={(event) => setTyped(event.target.value)}
        />
      )}
    </Form>
  );
}
