import { signing } from "@/lib/messages";
import { CopyLine } from "@/ui/copy";
import { Disclosure } from "@/ui/disclosure";
import { Problem } from "@/ui/form";
import { Step } from "@/ui/step";
import type { SignatureCheck, Signing, SigningProps } from "../types";
import { setup } from "./messages/setup";
import { checkSignature, signCommand } from "./signature";
import { WalletButton } from "./wallet-button";

/** With the wallet on this device, or on the command line. */
function Steps({ text, options, form, wallet }: SigningProps) {
  return (
    <>
      <Step title={signing.sign_step}>
        <div className="flex flex-col gap-2">
          {options}
          <WalletButton text={text} onSigned={wallet.onSigned} />
          <Problem>{wallet.error}</Problem>
        </div>
      </Step>
      <Disclosure title={signing.onCommandLine} className="-mt-3">
        <p className="mb-2 text-sm text-muted">{setup.sign_how}</p>
        <CopyLine text={signCommand(text)} label={signing.copyCommand} wrap />
        <p className="mt-1.5 mb-3 text-sm text-muted">{setup.sign_shell}</p>
        {form}
      </Disclosure>
    </>
  );
}

function explained(typed: string): SignatureCheck {
  const check = checkSignature(typed);
  if (check.ok) return check;
  if (check.problem === "wrong_length")
    return { ok: false, problem: setup.wrongLength(check.digits) };
  return { ok: false, problem: check.problem === "empty" ? signing.noSignature : setup.notHex };
}

export default { Steps, hint: setup.signatureHint, checkSignature: explained } satisfies Signing;
