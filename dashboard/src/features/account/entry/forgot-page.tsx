import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { requestChallenge, requestResetEmail } from "@/api/account";
import { useAction } from "@/api/action";
import { serviceQuery } from "@/api/service";
import { signing } from "@/lib/messages";
import { entry as messages } from "@/lib/messages/account";
import { login } from "@/lib/messages/login";
import { trimmed } from "@/lib/typed";
import { Card } from "@/ui/card";
import { Form, Note } from "@/ui/form";
import { NameField } from "@/ui/login/fields";
import { Segmented } from "@/ui/segmented";
import { SigningSteps } from "@/ui/signing/steps";
import { useAddressField } from "../fields";
import { LoginLink } from "./login";
import { ResetCard } from "./reset-card";

type Challenge = { name: string; address: string; text: string; expires_at_ms: number };

const METHODS = [
  ["wallet", messages.byWallet],
  ["mail", messages.byMail],
] as const;

export default function ForgotPage() {
  const hasMail = useQuery(serviceQuery).data?.can_reset_by_mail;
  const [method, setMethod] = useState<"wallet" | "mail">("wallet");
  const [typed, setTyped] = useState("");
  const [challenge, setChallenge] = useState<Challenge | null>(null);
  const field = useAddressField(messages.ownedAddress, messages.ownedHint);
  const name = trimmed(typed);
  const mail = useAction(requestResetEmail);
  const wallet = useAction(async (address: string) =>
    setChallenge({
      name,
      address,
      ...(await requestChallenge({ purpose: "reset", name, address })),
    }),
  );
  const requestSignature = () => {
    const address = field.take();
    if (address !== null) wallet.run(address);
  };
  if (challenge) return <ByWallet challenge={challenge} onAgain={() => setChallenge(null)} />;
  return (
    <Card title={messages.forgot} intro={messages.forgotIntro} footer={<LoginLink />}>
      {hasMail && (
        <div className="flex">
          <Segmented label={messages.way} value={method} options={METHODS} onChange={setMethod} />
        </div>
      )}
      {method === "wallet" ? (
        <Form action={wallet} submit={signing.ask} onSubmit={requestSignature}>
          <NameField value={typed} onChange={setTyped} />
          {field.element}
        </Form>
      ) : (
        <Form action={mail} submit={messages.sendMail} onSubmit={() => mail.run(name)}>
          <NameField value={typed} onChange={setTyped} hint={login.orMailbox} />
          <p className="text-sm">{messages.mailDelay}</p>
          {mail.isDone && <Note>{messages.mailSent}</Note>}
        </Form>
      )}
    </Card>
  );
}

function ByWallet({ challenge, onAgain }: { challenge: Challenge; onAgain: () => void }) {
  const [signature, setSignature] = useState<string | null>(null);
  const { name, address, text } = challenge;
  const again = (
    <button type="button" className="link" onClick={onAgain}>
      {messages.beginAgain}
    </button>
  );
  if (signature !== null) {
    return <ResetCard proof={{ wallet: { name, address, text, signature } }} again={again} />;
  }
  return (
    <Card title={messages.forgot} footer={again} wide>
      <h2 className="sr-only">{messages.signing}</h2>
      <SigningSteps challenge={challenge} action={{ run: setSignature }} submit={messages.goOn} />
    </Card>
  );
}
