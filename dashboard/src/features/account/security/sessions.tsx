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

const words = security.sessions;

export function SessionsSection({ sessions }: { sessions: Security["sessions"] }) {
  const end = useAction((id: string | null) => (id === null ? endOtherSessions() : endSession(id)));
  return (
    <Section title={words.title} text={words.text}>
      <Items>
        {sessions.map(({ id, client, is_current, is_panel, created_at_ms, expires_at_ms }) => (
          <Item
            key={id}
            name={client || common.unknown}
            tag={is_panel && <Tag>{words.panel}</Tag>}
            note={
              <>
                {words.began} <When at_ms={created_at_ms} />, {words.ends}{" "}
                <When at_ms={expires_at_ms} />
              </>
            }
          >
            {is_current ? (
              <State tone="good" className="text-sm">
                {words.current}
              </State>
            ) : (
              <Button aria-label={`${words.end} ${client}`} onClick={() => end.run(id)}>
                {words.end}
              </Button>
            )}
          </Item>
        ))}
      </Items>
      {sessions.length > 1 && (
        <Form action={end} kind="plain" submit={words.endOthers} onSubmit={() => end.run(null)} />
      )}
    </Section>
  );
}
