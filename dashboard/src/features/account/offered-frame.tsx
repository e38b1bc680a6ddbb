import { useQuery } from "@tanstack/react-query";
import { Outlet } from "@tanstack/react-router";
import { isMissing } from "@/api/client";
import { useLastError } from "@/api/last-error";
import { useLinks } from "@/api/links";
import { serviceQuery } from "@/api/service";
import { frame as messages } from "@/lib/messages/account";
import { errors } from "@/lib/messages/errors";
import { Card } from "@/ui/card";
import { Waiting } from "./waiting";

/** Wraps the account pages, and shows no forms if the pool does not offer accounts. */
export default function OfferedFrame() {
  const query = useQuery(serviceQuery);
  const error = useLastError(query);
  const { mainSite } = useLinks();
  // A node of a release without accounts does not know the path.
  const state = query.data?.state ?? (isMissing(error) ? "off" : undefined);
  if (state === undefined) return <Waiting query={query} />;
  if (state === "on") return <Outlet />;
  const intro = mainSite ? errors.codes.main_site_required : messages.closed[state];
  return <Card title={messages.closed.title} intro={intro} />;
}
