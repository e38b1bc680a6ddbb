import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { use, useState } from "react";
import { previewSecuring, type Security, secureAccount } from "@/api/account-security";
import { useAction } from "@/api/action";
import { PRIVATE } from "@/api/privacy";
import { entry } from "@/lib/messages/account";
import { security } from "@/lib/messages/account-security";
import { Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { CheckField } from "@/ui/field";
import { Form, Note } from "@/ui/form";
import { NewPasswordField } from "@/ui/login/fields";
import { Section } from "@/ui/section";
import { When } from "@/ui/when";
import { EffectLists } from "../effects";
import { usePasswordHint } from "../fields";
import { Item, Items } from "../lists";
import { LeaveContext } from "../logout";

export function PendingSection({ pending }: { pending: Security["pending"] }) {
  const messages = security.pending;
  if (pending.length === 0) return null;
  return (
    <Section title={messages.title} text={messages.text}>
      <Items>
        {pending.map(({ kind, about, effective_at_ms }) => (
          <Item
            key={`${kind} ${about}`}
            name={about ?? messages.factors}
            tag={<Tag>{messages.kinds[kind]}</Tag>}
            note={
              <>
                {messages.effective} <When at_ms={effective_at_ms} />
              </>
            }
          >
            {null}
          </Item>
        ))}
      </Items>
    </Section>
  );
}

export function SecureSection({ methods }: { methods: Security["recovery_methods"] }) {
  const messages = security.secure;
  const leave = use(LeaveContext);
  const [password, setPassword] = useState<string | null>(null);
  const [selected, select] = useState<Record<string, boolean>>({});
  const hint = usePasswordHint();
  const remove = methods.map(({ id }) => id).filter((id) => selected[id]);
  const action = useAction((next: string) => secureAccount(next, remove), {
    onDone: () => leave("secured"),
  });
  return (
    <Section title={messages.title} text={messages.text}>
      {password === null ? (
        <Button onClick={() => setPassword("")}>{messages.begin}</Button>
      ) : (
        <Form
          action={action}
          kind="danger"
          submit={messages.submit}
          onSubmit={() => action.run(password)}
          className="max-w-[26rem]"
        >
          {methods.length > 0 && (
            <fieldset className="flex min-w-0 flex-col gap-1 [overflow-wrap:anywhere]">
              <legend className="font-medium">{messages.methods}</legend>
              <p className="text-sm text-muted">{messages.methodsText}</p>
              {methods.map(({ id, name }) => (
                <CheckField
                  key={id}
                  label={messages.remove(name ?? id)}
                  isOn={selected[id] ?? false}
                  onChange={(isOn) => select({ ...selected, [id]: isOn })}
                />
              ))}
            </fieldset>
          )}
          <p className="text-sm text-muted">{messages.removed}</p>
          <Preview remove={remove} />
          <NewPasswordField
            label={entry.newPassword}
            hint={hint}
            value={password}
            onChange={setPassword}
          />
        </Form>
      )}
    </Section>
  );
}

/** A failed preview does not block securing, which is urgent. */
function Preview({ remove }: { remove: string[] }) {
  const { data, error } = useQuery({
    queryKey: ["account", "securing", remove],
    meta: PRIVATE,
    queryFn: () => previewSecuring(remove),
    placeholderData: keepPreviousData,
    // A repeated request could ask for the password again.
    staleTime: Infinity,
    refetchInterval: false,
    retry: false,
    gcTime: 0,
  });
  if (error) return <Note>{error.message}</Note>;
  return data ? <EffectLists effects={data} /> : <span className="skeleton h-16" />;
}
