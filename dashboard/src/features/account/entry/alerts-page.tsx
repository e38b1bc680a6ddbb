import { useQuery, useQueryClient } from "@tanstack/react-query";
import { Navigate } from "@tanstack/react-router";
import { useState } from "react";
import { handleLogin, register } from "@/api/account";
import { useAction } from "@/api/action";
import { addContact, createTelegramLink } from "@/api/notifications";
import { serviceQuery } from "@/api/service";
import { shortAddress } from "@/lib/address";
import { entry } from "@/lib/messages/account";
import { login } from "@/lib/messages/login";
import { notices } from "@/lib/messages/notifications";
import { trimmed } from "@/lib/typed";
import { Card } from "@/ui/card";
import { TextField } from "@/ui/field";
import { Form, Note } from "@/ui/form";
import { NameField, NewPasswordField } from "@/ui/login/fields";
import { Segmented } from "@/ui/segmented";
import { useAlertSearch } from "../alert-address";
import { usePasswordHint } from "../fields";
import { AlertProgress, type PendingChannel } from "./alert-progress";
import { LoginLink } from "./login";

const messages = notices.setup;
const CHANNELS = ["mail", "telegram"] as const;
type Channel = (typeof CHANNELS)[number];

/** "Alert me" without an account: one form creates it, tracks the address and adds a channel. */
export default function AlertsPage() {
  const service = useQuery(serviceQuery).data;
  const search = useAlertSearch();
  // The form itself logs the visitor in, and must stay when it has.
  const [isOffered] = useState(service?.is_registration_open && !service.is_logged_in);
  const channels = CHANNELS.filter((channel) => service?.[`has_${channel}_alerts`]);
  if (!search.track || !isOffered || channels.length === 0) {
    return <Navigate to="/account/notifications" search={search} replace />;
  }
  return <Setup address={search.track} channels={channels} />;
}

function suggestedName(): string {
  const [number = 0] = crypto.getRandomValues(new Uint32Array(1));
  return `miner-${number.toString(36)}`;
}

function Setup({ address, channels }: { address: string; channels: Channel[] }) {
  const queryClient = useQueryClient();
  const [channel, setChannel] = useState(channels[0] ?? "mail");
  const [email, setEmail] = useState("");
  const [name, setName] = useState(suggestedName);
  const [password, setPassword] = useState("");
  const [account, setAccount] = useState<"none" | "unapproved" | "created">("none");
  const [pending, setPending] = useState<PendingChannel>();
  const hint = usePasswordHint();
  const action = useAction(async () => {
    // If only the channel is rejected, the next attempt must not register again.
    if (account === "none") {
      const { expires_at_ms } = await register({ name: trimmed(name), password, address });
      setAccount(expires_at_ms === null ? "unapproved" : "created");
      if (expires_at_ms === null) return;
      await handleLogin(queryClient);
    }
    setPending(
      await (channel === "mail" ? addContact({ way: "mail", to: email }) : createTelegramLink()),
    );
  });
  if (pending) return <AlertProgress address={address} name={trimmed(name)} channel={pending} />;
  if (account === "unapproved") {
    return (
      <Card title={messages.title} footer={<LoginLink />}>
        <Note>{messages.awaitsApproval(trimmed(name))}</Note>
      </Card>
    );
  }
  return (
    <Card
      title={messages.title}
      intro={messages.intro(shortAddress(address))}
      footer={account === "none" && <LoginLink />}
    >
      <Form action={action} submit={messages.submit} onSubmit={() => action.run()}>
        {channels.length > 1 && (
          <Segmented
            label={notices.contacts.way}
            options={channels.map((value) => [value, notices.ways[value].name] as const)}
            value={channel}
            onChange={setChannel}
          />
        )}
        {channel === "mail" && (
          <TextField
            label={notices.ways.mail.field}
            placeholder={notices.ways.mail.example}
            inputMode="email"
            autoComplete="email"
            autoCapitalize="none"
            spellCheck={false}
            required
            value={email}
            onChange={(event) => setEmail(event.target.value)}
          />
        )}
        {account === "none" && (
          <>
            <NameField value={name} onChange={setName} hint={entry.nameHint} />
            <NewPasswordField
              label={login.password}
              hint={hint}
              value={password}
              onChange={setPassword}
            />
          </>
        )}
      </Form>
    </Card>
  );
}
