import { use, useState } from "react";
import { type Security, secureAccount } from "@/api/account-security";
import { useAction } from "@/api/action";
import { entry } from "@/lib/messages/account";
import { security } from "@/lib/messages/account-security";
import { Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { CheckField } from "@/ui/field";
import { Form } from "@/ui/form";
import { NewPasswordField } from "@/ui/login/fields";
import { Section } from "@/ui/section";
import { When } from "@/ui/when";
import { usePasswordHint } from "../fields";
import { LeaveContext } from "../leaving";
import { Item, Items } from "../lists";

export function PendingSection({ pending }: { pending: Security["pending"] }) {
  const words = security.pending;
  if (pending.length === 0) return null;
  return (
    <Section title={words.title} text={words.text}>
      <Items>
        {pending.map(({ kind, about, effective_at_ms }) => (
          <Item
            key={`${kind} ${about}`}
            name={about ?? words.factors}
            tag={<Tag>{words.kinds[kind]}</Tag>}
            note={
              <>
                {words.effective} <When at_ms={effective_at_ms} />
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
  const words = security.secure;
  const leave = use(LeaveContext);
  const [password, setPassword] = useState<string | null>(null);
  const [selected, select] = useState<Record<string, boolean>>({});
  const hint = usePasswordHint();
  const remove = methods.map(({ id }) => id).filter((id) => selected[id]);
  const action = useAction((next: string) => secureAccount(next, remove), {
    onDone: () => leave("secured"),
  });
  return (
    <Section title={words.title} text={words.text}>
      {password === null ? (
        <Button onClick={() => setPassword("")}>{words.begin}</Button>
      ) : (
        <Form
          action={action}
          kind="danger"
          submit={words.submit}
          onSubmit={() => action.run(password)}
          className="max-w-[26rem]"
        >
          <p className="text-sm">{words.reverts}</p>
          {methods.length > 0 && (
            <fieldset className="flex min-w-0 flex-col gap-1 [overflow-wrap:anywhere]">
              <legend className="font-medium">{words.methods}</legend>
              <p className="text-sm text-muted">{words.methodsText}</p>
              {methods.map(({ id, name }) => (
                <CheckField
                  key={id}
                  label={words.remove(name ?? id)}
                  isOn={selected[id] ?? false}
                  onChange={(isOn) => select({ ...selected, [id]: isOn })}
                />
              ))}
            </fieldset>
          )}
          <p className="text-sm text-muted">{words.removed}</p>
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
