import { useQuery, useQueryClient } from "@tanstack/react-query";
import { type ReactNode, useState } from "react";
import {
  type Effects,
  handleLogout,
  previewReset,
  type ResetProof,
  resetPassword,
} from "@/api/account";
import { type AuthResult, authApi, type SecondFactor } from "@/api/auth";
import { ApiError } from "@/api/client";
import { PRIVATE } from "@/api/privacy";
import { useStore } from "@/api/store";
import { entry as messages } from "@/lib/messages/account";
import { securing } from "@/lib/messages/securing";
import { Card } from "@/ui/card";
import { Note } from "@/ui/form";
import { FactorsForm } from "@/ui/login/factors-form";
import { NewPasswordField } from "@/ui/login/fields";
import { EffectLists } from "../effects";
import { usePasswordHint } from "../fields";
import { securedStore } from "../secured";
import { recordSecuring, Unprotected } from "../unprotected";
import { LoginLink } from "./login";

/** The last step of both reset methods. `again` offers a new proof if this one is rejected. */
export function ResetCard({ proof, again }: { proof: ResetProof; again: ReactNode }) {
  const queryClient = useQueryClient();
  const [password, setPassword] = useState("");
  const [isDone, setDone] = useState(false);
  const gaps = useStore(securedStore);
  const hint = usePasswordHint();
  const { isLoading, effects, isLocked, factors, send } = usePreviewedReset(proof, password);
  if (isLoading) return <span className="skeleton h-64" />;
  if (isDone) {
    return (
      <Card title={messages.reset}>
        <Note>
          {messages.resetDone} <LoginLink />
        </Note>
        <Unprotected gaps={gaps} />
      </Card>
    );
  }
  return (
    <Card title={messages.reset} intro={messages.resetEnds} footer={again}>
      {effects && <EffectLists effects={effects} />}
      {isLocked && factors && <Note>{describeFactors(factors)}</Note>}
      <FactorsForm
        door={authApi}
        send={send}
        submit={isLocked ? securing.proceed : messages.resetSubmit}
        onDone={() => {
          recordSecuring(effects);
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

/** With 2FA, the first submission of a factor shows the effects, and the next resets the password. */
function usePreviewedReset(proof: ResetProof, password: string) {
  const { data, error, isPending } = useQuery({
    queryKey: ["reset", proof],
    meta: PRIVATE,
    queryFn: () => previewReset(proof),
    // Each request counts as a login attempt.
    enabled: (query) => query.state.status === "pending",
    retry: false,
    gcTime: 0,
  });
  const [proved, setProved] = useState<{ effects: Effects; second: SecondFactor }>();
  const isLocked = !proved && error instanceof ApiError && error.code === "second_factor_required";
  const send = async (second: SecondFactor): Promise<AuthResult> => {
    const hasFactor = Boolean(second.code || second.passkey);
    if (!isLocked)
      return resetPassword({ ...proof, ...(hasFactor ? second : proved?.second), password });
    if (hasFactor) setProved({ effects: await previewReset({ ...proof, ...second }), second });
    return "second_factor_required";
  };
  const factors = error instanceof ApiError ? error.factors : undefined;
  return { isLoading: isPending, effects: proved?.effects ?? data, isLocked, factors, send };
}

function describeFactors(factors: NonNullable<ApiError["factors"]>): string {
  const { app, passkey, recovery_codes } = securing.parts;
  const names = [
    factors.has_totp && app,
    factors.has_passkey && passkey,
    factors.has_recovery_code && recovery_codes,
  ];
  const describe = factors.are_previous ? securing.needsPrevious : securing.needs;
  return describe(names.filter(Boolean).join(", "));
}
