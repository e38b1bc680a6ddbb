import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { useAction } from "@/api/action";
import {
  type Contact,
  type ContactAdded,
  changeContact,
  notificationSettingsQuery,
  removeContact,
  type Sending,
  sendCode,
  sendTest,
} from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { State, Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { CopyLine } from "@/ui/copy";
import { Dialog } from "@/ui/dialog";
import { Form, Problem } from "@/ui/form";
import { Switch } from "@/ui/switch";
import { CodeForm } from "./code-form";
import { kindName } from "./kinds";
import { ConnectTelegram } from "./telegram-link";

const messages = notices.contacts;
const STATES = { unconfirmed: "warn", on: "good", off: "off", bounced: "bad" } as const;
const RESULTS = { sent: "good", failed: "bad", unknown: "busy" } as const;

/** One contact. `added` is the node's response if it was added on this page. */
export function ContactRow({
  contact,
  added,
}: {
  contact: Contact;
  added: ContactAdded | undefined;
}) {
  const { id, state, muted_kinds } = contact;
  const isNew = state === "unconfirmed";
  const awaitsChat = contact.to === "";
  const [latest, setLatest] = useState<Sending | null>();
  const send = useAction(
    () => {
      setLatest(null);
      return isNew ? sendCode(id) : sendTest(id);
    },
    { onDone: setLatest },
  );
  const turn = useAction(() => changeContact(id, { is_on: state !== "on" }), {
    onDone: () => setLatest(null),
  });
  return (
    <li className="px-5 py-3.5 max-sm:px-4">
      <div className="flex flex-wrap items-center justify-between gap-x-4 gap-y-2">
        <p className="flex min-w-0 flex-wrap items-center gap-x-3 gap-y-1">
          <Tag>{notices.ways[contact.way].name}</Tag>
          <span translate="no" className="font-semibold [overflow-wrap:anywhere]">
            {contact.to ?? messages.sealed}
          </span>
          <State tone={STATES[state]} className="text-sm">
            {messages.states[state]}
          </State>
        </p>
        <div className="flex flex-wrap gap-2">
          {((isNew && !awaitsChat) || state === "on") && (
            <Button aria-busy={send.isBusy} onClick={() => send.run()}>
              {isNew ? messages.again : messages.test}
            </Button>
          )}
          {!isNew && (
            <Button aria-busy={turn.isBusy} onClick={() => turn.run()}>
              {state === "on" ? messages.turnOff : messages.turnOn}
            </Button>
          )}
          <MoreChanges contact={contact} />
        </div>
      </div>
      {muted_kinds.length > 0 && (
        <p className="mt-2 text-sm text-muted">
          {messages.without(muted_kinds.map(kindName).join(", "))}
        </p>
      )}
      <Outcome sending={latest === undefined ? added?.sending : latest} />
      <Problem>{send.error ?? turn.error}</Problem>
      {added?.secret && (
        <div className="mt-3 max-w-xl">
          <p className="mb-1 text-sm">{messages.secret}</p>
          <CopyLine text={added.secret} label={messages.copySecret} wrap />
        </div>
      )}
      {awaitsChat && (
        <div className="mt-3">
          <ConnectTelegram />
        </div>
      )}
      {isNew && !awaitsChat && <CodeForm id={id} onDone={() => setLatest(null)} />}
    </li>
  );
}

/** The delivery result of a code or a test message, with the server's own text. */
function Outcome({ sending }: { sending: Sending | null | undefined }) {
  return (
    <div role="status" className="text-sm not-empty:mt-2">
      {sending && <State tone={RESULTS[sending.result]}>{messages.results[sending.result]}</State>}
      {sending?.words && (
        <samp translate="no" className="block font-mono text-[0.84rem] [overflow-wrap:anywhere]">
          {sending.words}
        </samp>
      )}
    </div>
  );
}

function MoreChanges({ contact }: { contact: Contact }) {
  const [open, setOpen] = useState<"kinds" | "remove" | null>(null);
  const close = () => setOpen(null);
  const remove = useAction(removeContact, { onDone: close });
  return (
    <>
      {contact.state === "on" && (
        <Button onClick={() => setOpen("kinds")}>{messages.choose}</Button>
      )}
      <Button kind="quiet" onClick={() => setOpen("remove")}>
        {messages.remove}
      </Button>
      <Dialog open={open === "kinds"} onClose={close} title={messages.choose}>
        <KindsForm contact={contact} onDone={close} />
      </Dialog>
      <Dialog open={open === "remove"} onClose={close} title={messages.removeTitle}>
        <Form
          action={remove}
          kind="danger"
          submit={messages.remove}
          onSubmit={() => remove.run(contact.id)}
        >
          <p>{messages.removeText}</p>
        </Form>
      </Dialog>
    </>
  );
}

function KindsForm({ contact, onDone }: { contact: Contact; onDone: () => void }) {
  const kinds = useQuery(notificationSettingsQuery).data?.kinds ?? [];
  const [muted, setMuted] = useState(contact.muted_kinds);
  const save = useAction(() => changeContact(contact.id, { muted_kinds: muted }), { onDone });
  return (
    <Form action={save} submit={notices.save} onSubmit={() => save.run()}>
      <p className="text-sm text-muted">{messages.chooseText}</p>
      {kinds.map(({ kind, is_mandatory }) => (
        <Switch
          key={kind}
          label={kindName(kind)}
          hint={is_mandatory && muted.includes(kind) && notices.switches.mandatory}
          isOn={!muted.includes(kind)}
          isBusy={false}
          onChange={(isOn) =>
            setMuted(isOn ? muted.filter((other) => other !== kind) : [...muted, kind])
          }
        />
      ))}
    </Form>
  );
}
