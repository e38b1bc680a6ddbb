import { useQuery, useQueryClient } from "@tanstack/react-query";
import { useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { accountQuery, handleLogin, register } from "@/api/account";
import { useAction } from "@/api/action";
import { serviceQuery } from "@/api/service";
import { followed, entry as messages } from "@/lib/messages/account";
import { login } from "@/lib/messages/login";
import { trimmed } from "@/lib/typed";
import { Card } from "@/ui/card";
import { Form, Note } from "@/ui/form";
import { NameField, NewPasswordField } from "@/ui/login/fields";
import { useAlertSearch, useDestination } from "../alert-address";
import { useAddressField, usePasswordHint } from "../fields";
import { LoginLink } from "./login";
import { TermsLink } from "./terms-link";

export default function RegisterPage() {
  const isOpen = useQuery(serviceQuery).data?.is_registration_open;
  return (
    <Card
      title={messages.register}
      intro={isOpen ? messages.registerIntro : messages.registerClosed}
      footer={<LoginLink />}
    >
      {isOpen && <RegisterForm />}
    </Card>
  );
}

function RegisterForm() {
  const queryClient = useQueryClient();
  const navigate = useNavigate();
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  const [isWaiting, setWaiting] = useState(false);
  const hasMail = useQuery(serviceQuery).data?.can_reset_by_mail;
  const hint = usePasswordHint();
  const field = useAddressField(messages.firstAddress, followed.addHint, useAlertSearch().track);
  const destination = useDestination();
  const action = useAction(async (body: Parameters<typeof register>[0]) => {
    const { expires_at_ms } = await register(body);
    if (expires_at_ms === null) return setWaiting(true);
    await handleLogin(queryClient);
    const track = body.address;
    const account = track ? await queryClient.fetchQuery(accountQuery).catch(() => null) : null;
    // That page explains why an address without shares is not tracked, and offers to try again.
    await (track && account?.addresses.length === 0
      ? navigate({ to: "/account/notifications", search: { track }, replace: true })
      : navigate({ ...destination, replace: true }));
  });
  const submit = () => {
    const address = field.isEmpty ? undefined : field.take();
    if (address !== null)
      action.run({ name: trimmed(name), password, ...(address && { address }) });
  };
  if (isWaiting) return <Note>{messages.awaitsApproval}</Note>;
  return (
    <Form action={action} submit={messages.create} onSubmit={submit}>
      <NameField value={name} onChange={setName} hint={messages.nameHint} />
      <NewPasswordField
        label={login.password}
        hint={hint}
        value={password}
        onChange={setPassword}
      />
      {field.element}
      <p className="text-sm">
        {hasMail ? messages.keepPassword : messages.keepPasswordWithoutMail}
      </p>
      <TermsLink />
    </Form>
  );
}
