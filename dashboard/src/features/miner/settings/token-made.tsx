import type { MadeToken } from "@/api/ownership";
import { useCoinPart } from "@/lib/coin-part";
import { settings as words } from "@/lib/messages";
import { Button } from "@/ui/button";
import { CopyLine } from "@/ui/copy";
import { Dialog } from "@/ui/dialog";
import { Step } from "@/ui/step";

/** A newly created token, which is shown only once. */
export function TokenMade({
  made,
  onDone,
}: {
  made: (MadeToken & { worker: string | null }) | null;
  onDone: () => void;
}) {
  const asWorker = useCoinPart("miners")?.tokenAsWorker;
  return (
    <Dialog open={made !== null} onClose={onDone} title={words.made.title}>
      {made && (
        <div className="flex flex-col gap-4">
          <p>{words.made.once}</p>
          <Step title={words.made.password}>
            <CopyLine text={made.token} label={words.made.copyPassword} wrap />
            <p className="mt-1 text-sm text-muted">{words.made.passwordHint}</p>
          </Step>
          {asWorker && (
            <Step title={asWorker.title}>
              <CopyLine
                text={asWorker.name(made.worker, made.token)}
                label={asWorker.copyLabel}
                wrap
              />
            </Step>
          )}
          <Button kind="primary" className="self-end" onClick={onDone}>
            {words.made.done}
          </Button>
        </div>
      )}
    </Dialog>
  );
}
