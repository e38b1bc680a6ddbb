import { signing } from "@/lib/messages";
import { quoted } from "@/lib/shell";
import { withoutBlanks } from "@/lib/typed";
import { CopyLine } from "@/ui/copy";
import { Disclosure } from "@/ui/disclosure";
import { Step } from "@/ui/step";
import type { SignatureCheck, Signing, SigningProps } from "../types";
import { setup } from "./messages/setup";

const FILE = "message.txt";
/** Alone, in quotes, or in the response of the wallet's RPC server. Old wallets create SigV1. */
const SIGNATURE = /SigV[12][1-9A-HJ-NP-Za-km-z]{88}(?!\w)/;

function Steps({ text, options, form }: SigningProps) {
  return (
    <Step title={signing.sign_step}>
      <div className="flex flex-col gap-3">
        {options}
        <p className="text-sm text-muted">{setup.gui}</p>
        <p className="text-sm text-muted">{setup.hardware}</p>
        <Disclosure title={signing.onCommandLine}>
          <div className="flex flex-col gap-3">
            <p className="text-sm text-muted">{setup.file}</p>
            <CopyLine
              text={`printf %s ${quoted(text)} > ${FILE}`}
              label={signing.copyCommand}
              wrap
            />
            <p className="text-sm text-muted">{setup.cli}</p>
            <CopyLine text={`sign ${FILE}`} label={signing.copyCommand} />
          </div>
        </Disclosure>
        {form}
      </div>
    </Step>
  );
}

function checkSignature(typed: string): SignatureCheck {
  const signature = SIGNATURE.exec(withoutBlanks(typed))?.[0];
  return signature ? { ok: true, signature } : { ok: false, problem: setup.badSignature };
}

export default { Steps, hint: setup.signatureHint, checkSignature } satisfies Signing;
