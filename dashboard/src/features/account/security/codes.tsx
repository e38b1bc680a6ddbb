import { replaceRecoveryCodes, type Security } from "@/api/account-security";
import { security as allWords } from "@/lib/messages/account-security";
import { State } from "@/ui/badge";
import { Section } from "@/ui/section";
import { ConfirmedButton } from "../confirmed-button";

/** Receives newly created recovery codes; empty if the old ones are kept. */
export type OnCodes = (codes: string[]) => void;

const messages = allWords.codes;
const FEW = 3;

export function CodesSection({ security, onCodes }: { security: Security; onCodes: OnCodes }) {
  const left = security.recovery_codes_left;
  return (
    <Section title={messages.title} text={messages.text}>
      {security.has_totp || security.passkeys.length > 0 ? (
        <div className="flex flex-wrap items-center gap-x-5 gap-y-2">
          <State tone={left > FEW ? "good" : "warn"}>{messages.left(left)}</State>
          <ConfirmedButton
            act={messages.replace}
            title={messages.replaceTitle}
            text={messages.replaceText}
            send={async () => onCodes((await replaceRecoveryCodes()).recovery_codes)}
          />
        </div>
      ) : (
        <p className="text-sm text-muted">{messages.none}</p>
      )}
    </Section>
  );
}
