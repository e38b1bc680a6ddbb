import { useQuery } from "@tanstack/react-query";
import { Plus } from "lucide-react";
import { useState } from "react";
import { useAction } from "@/api/action";
import {
  addContact,
  type ContactAdded,
  type Contacts,
  contactsQuery,
  type Way,
} from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { SelectField, TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { ContactRow } from "./contact-row";
import { ConnectTelegram } from "./telegram-link";

const messages = notices.contacts;
const KEYBOARDS = {
  mail: "email",
  sms: "tel",
  telegram: "text",
  webhook: "url",
  discord: "url",
  ntfy: "url",
} as const;

/** With `isPrompting`, an account without channels is asked for one at once. */
export function ContactsPanel({ isPrompting }: { isPrompting: boolean }) {
  const query = useQuery(contactsQuery);
  // Null until the visitor opens or closes the dialog.
  const [isAdding, setAdding] = useState<boolean | null>(null);
  const [added, setAdded] = useState<ContactAdded[]>([]);
  const { data } = query;
  // A Telegram link is a channel without a destination until it is used.
  const channels = data?.items.filter(({ to }) => to !== "").length;
  const needsFirst = data !== undefined && channels === 0 && data.ways.length > 0;
  const active = data?.items.filter(({ state }) => state === "on").length;
  const [known, setKnown] = useState(active);
  if (active !== known) {
    setKnown(active);
    // Closes the dialog once a link has connected a chat, or turned one on again.
    if (isAdding && known !== undefined && (active ?? 0) > known) setAdding(false);
  }
  const isFull = data !== undefined && data.items.length >= data.contacts_max;
  const add = data && data.ways.length > 0 && (
    <Button kind="primary" disabled={isFull} onClick={() => setAdding(true)}>
      <Plus size={16} aria-hidden /> {isFull ? messages.full(data.contacts_max) : messages.add}
    </Button>
  );
  const onDone = (contact: ContactAdded) => {
    setAdded([...added, contact]);
    setAdding(false);
  };
  return (
    <Panel title={messages.title} note={messages.note} actions={add} flush>
      <Loaded query={query} skeleton={<RowsSkeleton rows={2} cells={2} />}>
        {({ items, ways }) =>
          items.length === 0 ? (
            <Empty title={messages.none}>
              {ways.length > 0 ? messages.noneText : messages.noWays}
            </Empty>
          ) : (
            <ul className="divide-y divide-line">
              {items.map((contact) => (
                <ContactRow
                  key={contact.id}
                  contact={contact}
                  added={added.find(({ id }) => id === contact.id)}
                />
              ))}
            </ul>
          )
        }
      </Loaded>
      <Dialog
        open={isAdding ?? (isPrompting && needsFirst)}
        onClose={() => setAdding(false)}
        title={messages.add}
      >
        {data && <ContactForm offer={data} onDone={onDone} />}
      </Dialog>
    </Panel>
  );
}

function ContactForm({
  offer,
  onDone,
}: {
  offer: Contacts;
  onDone: (added: ContactAdded) => void;
}) {
  const [way, setWay] = useState<Way>(offer.ways[0] ?? "mail");
  const [to, setTo] = useState("");
  const [token, setToken] = useState("");
  const add = useAction(() => addContact({ way, to, ...(way === "ntfy" && { token }) }), {
    onDone,
  });
  const { field, example, hint } = notices.ways[way];
  return (
    <Form action={add} submit={messages.send} onSubmit={() => add.run()}>
      <SelectField
        label={messages.way}
        value={way}
        onChange={(event) => {
          setWay(event.target.value as Way);
          add.reset();
        }}
      >
        {offer.ways.map((known) => (
          <option key={known} value={known}>
            {notices.ways[known].name}
          </option>
        ))}
      </SelectField>
      {way === "telegram" && offer.telegram_bot && <ConnectTelegram />}
      <TextField
        label={field}
        hint={hint}
        placeholder={example}
        inputMode={KEYBOARDS[way]}
        autoCapitalize="none"
        spellCheck={false}
        required
        value={to}
        onChange={(event) => setTo(event.target.value)}
      />
      {way === "telegram" && offer.telegram_bot && (
        <a
          href={`https://t.me/${encodeURIComponent(offer.telegram_bot)}`}
          target="_blank"
          rel="noreferrer"
          translate="no"
          className="link w-fit"
        >{`@${offer.telegram_bot}`}</a>
      )}
      {way === "ntfy" && (
        <TextField
          label={messages.token}
          autoComplete="off"
          autoCapitalize="none"
          spellCheck={false}
          value={token}
          onChange={(event) => setToken(event.target.value)}
        />
      )}
    </Form>
  );
}
