// The wallet's signature for a payment destination. The dialog shows the destination only in the
// message that is signed, because the page's copy may be out of date.

import { useMutation } from "@tanstack/react-query";
import { useState } from "react";
import type { Challenge } from "@/api/ownership";
import { signing } from "@/lib/messages";
import { destination } from "@/lib/messages/destination";
import { formatMoment } from "@/lib/time";
import { Button } from "../button";
import { Dialog } from "../dialog";
import { Form, Warning } from "../form";
import { SigningSteps } from "./steps";

type Props = {
  request: () => Promise<Challenge>;
  sign: (signed: { text: string; signature: string }) => Promise<unknown>;
  /** Reloads the destination that the page shows. */
  reload: () => Promise<unknown>;
  /** The time until which the balance waits for the signature, if it does. */
  waitsUntil_ms?: number | null | undefined;
  /** The text for another kind of destination, such as a commission address. */
  words?: Record<
    "unsigned" | "unsignedText" | "review" | "signTitle" | "signText" | "submit",
    string
  >;
};

export function UnsignedDestination(props: Props) {
  const { words = destination, waitsUntil_ms } = props;
  const [isOpen, setOpen] = useState(false);
  const close = () => setOpen(false);
  return (
    <div className="flex flex-col gap-3">
      <Warning>
        <b className="block font-semibold">{words.unsigned}</b>
        {waitsUntil_ms ? destination.waitingText(formatMoment(waitsUntil_ms)) : words.unsignedText}
      </Warning>
      <Button kind="primary" className="self-start" onClick={() => setOpen(true)}>
        {words.review}
      </Button>
      <Dialog open={isOpen} onClose={close} title={words.signTitle} wide>
        <Signature {...props} onDone={close} />
      </Dialog>
    </div>
  );
}

function Signature(props: Props & { onDone: () => void }) {
  const { request, sign, reload, onDone, words = destination } = props;
  const signature = useMutation({
    mutationFn: sign,
    onSuccess: onDone,
    // Also after an error: the signature may have been recorded although the response was lost.
    onSettled: reload,
  });
  const challenge = useMutation({
    mutationFn: request,
    onSuccess: () => {
      signature.reset();
      void reload();
    },
  });
  const { data } = challenge;
  return (
    <div className="flex flex-col gap-5">
      <Form
        action={{ isBusy: challenge.isPending, error: challenge.error?.message }}
        kind={data ? "plain" : "primary"}
        submit={data ? signing.askAgain : signing.ask}
        onSubmit={() => challenge.mutate()}
      >
        <Warning>{words.signText}</Warning>
      </Form>
      {data && (
        <SigningSteps
          key={data.text}
          challenge={data}
          action={{
            run: (value) => signature.mutate({ text: data.text, signature: value }),
            isBusy: signature.isPending,
            error: signature.error?.message,
            reset: signature.reset,
          }}
          submit={words.submit}
        />
      )}
    </div>
  );
}
