import { Link, useLocation } from "@tanstack/react-router";
import { entry as words } from "@/lib/messages/account";
import { Card } from "@/ui/card";
import { ResetCard } from "./reset-card";

/**
 * The target of the emailed link. Opening it consumes nothing, because mail scanners open links.
 */
export default function ResetPage() {
  const token = useLocation().hash;
  const again = (
    <Link to="/account/forgot" className="link">
      {words.newLink}
    </Link>
  );
  if (token === "") return <Card title={words.reset} intro={words.noToken} footer={again} />;
  return <ResetCard key={token} proof={{ token }} again={again} />;
}
