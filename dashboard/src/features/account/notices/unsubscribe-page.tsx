import { Link, useLocation } from "@tanstack/react-router";
import { useAction } from "@/api/action";
import { unsubscribe } from "@/api/notices";
import { notices } from "@/lib/messages/notices";
import { Card } from "@/ui/card";
import { Form, Note, Problem } from "@/ui/form";

const words = notices.unsubscribe;

/** Mail scanners open links and run scripts, so only the button changes anything. */
export default function UnsubscribePage() {
  const token = useLocation().hash;
  const stop = useAction(unsubscribe);
  const footer = (
    <Link to="/account/notifications" className="link">
      {words.manage}
    </Link>
  );
  if (stop.isDone) {
    return (
      <Card title={words.doneTitle} footer={footer}>
        <Note>{words.done}</Note>
      </Card>
    );
  }
  return (
    <Card title={words.title} intro={words.intro} footer={footer}>
      {token === "" ? (
        <Problem>{words.broken}</Problem>
      ) : (
        <Form action={stop} submit={words.act} onSubmit={() => stop.run(token)} />
      )}
    </Card>
  );
}
