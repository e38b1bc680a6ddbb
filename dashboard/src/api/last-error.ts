import type { UseQueryResult } from "@tanstack/react-query";
import { useState } from "react";

/**
 * A query's error, kept until the next response. A query without data forgets its error whenever it
 * is fetched again, so a page that explains the error would flicker with every refresh.
 */
export function useLastError({
  error,
  errorUpdatedAt,
  isPending,
}: Pick<UseQueryResult, "error" | "errorUpdatedAt" | "isPending">): Error | null {
  const [last, setLast] = useState({ error, errorUpdatedAt });
  if (error && error !== last.error) setLast({ error, errorUpdatedAt });
  // The time differs if the component has changed to another query.
  return isPending && errorUpdatedAt === last.errorUpdatedAt ? last.error : error;
}
