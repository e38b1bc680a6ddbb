import { useQueryClient } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import { handleLogout, type ResetProof, resetPassword } from "@/api/account";
import { authApi } from "@/api/auth";
import { entry as messages } from "@/lib/messages/account";
import { Card } from "@/ui/card";
import { Note } from "@/ui/form";
import { FactorsForm } from "@/ui/login/factors-form";
import { NewPasswordField } from "@/ui/login/fields";
import { usePasswordHint } from "../fields";
import { GatewayWarning } from "../gateway-warning";
import { LoginLink } from "./login";

/** The last step of both reset methods. `again` offers a new proof if this one is rejected. */
export function ResetCard({ proof, again }: { proof: ResetProof; again: ReactNode }) {
  const queryClient = useQueryClient();
  const [password, setPassword] = useState("");
  const [isDone, setDone] = useState(false);
  const hint = usePasswordHint();
  if (isDone) {
    return (
      <Card title={messages.reset}>
        <Note>
          {messages.resetDone} <LoginLink />
        </Note>
      </Card>
    );
  }
  return (
    <Card title={messages.reset} intro={messages.resetEnds} footer={again}>
      <GatewayWarning />
      <FactorsForm
        door={authApi}
        send={(second) => resetPassword({ ...proof, ...second, password })}
        submit={messages.resetSubmit}
        onDone={() => {
          handleLogout(queryClient);
          setDone(true);
        }}
      >
        <NewPasswordField
          label={messages.newPassword}
          hint={hint}
          value={password}
          onChange={setPassword}
        />
      </FactorsForm>
    </Card>
  );
}
