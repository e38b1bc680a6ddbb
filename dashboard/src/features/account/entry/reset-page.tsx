import { Link, useLocation } from "@tanstack/react-router";
import { entry as messages } from "@/lib/messages/account";
import { Card } from "@/ui/card";
import { ResetCard } from "./reset-card";

/**
 * The target of the emailed link. Opening it consumes nothing, because mail scanners open links.
 */
export default function ResetPage() {
  const token = useLocation().hash;
  const again = (
    <Link to="/account/forgot" className="link">
      {messages.newLink}
    </Link>
  );
  if (token === "") return <Card title={messages.reset} intro={messages.noToken} footer={again} />;
  return <ResetCard key={token} proof={{ token }} again={again} />;
}
