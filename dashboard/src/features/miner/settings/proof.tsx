import { useMutation } from "@tanstack/react-query";
import { ShieldCheck } from "lucide-react";
import { useState } from "react";
import { isOutcomeUnknown } from "@/api/client";
import { useLinks } from "@/api/links";
import { type Challenge, proveAddress, requestChallenge } from "@/api/ownership";
import type { EndReason } from "@/api/session";
import { settings as messages, signing } from "@/lib/messages";
import { Button } from "@/ui/button";
import { CheckField } from "@/ui/field";
import { SigningSteps } from "@/ui/signing/steps";

/** The ownership proof of an address. */
export function Proof({ address, ending }: { address: string; ending: EndReason | null }) {
  const challenge = useMutation({ mutationFn: () => requestChallenge(address) });
  const { proof } = messages;
  const { contact } = useLinks();
  return (
    <div className="px-5 py-6 max-sm:px-4">
      {ending && (
        <p role="status" className="mb-4 max-w-prose rounded-lg border border-line bg-raised p-3">
          {messages.endings[ending]}
        </p>
      )}
      <h2 className="flex items-center gap-2 text-[1.05rem] font-semibold">
        <ShieldCheck size={19} aria-hidden className="text-accent" /> {proof.title}
      </h2>
      {!challenge.data && <p className="mt-1 max-w-prose">{proof.text}</p>}
      <p className="mt-1 max-w-prose text-muted">
        {proof.safe} {proof.lasts}
      </p>
      <Button
        kind={challenge.data ? "plain" : "primary"}
        className="mt-4"
        aria-busy={challenge.isPending}
        onClick={() => !challenge.isPending && challenge.mutate()}
      >
        {challenge.isPending ? proof.asking : challenge.data ? signing.askAgain : signing.ask}
      </Button>
      {challenge.error && (
        <p role="alert" className="mt-2 max-w-prose text-sm text-bad">
          {challenge.error.message}
        </p>
      )}
      {challenge.data && (
        <Steps key={challenge.data.text} address={address} challenge={challenge.data} />
      )}
      {!challenge.data && (
        <div className="mt-6 max-w-prose border-t border-line pt-4">
          <h3 className="font-medium">{proof.cannotSign}</h3>
          <p className="mt-1 text-muted">{proof.cannotSignText}</p>
          {contact && (
            <a href={contact} rel="noreferrer" className="link mt-2 inline-block">
              {proof.contact}
            </a>
          )}
        </div>
      )}
    </div>
  );
}

function Steps({ address, challenge }: { address: string; challenge: Challenge }) {
  const [isAlone, setAlone] = useState(false);
  const { text } = challenge;
  const { mutate, isPending, error, reset } = useMutation({
    mutationFn: (signature: string) =>
      proveAddress(address, { text, signature, end_others: isAlone }),
  });
  const { proof } = messages;
  const problem = error && isOutcomeUnknown(error) ? proof.lost : error?.message;
  return (
    <div className="mt-6">
      <SigningSteps
        challenge={challenge}
        action={{ run: mutate, isBusy: isPending, error: problem, reset }}
        submit={proof.open}
      >
        <CheckField label={proof.endOthers} isOn={isAlone} onChange={setAlone} />
      </SigningSteps>
    </div>
  );
}
