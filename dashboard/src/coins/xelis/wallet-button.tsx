import { Wallet } from "lucide-react";
import { useEffect, useEffectEvent, useState } from "react";
import { withTimeout } from "@/lib/abort";
import { SPAN } from "@/lib/time";
import { Button } from "@/ui/button";
import { Problem } from "@/ui/form";
import { setup } from "./messages/setup";
import { signInWallet, type WalletStage } from "./xswd";

/** Leaves time to find and unlock the wallet; a challenge is not valid for longer. */
const WAIT_MAX_MS = 10 * SPAN.MINUTE;

/**
 * Connects to the local wallet only on a click, because browsers warn about pages that probe it.
 */
export function WalletButton({
  text,
  onSigned,
}: {
  text: string;
  onSigned: (signature: string) => void;
}) {
  const [stage, setStage] = useState<WalletStage | null>(null);
  const [problem, setProblem] = useState<string | null>(null);
  const isWaiting = stage !== null;
  const notify = useEffectEvent(onSigned);
  useEffect(() => {
    if (!isWaiting) return;
    const left = new AbortController();
    const signal = withTimeout(left.signal, WAIT_MAX_MS);
    setProblem(null);
    signInWallet(text, setStage, signal).then(
      (signature) => {
        setStage(null);
        notify(signature);
      },
      (error: Error) => {
        if (left.signal.aborted) return;
        setStage(null);
        setProblem(error.message);
      },
    );
    return () => left.abort();
  }, [isWaiting, text]);
  const { wallet } = setup;
  return (
    <div className="flex flex-col items-start gap-2">
      <p aria-live="polite" className="text-sm text-muted">
        {stage === null ? wallet.how : wallet.stages[stage]}
      </p>
      <Button
        kind={isWaiting ? "plain" : "primary"}
        onClick={() => setStage(isWaiting ? null : "connecting")}
      >
        <Wallet size={16} aria-hidden /> {isWaiting ? wallet.stop : wallet.sign}
      </Button>
      <Problem>{problem}</Problem>
    </div>
  );
}
