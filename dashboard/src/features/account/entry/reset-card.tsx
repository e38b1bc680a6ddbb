import { queryOptions, useQuery, useQueryClient } from "@tanstack/react-query";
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
import { formatAbsolute } from "@/lib/time";
import { Card } from "@/ui/card";
import { CheckField } from "@/ui/field";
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
  const [reverts, setReverts] = useState(false);
  const { isLoading, effects, isLocked, factors, changed_at_ms, send } = usePreviewedReset(
    proof,
    password,
    reverts,
  );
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
      {changed_at_ms && (
        <div className="rounded-lg border border-line p-3 text-sm">
          <p className="font-medium">{securing.changed(formatAbsolute(changed_at_ms))}</p>
          <CheckField label={securing.notMine} isOn={reverts} onChange={setReverts} />
          <p className="text-muted">{securing.notMineHint}</p>
        </div>
      )}
      {effects && <EffectLists effects={effects} />}
      {isLocked && factors && <Note>{describeFactors(factors)}</Note>}
      <FactorsForm
        // A code that was typed for one choice is wrong for the other.
        key={String(reverts)}
        door={authApi}
        send={send}
        asks="factor_later"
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
function usePreviewedReset(proof: ResetProof, password: string, reverts: boolean) {
  const body = { ...proof, ...(reverts && { reverts_factors: true as const }) };
  const current = useQuery(previewQuery(proof, true));
  const reverted = useQuery(previewQuery({ ...proof, reverts_factors: true }, reverts));
  const { data, error, isPending } = reverts ? reverted : current;
  const [last, setLast] = useState<{ effects: Effects; second: SecondFactor; reverts: boolean }>();
  // The other choice needs another factor, and has other effects.
  const proved = last?.reverts === reverts ? last : undefined;
  const needsFactor = error instanceof ApiError && error.code === "second_factor_required";
  const isLocked = !proved && (isPending || needsFactor);
  const send = async (second: SecondFactor): Promise<AuthResult> => {
    const hasFactor = Boolean(second.code || second.passkey);
    if (!isLocked) {
      // The accepted code may have expired while the user was reading, and its receipt has not.
      const receipt = proved?.effects.receipt;
      const factor = hasFactor ? second : proved?.second;
      return resetPassword({ ...body, ...factor, ...(receipt && { receipt }), password });
    }
    if (hasFactor)
      setLast({ effects: await previewReset({ ...body, ...second }), second, reverts });
    return "second_factor_required";
  };
  const former = current.data?.kept.find(({ kind }) => kind === "former_factors");
  return {
    isLoading: current.isPending,
    effects: proved?.effects ?? data,
    isLocked,
    factors: factorsOf(error),
    changed_at_ms: factorsOf(current.error)?.changed_at_ms ?? former?.set_at_ms,
    send,
  };
}

const previewQuery = (body: Parameters<typeof previewReset>[0], isWanted: boolean) =>
  queryOptions({
    queryKey: ["reset", body],
    changesWith: "nothing",
    meta: PRIVATE,
    queryFn: () => previewReset(body),
    // Each request counts as a login attempt.
    enabled: (query) => isWanted && query.state.status === "pending",
    retry: false,
    gcTime: 0,
  });

const factorsOf = (error: Error | null) => (error instanceof ApiError ? error.factors : undefined);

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
