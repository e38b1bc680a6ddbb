import { Link } from "@tanstack/react-router";
import { followAddress } from "@/api/account";
import { useAction } from "@/api/action";
import { shortAddress } from "@/lib/address";
import { notices } from "@/lib/messages/notifications";
import { Form, Warning } from "@/ui/form";
import { Panel } from "@/ui/panel";

const messages = notices.tracking;

/** Asks first, because anybody can send a link with any address. */
export function TrackPanel({ address }: { address: string }) {
  const action = useAction(followAddress);
  return (
    <Panel title={messages.title(shortAddress(address))} note={messages.note}>
      <Form action={action} submit={messages.track} onSubmit={() => action.run(address)} />
    </Panel>
  );
}

export function NoAddressWarning() {
  return (
    <Warning>
      {messages.none}{" "}
      <Link to="/account" activeOptions={{ exact: true }} className="underline">
        {messages.add}
      </Link>
    </Warning>
  );
}
