import { followAddress } from "@/api/account";
import { useAction } from "@/api/action";
import { followed as messages } from "@/lib/messages/account";
import { Form } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { useAddressField } from "../fields";

export default function FollowPanel() {
  const field = useAddressField(messages.field, messages.addHint);
  const action = useAction(followAddress, { onDone: field.clear });
  const submit = () => {
    const address = field.take();
    if (address === null) action.reset();
    else action.run(address);
  };
  return (
    <Panel title={messages.add}>
      <Form action={action} submit={messages.follow} onSubmit={submit} className="max-w-[40rem]">
        {field.element}
      </Form>
    </Panel>
  );
}
