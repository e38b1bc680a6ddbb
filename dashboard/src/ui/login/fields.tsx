import { useState } from "react";
import { login as messages } from "@/lib/messages/login";
import { CheckField, TextField } from "../field";

type Typed = { value: string; onChange: (value: string) => void; hint?: string | undefined };

export function NameField({ value, onChange, hint }: Typed) {
  return (
    <TextField
      label={messages.name}
      hint={hint}
      name="username"
      autoComplete="username"
      autoCapitalize="none"
      spellCheck={false}
      required
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

export function PasswordField({ value, onChange }: Typed) {
  return (
    <TextField
      label={messages.password}
      type="password"
      name="password"
      autoComplete="current-password"
      required
      value={value}
      onChange={(event) => onChange(event.target.value)}
    />
  );
}

/** The password can be revealed, so it need not be typed twice. */
export function NewPasswordField({ label, value, onChange, hint }: Typed & { label: string }) {
  const [isShown, setShown] = useState(false);
  return (
    <div>
      <TextField
        label={label}
        hint={hint}
        type={isShown ? "text" : "password"}
        name="new-password"
        autoComplete="new-password"
        autoCapitalize="none"
        spellCheck={false}
        required
        value={value}
        onChange={(event) => onChange(event.target.value)}
      />
      <CheckField label={messages.showPassword} isOn={isShown} onChange={setShown} />
    </div>
  );
}
