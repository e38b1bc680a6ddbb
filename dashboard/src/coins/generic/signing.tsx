import { signing } from "@/lib/messages";
import { withoutBlanks } from "@/lib/typed";
import { Step } from "@/ui/step";
import type { Signing, SigningProps } from "../types";
import { setup } from "./messages/setup";

function Steps({ options, form }: SigningProps) {
  return (
    <Step title={signing.sign_step}>
      <div className="flex flex-col gap-3">
        {options}
        <p className="text-sm text-muted">{setup.sign}</p>
        {form}
      </div>
    </Step>
  );
}

export default {
  Steps,
  hint: setup.signatureHint,
  checkSignature: (typed) => ({ ok: true, signature: withoutBlanks(typed) }),
} satisfies Signing;
