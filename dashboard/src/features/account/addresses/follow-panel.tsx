import { followAddress } from "@/api/account";
import { useAction } from "@/api/action";
import { followed as words } from "@/lib/messages/account";
import { Form } from "@/ui/form";
import { Panel } from "@/ui/panel";
import { useAddressField } from "../fields";

export default function FollowPanel() {
  const field = useAddressField(words.field, words.addHint);
  const action = useAction(followAddress, { onDone: field.clear });
  const submit = () => {
    const address = field.take();
    if (address === null) action.reset();
    else action.run(address);
  };
  return (
    <Panel title={words.add}>
      <Form action={action} submit={words.follow} onSubmit={submit} className="max-w-[40rem]">
        {field.element}
      </Form>
    </Panel>
  );
}
