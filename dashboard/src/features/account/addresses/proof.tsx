import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { accountQuery, ownAddress, requestChallenge } from "@/api/account";
import { useAction } from "@/api/action";
import { signing } from "@/lib/messages";
import { followed as messages } from "@/lib/messages/account";
import { Form } from "@/ui/form";
import { SigningSteps } from "@/ui/signing/steps";

type Challenge = Awaited<ReturnType<typeof requestChallenge>>;
type Props = { address: string; onDone: () => void };

/** Proves ownership of a followed address. */
export default function OwnershipProof({ address, onDone }: Props) {
  const name = useQuery(accountQuery).data?.name ?? "";
  const [challenge, setChallenge] = useState<Challenge | null>(null);
  const challengeRequest = useAction(() => requestChallenge({ purpose: "own", name, address }), {
    onDone: setChallenge,
  });
  return (
    <div className="flex flex-col gap-5">
      <Form
        action={challengeRequest}
        kind={challenge ? "plain" : "primary"}
        submit={challenge ? signing.askAgain : signing.ask}
        onSubmit={challengeRequest.run}
      >
        {!challenge && <p className="text-muted">{messages.proveText}</p>}
      </Form>
      {challenge && (
        <Steps key={challenge.text} address={address} challenge={challenge} onDone={onDone} />
      )}
    </div>
  );
}

function Steps({ address, challenge, onDone }: Props & { challenge: Challenge }) {
  const { text } = challenge;
  const own = useAction((signature: string) => ownAddress(address, { text, signature }), {
    onDone,
  });
  return <SigningSteps challenge={challenge} action={own} submit={messages.proveSubmit} />;
}
