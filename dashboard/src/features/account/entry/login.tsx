import { useQuery, useQueryClient } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { lazy, Suspense } from "react";
import { handleLogin } from "@/api/account";
import { authApi } from "@/api/auth";
import { serviceQuery } from "@/api/service";
import { useStore } from "@/api/store";
import { entry as messages } from "@/lib/messages/account";
import { login } from "@/lib/messages/login";
import { Card } from "@/ui/card";
import { Note } from "@/ui/form";
import { LoginForm } from "@/ui/login/form";
import { useAlertSearch, useDestination } from "../alert-address";
import type { LogoutReason } from "../logout";
import { securedStore } from "../secured";

const Unprotected = lazy(async () => ({ default: (await import("../unprotected")).Unprotected }));

export function Login({ ending }: { ending: LogoutReason | null }) {
  const queryClient = useQueryClient();
  const { data: service } = useQuery(serviceQuery);
  const search = useAlertSearch();
  const gaps = useStore(securedStore);
  const footer = (
    <>
      {service?.is_registration_open && (
        <Link to="/account/register" search={search} className="link">
          {messages.register}
        </Link>
      )}
      <Link to="/account/forgot" className="link">
        {messages.forgot}
      </Link>
    </>
  );
  return (
    <Card
      title={messages.logIn}
      intro={search.track ? messages.alertsIntro : messages.logInIntro}
      footer={footer}
    >
      {ending && <Note>{messages.endings[ending]}</Note>}
      <Suspense>{gaps && <Unprotected gaps={gaps} />}</Suspense>
      <LoginForm
        door={authApi}
        hint={service?.has_mail_alerts ? login.orMailbox : undefined}
        onDone={() => handleLogin(queryClient)}
      />
    </Card>
  );
}

export function LoginLink() {
  const destination = useDestination();
  return (
    <Link {...destination} activeOptions={{ exact: true }} className="link">
      {messages.toLogIn}
    </Link>
  );
}
