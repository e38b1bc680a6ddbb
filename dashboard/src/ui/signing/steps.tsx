import { type FormEvent, type ReactNode, useState } from "react";
import { poolNow } from "@/lib/clock";
import { signing as words } from "@/lib/messages";
import { checkSignature, type SignatureCheck, signCommand } from "@/lib/signing";
import { formatMinutes } from "@/lib/time";
import { Button } from "../button";
import { CopyLine } from "../copy";
import { TextField } from "../field";
import { Problem } from "../form";
import { Step } from "../step";
import { useNow } from "../when";
import { WalletButton } from "./wallet-button";

/** What takes the signature to the pool. */
type Proving = {
  run: (signature: string) => void;
  isBusy?: boolean;
  error?: string | undefined;
  reset?: () => void;
};

/** From a text to its signature: by the wallet on this device, or by the command line. */
export function SigningSteps({
  challenge,
  action,
  submit,
  children,
}: {
  challenge: { text: string; expires_at_ms: number };
  action: Proving;
  /** What the button says that sends a pasted signature. */
  submit: string;
  /** What is to be chosen before signing, in either way. */
  children?: ReactNode;
}) {
  // A refusal stands where its signature came from.
  const [way, setWay] = useState<"wallet" | "pasted">("pasted");
  const by = (taken: typeof way) => (signature: string) => {
    setWay(taken);
    action.run(signature);
  };
  const pasted = {
    ...action,
    run: by("pasted"),
    error: way === "pasted" ? action.error : undefined,
  };
  return (
    <div className="flex max-w-[52rem] flex-col gap-6">
      <Step title={words.text_step}>
        <CopyLine text={challenge.text} label={words.copyText} wrap />
        <p className="mt-1.5 text-sm text-muted">
          {words.text_check} <Holds ends_at_ms={challenge.expires_at_ms} />
        </p>
      </Step>
      <Step title={words.sign_step}>
        <div className="flex flex-col gap-2">
          {children}
          <WalletButton text={challenge.text} onSigned={by("wallet")} />
          <Problem>{way === "wallet" && action.error}</Problem>
        </div>
      </Step>
      <Step title={words.command_step}>
        <p className="mb-2 text-sm text-muted">{words.sign_how}</p>
        <CopyLine text={signCommand(challenge.text)} label={words.copyCommand} wrap />
        <p className="mt-1.5 mb-3 text-sm text-muted">{words.sign_shell}</p>
        <SignatureForm action={pasted} submit={submit} />
      </Step>
    </div>
  );
}

/** How long the text is still good for. */
function Holds({ ends_at_ms }: { ends_at_ms: number }) {
  useNow();
  const left_ms = ends_at_ms - poolNow();
  if (left_ms <= 0) return <span className="text-warn">{words.overdue}</span>;
  return <>{words.holds(formatMinutes(left_ms))}</>;
}

function SignatureForm({ action, submit }: { action: Proving; submit: string }) {
  const [typed, setTyped] = useState("");
  const [isLeft, setLeft] = useState(false);
  const check = checkSignature(typed);
  const send = (event: FormEvent) => {
    event.preventDefault();
    setLeft(true);
    if (check.ok && !action.isBusy) action.run(check.signature);
  };
  return (
    <form onSubmit={send} noValidate className="flex flex-col gap-3">
      <TextField
        label={words.signature}
        hint={words.signatureHint}
        error={(isLeft && problemWords(check)) || action.error}
        value={typed}
        onChange={(event) => {
          setTyped(event.target.value);
          setLeft(false);
          action.reset?.();
        }}
        // An empty field is no mistake before somebody wants to send it.
        onBlur={() => setLeft(typed !== "")}
        spellCheck={false}
        autoComplete="off"
        autoCapitalize="none"
        className="font-mono text-sm"
      />
      <Button type="submit" className="self-start" aria-busy={action.isBusy}>
        {action.isBusy ? words.checking : submit}
      </Button>
    </form>
  );
}

function problemWords(check: SignatureCheck): string | undefined {
  if (check.ok) return undefined;
  if (check.problem === "wrong_length") return words.wrongLength(check.digits);
  return check.problem === "empty" ? words.noSignature : words.notHex;
}
