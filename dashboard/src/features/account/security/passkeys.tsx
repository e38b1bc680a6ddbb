import { useState } from "react";
import { addPasskey, removePasskey, type Security } from "@/api/account-security";
import { useAction } from "@/api/action";
import { security } from "@/lib/messages/account-security";
import { canUsePasskeys } from "@/lib/passkey";
import { textWords } from "@/lib/text-words";
import { trimmed } from "@/lib/typed";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Section } from "@/ui/section";
import { When } from "@/ui/when";
import { ConfirmedButton } from "../confirmed-button";
import { Item, Items } from "../lists";
import type { OnCodes } from "./codes";

const words = security.passkeys;

export function PasskeysSection({
  passkeys,
  onCodes,
}: {
  passkeys: Security["passkeys"];
  onCodes: OnCodes;
}) {
  return (
    <Section title={words.title} text={words.text}>
      <Items>
        {passkeys.map(({ id, label, created_at_ms }) => (
          <Item
            key={id}
            name={label}
            note={
              <>
                {words.added} <When at_ms={created_at_ms} />
              </>
            }
          >
            <ConfirmedButton
              act={words.remove}
              of={label}
              title={words.removeTitle}
              text={words.removeText(label)}
              send={() => removePasskey(id)}
            />
          </Item>
        ))}
      </Items>
      {canUsePasskeys() ? (
        <AddForm onCodes={onCodes} />
      ) : (
        <p className="text-sm text-muted">{words.impossible}</p>
      )}
    </Section>
  );
}

function AddForm({ onCodes }: { onCodes: OnCodes }) {
  const [typed, setTyped] = useState("");
  const action = useAction(addPasskey, {
    onDone: (made) => {
      setTyped("");
      onCodes(made.recovery_codes);
    },
  });
  // Validated here, because the device would keep a passkey that the pool then rejects.
  const label = trimmed(typed) || words.unnamed;
  const problem = textWords(label);
  return (
    <Form
      action={action}
      kind="plain"
      submit={words.add}
      onSubmit={() => !problem && action.run(label)}
      className="max-w-[26rem]"
    >
      <TextField
        label={words.label}
        error={problem}
        autoComplete="off"
        value={typed}
        onChange={(event) => setTyped(event.target.value)}
      />
    </Form>
  );
}
