import { type FormEvent, type ReactNode, useState } from "react";
import { poolNow } from "@/lib/clock";
import type { Signing } from "@/lib/coin";
import { useCoinPart } from "@/lib/coin-part";
import { signing as messages } from "@/lib/messages";
import { formatMinutes } from "@/lib/time";
import { trimmed } from "@/lib/typed";
import { Button } from "../button";
import { CopyLine } from "../copy";
import { TextField } from "../field";
import { RowsSkeleton } from "../panel";
import { Step } from "../step";
import { useNow } from "../when";

/** The mutation that submits the signature. */
type ProofMutation = {
  run: (signature: string) => void;
  isBusy?: boolean;
  error?: string | undefined;
  reset?: () => void;
};

/** The steps from a message to its signature, for the methods that the coin's wallets support. */
export function SigningSteps({
  challenge,
  action,
  submit,
  children,
}: {
  challenge: { text: string; expires_at_ms: number };
  action: ProofMutation;
  /** The label of the button that submits a pasted signature. */
  submit: string;
  /** Options to choose before signing, with either method. */
  children?: ReactNode;
}) {
  const signing = useCoinPart("signing");
  // A rejection is shown beside the method that produced the signature.
  const [method, setMethod] = useState<"wallet" | "pasted">("pasted");
  const by = (taken: typeof method) => (signature: string) => {
    setMethod(taken);
    action.run(signature);
  };
  const pasted = {
    ...action,
    run: by("pasted"),
    error: method === "pasted" ? action.error : undefined,
  };
  if (!signing) return <RowsSkeleton rows={5} cells={1} />;
  return (
    <div className="flex max-w-[52rem] flex-col gap-6">
      <Step title={messages.text_step}>
        <CopyLine text={challenge.text} label={messages.copyText} wrap />
        <p className="mt-1.5 text-sm text-muted">
          {messages.text_check} <ChallengeExpiry ends_at_ms={challenge.expires_at_ms} />
        </p>
      </Step>
      <signing.Steps
        text={challenge.text}
        options={children}
        form={<SignatureForm signing={signing} action={pasted} submit={submit} />}
        wallet={{ onSigned: by("wallet"), error: method === "wallet" ? action.error : undefined }}
      />
    </div>
  );
}

/** The challenge's remaining validity. */
function ChallengeExpiry({ ends_at_ms }: { ends_at_ms: number }) {
  useNow();
  const left_ms = ends_at_ms - poolNow();
  if (left_ms <= 0) return <span className="text-warn">{messages.overdue}</span>;
  return <>{messages.holds(formatMinutes(left_ms))}</>;
}

function SignatureForm({
  signing,
  action,
  submit,
}: {
  signing: Signing;
  action: ProofMutation;
  submit: string;
}) {
  const [typed, setTyped] = useState("");
  const [isLeft, setLeft] = useState(false);
  const check =
    trimmed(typed) === ""
      ? { ok: false as const, problem: messages.noSignature }
      : signing.checkSignature(typed);
  const send = (event: FormEvent) => {
    event.preventDefault();
    setLeft(true);
    if (check.ok && !action.isBusy) action.run(check.signature);
  };
  return (
    <form onSubmit={send} noValidate className="flex flex-col gap-3">
      <TextField
        label={messages.signature}
        hint={signing.hint}
        error={(isLeft && !check.ok && check.problem) || action.error}
        value={typed}
        onChange={(event) => {
          setTyped(event.target.value);
          setLeft(false);
          action.reset?.();
        }}
        // An empty field is not an error until it is submitted.
        onBlur={() => setLeft(typed !== "")}
        spellCheck={false}
        autoComplete="off"
        autoCapitalize="none"
        className="font-mono text-sm"
      />
      <Button type="submit" className="self-start" aria-busy={action.isBusy}>
        {action.isBusy ? messages.checking : submit}
      </Button>
    </form>
  );
}
