import { useState } from "react";
import { useAction } from "@/api/action";
import { confirmContact } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/form";

const messages = notices.contacts;

/** Verifies the channel `id` with the code that was sent to it. */
export function CodeForm({ id, onDone }: { id: number; onDone?: () => void }) {
  const [code, setCode] = useState("");
  const confirm = useAction(() => confirmContact(id, code), { onDone: () => onDone?.() });
  return (
    <Form
      action={confirm}
      submit={messages.confirm}
      className="mt-3 max-w-xs"
      onSubmit={() => confirm.run()}
    >
      <TextField
        label={messages.code}
        inputMode="numeric"
        autoComplete="one-time-code"
        required
        value={code}
        onChange={(event) => setCode(event.target.value)}
      />
    </Form>
  );
}
