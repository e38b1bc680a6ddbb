import { useState } from "react";
import type { AuthApi } from "@/api/auth";
import type { StepUpRequest } from "@/api/private";
import { login as messages } from "@/lib/messages/login";
import { Dialog } from "../dialog";
import { FactorsForm } from "./factors-form";
import { PasswordField } from "./fields";

/** Prompts for step-up authentication while a request waits for it. */
export function StepUpDialog({ door, request }: { door: AuthApi; request: StepUpRequest | null }) {
  return (
    <Dialog
      open={request !== null}
      onClose={() => request?.settle(false)}
      title={messages.stepUp.title}
    >
      <StepUpForm door={door} onDone={() => request?.settle(true)} />
    </Dialog>
  );
}

function StepUpForm({ door, onDone }: { door: AuthApi; onDone: () => void }) {
  const [password, setPassword] = useState("");
  return (
    <FactorsForm
      door={door}
      send={(second) => door.stepUp(second.passkey ? second : { password, ...second })}
      submit={messages.stepUp.submit}
      isPasskeyEnough
      onDone={onDone}
    >
      <p className="text-sm text-muted">{messages.stepUp.text}</p>
      <PasswordField value={password} onChange={setPassword} />
    </FactorsForm>
  );
}
