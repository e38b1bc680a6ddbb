import { useQuery } from "@tanstack/react-query";
import { use, useState } from "react";
import { accountQuery, deleteAccount, exportAccount } from "@/api/account";
import { useAction } from "@/api/action";
import { download } from "@/lib/download";
import { ownData as messages } from "@/lib/messages/account";
import { trimmed } from "@/lib/typed";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { TextField } from "@/ui/field";
import { Form } from "@/ui/form";
import { Section } from "@/ui/section";
import { LeaveContext } from "../logout";
import RemovalPreview from "../removal";

/** Data export and account deletion. */
export function DataSections() {
  const name = useQuery(accountQuery).data?.name ?? "";
  const [isDeleting, setDeleting] = useState(false);
  const save = useAction(exportAccount, {
    onDone: (text) => download(`account-${name}.json`, "application/json", text),
  });
  return (
    <>
      <Section title={messages.exportTitle} text={messages.exportText}>
        <Form action={save} kind="plain" submit={messages.export} onSubmit={save.run} />
      </Section>
      <Section title={messages.deleteTitle} text={messages.deleteText}>
        <Button onClick={() => setDeleting(true)}>{messages.deleteTitle}</Button>
        <Dialog
          open={isDeleting}
          onClose={() => setDeleting(false)}
          title={messages.confirmTitle(name)}
        >
          <DeleteForm name={name} />
        </Dialog>
      </Section>
    </>
  );
}

function DeleteForm({ name }: { name: string }) {
  const leave = use(LeaveContext);
  const [typed, setTyped] = useState("");
  const [isWrong, setWrong] = useState(false);
  const action = useAction(deleteAccount, { onDone: () => leave("deleted") });
  const submit = () => (trimmed(typed).toLowerCase() === name ? action.run() : setWrong(true));
  return (
    <Form action={action} kind="danger" submit={messages.delete} onSubmit={submit}>
      <p className="text-sm">{messages.deleteText}</p>
      <RemovalPreview />
      <TextField
        label={messages.typeName(name)}
        error={isWrong && messages.wrongName}
        autoComplete="off"
        autoCapitalize="none"
        spellCheck={false}
        value={typed}
        onChange={(event) => {
          setTyped(event.target.value);
          setWrong(false);
        }}
      />
    </Form>
  );
}
