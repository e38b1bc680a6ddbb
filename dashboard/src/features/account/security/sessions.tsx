import { endOtherSessions, endSession, type Security } from "@/api/account-security";
import { useAction } from "@/api/action";
import { common } from "@/lib/messages";
import { security } from "@/lib/messages/account-security";
import { State, Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { Form } from "@/ui/form";
import { Section } from "@/ui/section";
import { When } from "@/ui/when";
import { Item, Items } from "../lists";

const messages = security.sessions;

export function SessionsSection({ sessions }: { sessions: Security["sessions"] }) {
  const end = useAction((id: string | null) => (id === null ? endOtherSessions() : endSession(id)));
  return (
    <Section title={messages.title} text={messages.text}>
      <Items>
        {sessions.map(({ id, client, is_current, is_panel, created_at_ms, expires_at_ms }) => (
          <Item
            key={id}
            name={client || common.unknown}
            tag={is_panel && <Tag>{messages.panel}</Tag>}
            note={
              <>
                {messages.began} <When at_ms={created_at_ms} />, {messages.ends}{" "}
                <When at_ms={expires_at_ms} />
              </>
            }
          >
            {is_current ? (
              <State tone="good" className="text-sm">
                {messages.current}
              </State>
            ) : (
              <Button aria-label={`${messages.end} ${client}`} onClick={() => end.run(id)}>
                {messages.end}
              </Button>
            )}
          </Item>
        ))}
      </Items>
      {sessions.length > 1 && (
        <Form
          action={end}
          kind="plain"
          submit={messages.endOthers}
          onSubmit={() => end.run(null)}
        />
      )}
    </Section>
  );
}
