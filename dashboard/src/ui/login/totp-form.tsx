import { useState } from "react";
import type { Action } from "@/api/action";
import { security } from "@/lib/messages/account-security";
import { withoutBlanks } from "@/lib/typed";
import { CopyLine } from "../copy";
import { TextField } from "../field";
import { Form } from "../form";
import QrCode from "../qr";

const words = security.totp;

/** Shows a new secret for an authenticator app, and takes the code that confirms it. */
export function TotpForm({
  offer: { secret, uri },
  action,
}: {
  offer: { secret: string; uri: string };
  action: Action<{ secret: string; code: string }>;
}) {
  const [code, setCode] = useState("");
  return (
    <Form
      action={action}
      submit={words.submit}
      onSubmit={() => action.run({ secret, code: withoutBlanks(code) })}
    >
      <p className="text-sm text-muted">{words.scan}</p>
      <div className="mx-auto w-52">
        <QrCode text={uri} label={words.qr} />
      </div>
      <a href={uri} className="link mx-auto py-1 text-sm">
        {words.open}
      </a>
      <CopyLine text={secret} label={words.copy} wrap isKey />
      <TextField
        label={words.code}
        inputMode="numeric"
        autoComplete="one-time-code"
        required
        value={code}
        onChange={(event) => setCode(event.target.value)}
      />
    </Form>
  );
}
