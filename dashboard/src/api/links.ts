// The pool's external links and its address prefix.

import { useQuery } from "@tanstack/react-query";
import { connectQuery } from "./queries";

export type Links = {
  prefix: string | undefined;
  contact: string | null;
  /** Set only on a mining-only node; without a trailing slash. */
  mainSite: string | null;
  block: (hash: string) => string | null;
  transaction: (hash: string) => string | null;
};

/** Returns null for anything but a web URL. */
function webUrl(text: string | null | undefined): string | null {
  return text && /^https?:\/\//.test(text) ? text : null;
}

export function useLinks(): Links {
  const { data } = useQuery(connectQuery);
  const fill = (template: string | null | undefined) => (hash: string) =>
    webUrl(template)?.replace("{hash}", hash) ?? null;
  const contact = data?.links.contact_url;
  return {
    prefix: data?.address_prefix || undefined,
    contact: contact?.startsWith("mailto:") ? contact : webUrl(contact),
    mainSite: webUrl(data?.links.main_site_url)?.replace(/\/$/, "") ?? null,
    block: fill(data?.links.explorer_block_url),
    transaction: fill(data?.links.explorer_transaction_url),
  };
}
