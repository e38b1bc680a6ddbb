// What an invitation's link opens: a password for the new account, then two-factor authentication.

import { useQuery } from "@tanstack/react-query";
import { Link, useLocation, useNavigate } from "@tanstack/react-router";
import { useState } from "react";
import { offerTotp, setTotp } from "@/api/account-security";
import { useAction } from "@/api/action";
import { authApi } from "@/api/auth";
import { isMissing } from "@/api/client";
import { useLastError } from "@/api/last-error";
import { ADMIN, type Schemas } from "@/api/panel";
import { PRIVATE } from "@/api/privacy";
import { panelRequest, useStepUp } from "@/api/private";
import { entry } from "@/lib/messages/account";
import { roles } from "@/lib/messages/panel";
import { invitee as messages } from "@/lib/messages/panel-invitations";
import { Button } from "@/ui/button";
import { Card } from "@/ui/card";
import { TextField } from "@/ui/field";
import { Form, Problem } from "@/ui/form";
import { CodesDialog } from "@/ui/login/codes-dialog";
import { NewPasswordField } from "@/ui/login/fields";
import { StepUpDialog } from "@/ui/login/step-up";
import { TotpForm } from "@/ui/login/totp-form";
import { Loaded, RowsSkeleton } from "@/ui/panel";
import { Header } from "./frame";

/** The panel's OpenAPI document has only the endpoints that need a session. */
type Offer = {
  invitation: Schemas["Invitation"];
  requires_second_factor: boolean;
  password_chars_min: number;
};

export function Invitee() {
  // Chat apps may add punctuation to a link.
  const secret = useLocation()
    .hash.toLowerCase()
    .replace(/[^0-9a-f]/g, "");
  const [isAccepted, setAccepted] = useState(false);
  const query = useQuery({
    queryKey: ["invitation", secret],
    meta: PRIVATE,
    queryFn: ({ signal }) => panelRequest<Offer>("POST", `${ADMIN}/invitation`, { secret }, signal),
    // It is gone once it is accepted.
    enabled: !isAccepted,
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
    retry: false,
  });
  const error = useLastError(query);
  const toPanel = (
    <Link to="/panel" className="link">
      {messages.toPanel}
    </Link>
  );
  return (
    <>
      <Header />
      <main className="p-3.5">
        <Card title={messages.title} footer={error && toPanel}>
          {isMissing(error) ? (
            <Problem>{error?.message}</Problem>
          ) : (
            <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
              {(offer) =>
                isAccepted ? (
                  <SecondFactor isRequired={offer.requires_second_factor} />
                ) : (
                  <Accept offer={offer} secret={secret} onLoggedIn={() => setAccepted(true)} />
                )
              }
            </Loaded>
          )}
        </Card>
      </main>
    </>
  );
}

function useToPanel() {
  const navigate = useNavigate();
  return () => navigate({ to: "/panel", replace: true });
}

function Accept({
  offer,
  secret,
  onLoggedIn,
}: {
  offer: Offer;
  secret: string;
  onLoggedIn: () => void;
}) {
  const { name, role, invited_by } = offer.invitation;
  const [password, setPassword] = useState("");
  const toPanel = useToPanel();
  const action = useAction(async () => {
    await panelRequest("POST", `${ADMIN}/invitation/accept`, { secret, password });
    // The link is used up now, so a failed login continues at the login form.
    await authApi.logIn({ name, password }).then(onLoggedIn, toPanel);
  });
  return (
    <Form action={action} submit={messages.accept} onSubmit={() => action.run()}>
      <p>{messages.offer(invited_by, roles[role])}</p>
      <TextField
        label={messages.username}
        name="username"
        autoComplete="username"
        value={name}
        readOnly
      />
      <NewPasswordField
        label={messages.password}
        hint={entry.passwordHint(offer.password_chars_min)}
        value={password}
        onChange={setPassword}
      />
    </Form>
  );
}

function SecondFactor({ isRequired }: { isRequired: boolean }) {
  const toPanel = useToPanel();
  const [offer, setOffer] = useState<Awaited<ReturnType<typeof offerTotp>> | null>(null);
  const [codes, setCodes] = useState<string[]>([]);
  const begin = useAction(offerTotp, { onDone: setOffer });
  const confirm = useAction(setTotp, { onDone: (created) => setCodes(created.recovery_codes) });
  return (
    <>
      <p role="status">{isRequired ? messages.required : messages.optional}</p>
      {offer ? (
        <TotpForm offer={offer} action={confirm} />
      ) : (
        <Form action={begin} submit={messages.setUp} onSubmit={() => begin.run()} />
      )}
      {!isRequired && (
        <Button kind="quiet" onClick={toPanel}>
          {messages.skip}
        </Button>
      )}
      <CodesDialog codes={codes} onDone={toPanel} />
      <StepUpDialog door={authApi} request={useStepUp()} />
    </>
  );
}
