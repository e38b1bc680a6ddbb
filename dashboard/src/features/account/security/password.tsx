import { useQuery } from "@tanstack/react-query";
import { useState } from "react";
import { accountQuery } from "@/api/account";
import { changePassword } from "@/api/account-security";
import { useAction } from "@/api/action";
import { entry } from "@/lib/messages/account";
import { security } from "@/lib/messages/account-security";
import { State } from "@/ui/badge";
import { Form } from "@/ui/form";
import { NewPasswordField } from "@/ui/login/fields";
import { Section } from "@/ui/section";
import { usePasswordHint } from "../fields";

const messages = security.password;

export function PasswordSection() {
  const name = useQuery(accountQuery).data?.name ?? "";
  const [password, setPassword] = useState("");
  const hint = usePasswordHint();
  const action = useAction(changePassword, { onDone: () => setPassword("") });
  const isChanged = action.isDone && password === "";
  return (
    <Section title={messages.title} text={messages.text}>
      <Form
        action={action}
        kind="plain"
        submit={messages.submit}
        onSubmit={() => action.run(password)}
        beside={
          <span role="status">{isChanged && <State tone="good">{messages.done}</State>}</span>
        }
        className="max-w-[26rem]"
      >
        {/* Lets a password manager identify the entry to update. */}
        <input hidden readOnly autoComplete="username" value={name} />
        <NewPasswordField
          label={entry.newPassword}
          hint={hint}
          value={password}
          onChange={setPassword}
        />
      </Form>
    </Section>
  );
}
