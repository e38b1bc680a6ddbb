import { keepPreviousData, useQuery, useQueryClient } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { use, useState } from "react";
import { accountQuery } from "@/api/account";
import {
  endFormerFactors,
  previewSecuring,
  type Security,
  secureAccount,
} from "@/api/account-security";
import { useAction } from "@/api/action";
import { authApi } from "@/api/auth";
import { PRIVATE } from "@/api/privacy";
import { entry } from "@/lib/messages/account";
import { security } from "@/lib/messages/account-security";
import { Tag } from "@/ui/badge";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { CheckField } from "@/ui/field";
import { Form, Note } from "@/ui/form";
import { FactorsForm } from "@/ui/login/factors-form";
import { NewPasswordField, PasswordField } from "@/ui/login/fields";
import { Section } from "@/ui/section";
import { When } from "@/ui/when";
import { EffectLists } from "../effects";
import { usePasswordHint } from "../fields";
import { Item, Items } from "../lists";
import { LeaveContext } from "../logout";
import { recordSecuring } from "../unprotected";

export function PendingSection({ pending }: { pending: Security["pending"] }) {
  const messages = security.pending;
  if (pending.length === 0) return null;
  return (
    <Section title={messages.title} text={messages.text}>
      <Items>
        {pending.map(({ kind, about, effective_at_ms, can_complete }) => (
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
            {can_complete && <EndFormerFactors />}
          </Item>
        ))}
      </Items>
    </Section>
  );
}

function EndFormerFactors() {
  const messages = security.pending;
  const queryClient = useQueryClient();
  const [isOpen, setOpen] = useState(false);
  return (
    <>
      <Button onClick={() => setOpen(true)}>{messages.end}</Button>
      <Dialog open={isOpen} onClose={() => setOpen(false)} title={messages.end}>
        <FactorsForm
          door={authApi}
          send={endFormerFactors}
          submit={messages.end}
          asks="factor"
          onDone={() => queryClient.invalidateQueries({ queryKey: ["account"] })}
        >
          <p className="text-sm text-muted">{messages.endText}</p>
        </FactorsForm>
      </Dialog>
    </>
  );
}

type Methods = Security["recovery_methods"];

export function SecureSection({ methods }: { methods: Methods }) {
  const messages = security.secure;
  const [step, setStep] = useState<"closed" | "login" | "form">("closed");
  return (
    <Section title={messages.title} text={messages.text}>
      {step === "closed" && <Button onClick={() => setStep("login")}>{messages.begin}</Button>}
      {step === "login" && <FreshLogin onDone={() => setStep("form")} />}
      {step === "form" && <SecureForm methods={methods} />}
    </Section>
  );
}

/**
 * Securing keeps the factors that its own session has added, and a thief may share this session's
 * cookie. A step-up would keep the session, so only a new login tells the two apart.
 */
function FreshLogin({ onDone }: { onDone: () => void }) {
  const messages = security.secure;
  const queryClient = useQueryClient();
  const name = useQuery(accountQuery).data?.name ?? "";
  const [password, setPassword] = useState("");
  return (
    <div className="flex max-w-[26rem] flex-col gap-3.5">
      <FactorsForm
        door={authApi}
        send={(second) => authApi.logIn(second.passkey ? second : { name, password, ...second })}
        submit={messages.logIn}
        isPasskeyEnough
        // A passkey may belong to another account, whose page then replaces this one.
        onDone={() => queryClient.invalidateQueries({ queryKey: ["account"] }).then(onDone)}
      >
        <p className="text-sm text-muted">{messages.logInText}</p>
        <PasswordField value={password} onChange={setPassword} />
      </FactorsForm>
      <Link to="/account/forgot" className="link text-sm">
        {messages.cannotLogIn}
      </Link>
    </div>
  );
}

function SecureForm({ methods }: { methods: Methods }) {
  const messages = security.secure;
  const leave = use(LeaveContext);
  const [password, setPassword] = useState("");
  const [selected, select] = useState<Record<string, boolean>>({});
  const hint = usePasswordHint();
  const remove = methods.map(({ id }) => id).filter((id) => selected[id]);
  const { data: effects, error } = usePreview(remove);
  const action = useAction((next: string) => secureAccount(next, remove), {
    onDone: () => {
      recordSecuring(effects);
      leave("secured");
    },
  });
  return (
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
      {error && <Note>{error.message}</Note>}
      {!error && (effects ? <EffectLists effects={effects} /> : <span className="skeleton h-16" />)}
      <NewPasswordField
        label={entry.newPassword}
        hint={hint}
        value={password}
        onChange={setPassword}
      />
    </Form>
  );
}

/** A failed preview does not block securing, which is urgent. */
function usePreview(remove: string[]) {
  return useQuery({
    queryKey: ["account", "securing", remove],
    changesWith: "nothing",
    meta: PRIVATE,
    queryFn: () => previewSecuring(remove),
    placeholderData: keepPreviousData,
    // A repeated request could ask for the password again.
    staleTime: Infinity,
    retry: false,
    gcTime: 0,
  });
}
