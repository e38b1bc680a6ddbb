import { Download } from "lucide-react";
import { replaceRecoveryCodes, type Security } from "@/api/account-security";
import { download } from "@/lib/download";
import { security as allWords } from "@/lib/messages/account";
import { State } from "@/ui/badge";
import { Button } from "@/ui/button";
import { CopyButton } from "@/ui/copy";
import { Dialog } from "@/ui/dialog";
import { Section } from "@/ui/section";
import { ConfirmedButton } from "../confirmed-button";

/** Hears of recovery codes that were just made; of none when the old ones stay. */
export type OnCodes = (codes: string[]) => void;

const words = allWords.codes;
const FEW = 3;

export function CodesSection({ security, onCodes }: { security: Security; onCodes: OnCodes }) {
  const left = security.recovery_codes_left;
  return (
    <Section title={words.title} text={words.text}>
      {security.has_totp || security.passkeys.length > 0 ? (
        <div className="flex flex-wrap items-center gap-x-5 gap-y-2">
          <State tone={left > FEW ? "good" : "warn"}>{words.left(left)}</State>
          <ConfirmedButton
            act={words.replace}
            title={words.replaceTitle}
            text={words.replaceText}
            send={async () => onCodes((await replaceRecoveryCodes()).recovery_codes)}
          />
        </div>
      ) : (
        <p className="text-sm text-muted">{words.none}</p>
      )}
    </Section>
  );
}

/** Recovery codes, the one time they are told. */
export function CodesDialog({ codes, onDone }: { codes: string[]; onDone: () => void }) {
  const text = `${codes.join("\n")}\n`;
  return (
    <Dialog open={codes.length > 0} onClose={onDone} title={words.made}>
      <p className="text-sm">{words.once}</p>
      <ul
        translate="no"
        className="my-4 flex flex-wrap justify-evenly gap-x-3 gap-y-1.5 rounded-lg border border-line bg-raised p-3 font-mono text-[0.84rem]"
      >
        {codes.map((code) => (
          <li key={code}>{code}</li>
        ))}
      </ul>
      <div className="flex flex-wrap gap-2">
        <CopyButton text={text} label={words.copy} wordy />
        <Button
          onClick={() => download(`${location.hostname}-recovery-codes.txt`, "text/plain", text)}
        >
          <Download size={15} aria-hidden /> {words.save}
        </Button>
        <Button kind="primary" className="flex-1" onClick={onDone}>
          {words.done}
        </Button>
      </div>
    </Dialog>
  );
}
