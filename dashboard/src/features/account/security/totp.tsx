import { useState } from "react";
import { offerTotp, removeTotp, setTotp } from "@/api/account-security";
import { useAction } from "@/api/action";
import { security } from "@/lib/messages/account-security";
import { State } from "@/ui/badge";
import { Button } from "@/ui/button";
import { Dialog } from "@/ui/dialog";
import { Problem } from "@/ui/form";
import { TotpForm } from "@/ui/login/totp-form";
import { Section } from "@/ui/section";
import { ConfirmedButton } from "../confirmed-button";
import type { OnCodes } from "./codes";

type Offer = Awaited<ReturnType<typeof offerTotp>>;

const messages = security.totp;

export function TotpSection({ isOn, onCodes }: { isOn: boolean; onCodes: OnCodes }) {
  const [offer, setOffer] = useState<Offer | null>(null);
  const begin = useAction(offerTotp, { onDone: setOffer });
  const finish: OnCodes = (codes) => {
    setOffer(null);
    onCodes(codes);
  };
  return (
    <Section title={messages.title} text={messages.text}>
      <div className="flex flex-wrap items-center gap-x-5 gap-y-2">
        <State tone={isOn ? "good" : "off"}>{isOn ? messages.on : messages.off}</State>
        {isOn ? (
          <ConfirmedButton
            act={messages.remove}
            title={messages.removeTitle}
            text={messages.removeText}
            send={removeTotp}
          />
        ) : (
          <Button aria-busy={begin.isBusy} onClick={() => begin.run()}>
            {messages.begin}
          </Button>
        )}
        <Problem>{begin.error}</Problem>
      </div>
      <Dialog open={offer !== null} onClose={() => setOffer(null)} title={messages.begin}>
        {offer && <SetUp offer={offer} onCodes={finish} />}
      </Dialog>
    </Section>
  );
}

function SetUp({ offer, onCodes }: { offer: Offer; onCodes: OnCodes }) {
  const action = useAction(setTotp, { onDone: (created) => onCodes(created.recovery_codes) });
  return <TotpForm offer={offer} action={action} />;
}
