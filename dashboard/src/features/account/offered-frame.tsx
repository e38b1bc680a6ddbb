import { useQuery } from "@tanstack/react-query";
import { Outlet } from "@tanstack/react-router";
import { isMissing } from "@/api/client";
import { serviceQuery } from "@/api/service";
import { frame as messages } from "@/lib/messages/account";
import { Card } from "@/ui/card";
import { Waiting } from "./waiting";

/** Wraps the account pages, and shows no forms if the pool does not offer accounts. */
export default function OfferedFrame() {
  const query = useQuery(serviceQuery);
  // A node of a release without accounts does not know the path.
  const state = query.data?.state ?? (isMissing(query.error) ? "off" : undefined);
  if (state === undefined) return <Waiting query={query} />;
  if (state !== "on") return <Card title={messages.closed.title} intro={messages.closed[state]} />;
  return <Outlet />;
}
