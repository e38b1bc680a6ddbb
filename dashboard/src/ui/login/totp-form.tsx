import { useState } from "react";
import type { Action } from "@/api/action";
import { security } from "@/lib/messages/account-security";
import { withoutBlanks } from "@/lib/typed";
import { CopyLine } from "../copy";
import { TextField } from "../field";
import { Form } from "../form";
import QrCode from "../qr";

const messages = security.totp;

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
      submit={messages.submit}
      onSubmit={() => action.run({ secret, code: withoutBlanks(code) })}
    >
      <p className="text-sm text-muted">{messages.scan}</p>
      <div className="mx-auto w-52">
        <QrCode text={uri} label={messages.qr} />
      </div>
      <a href={uri} className="link mx-auto py-1 text-sm">
        {messages.open}
      </a>
      <CopyLine text={secret} label={messages.copy} wrap isKey />
      <TextField
        label={messages.code}
        inputMode="numeric"
        autoComplete="one-time-code"
        required
        value={code}
        onChange={(event) => setCode(event.target.value)}
      />
    </Form>
  );
}
