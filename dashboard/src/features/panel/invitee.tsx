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

/** The link is used up by then, so the URL names the second step, which a reload keeps. */
const STEPS = { required: "2fa-required", optional: "2fa-optional" };

export function Invitee() {
  // From the same source as the secret, so that both change in one render.
  const { tab } = useLocation().search as { tab?: string };
  const isAccepted = Object.values(STEPS).includes(tab ?? "");
  return (
    <>
      <Header />
      <main className="p-3.5">
        {isAccepted ? (
          <Card title={messages.title} footer={TO_PANEL}>
            <SecondFactor isRequired={tab === STEPS.required} />
          </Card>
        ) : (
          <Invitation />
        )}
      </main>
    </>
  );
}

const TO_PANEL = (
  <Link to="/panel" className="link">
    {messages.toPanel}
  </Link>
);

function Invitation() {
  // Chat apps may add punctuation to a link.
  const secret = useLocation()
    .hash.toLowerCase()
    .replace(/[^0-9a-f]/g, "");
  const query = useQuery({
    queryKey: ["invitation", secret],
    changesWith: "nothing",
    meta: PRIVATE,
    queryFn: ({ signal }) => panelRequest<Offer>("POST", `${ADMIN}/invitation`, { secret }, signal),
    staleTime: Number.POSITIVE_INFINITY,
    gcTime: 0,
    retry: false,
  });
  const error = useLastError(query);
  return (
    <Card title={messages.title} footer={error && TO_PANEL}>
      {isMissing(error) ? (
        <Problem>{error?.message}</Problem>
      ) : (
        <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
          {(offer) => <Accept offer={offer} secret={secret} />}
        </Loaded>
      )}
    </Card>
  );
}

function useToPanel() {
  const navigate = useNavigate();
  return () => navigate({ to: "/panel", replace: true });
}

function Accept({ offer, secret }: { offer: Offer; secret: string }) {
  const { name, role, invited_by } = offer.invitation;
  const [password, setPassword] = useState("");
  const toPanel = useToPanel();
  const navigate = useNavigate();
  const tab = offer.requires_second_factor ? STEPS.required : STEPS.optional;
  const onLoggedIn = () => navigate({ to: ".", search: { tab }, replace: true });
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
