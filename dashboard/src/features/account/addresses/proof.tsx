import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { accountQuery, askText, ownAddress } from "@/api/account";
import { useAction } from "@/api/action";
import { signing } from "@/lib/messages";
import { followed as words } from "@/lib/messages/account";
import { Form } from "@/ui/form";
import { SigningSteps } from "@/ui/signing/steps";

type Challenge = Awaited<ReturnType<typeof askText>>;
type Props = { address: string; onDone: () => void };

/** Proves ownership of a followed address. */
export default function OwnershipProof({ address, onDone }: Props) {
  const name = useQuery(accountQuery).data?.name ?? "";
  const [challenge, setChallenge] = useState<Challenge | null>(null);
  const ask = useAction(() => askText({ purpose: "own", name, address }), { onDone: setChallenge });
  return (
    <div className="flex flex-col gap-5">
      <Form
        action={ask}
        kind={challenge ? "plain" : "primary"}
        submit={challenge ? signing.askAgain : signing.ask}
        onSubmit={ask.run}
      >
        {!challenge && <p className="text-muted">{words.proveText}</p>}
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
  return <SigningSteps challenge={challenge} action={own} submit={words.proveSubmit} />;
}
