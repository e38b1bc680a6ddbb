import { Link, useLocation } from "@tanstack/react-router";
import { useAction } from "@/api/action";
import { unsubscribe } from "@/api/notifications";
import { notices } from "@/lib/messages/notifications";
import { Card } from "@/ui/card";
import { Form, Note, Problem } from "@/ui/form";

const messages = notices.unsubscribe;

/** Mail scanners open links and run scripts, so only the button changes anything. */
export default function UnsubscribePage() {
  const token = useLocation().hash;
  const stop = useAction(unsubscribe);
  const footer = (
    <Link to="/account/notifications" className="link">
      {messages.manage}
    </Link>
  );
  if (stop.isDone) {
    return (
      <Card title={messages.doneTitle} footer={footer}>
        <Note>{messages.done}</Note>
      </Card>
    );
  }
  return (
    <Card title={messages.title} intro={messages.intro} footer={footer}>
      {token === "" ? (
        <Problem>{messages.broken}</Problem>
      ) : (
        <Form action={stop} submit={messages.act} onSubmit={() => stop.run(token)} />
      )}
    </Card>
  );
}
