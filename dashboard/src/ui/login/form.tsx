import { useState } from "react";
import type { AuthApi } from "@/api/auth";
import { login as messages } from "@/lib/messages/login";
import { trimmed } from "@/lib/typed";
import { FactorsForm } from "./factors-form";
import { NameField, PasswordField } from "./fields";

/** Logs in by name, password and code, or by a passkey alone. */
export function LoginForm({
  door,
  hint,
  onDone,
}: {
  door: AuthApi;
  /** Shown below the username. */
  hint?: string | undefined;
  onDone: () => unknown;
}) {
  const [name, setName] = useState("");
  const [password, setPassword] = useState("");
  return (
    <FactorsForm
      door={door}
      send={(second) =>
        door.logIn(second.passkey ? second : { name: trimmed(name), password, ...second })
      }
      submit={messages.submit}
      isPasskeyEnough
      onDone={onDone}
    >
      <NameField hint={hint} value={name} onChange={setName} />
      <PasswordField value={password} onChange={setPassword} />
    </FactorsForm>
  );
}
