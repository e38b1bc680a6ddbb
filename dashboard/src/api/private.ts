// Authenticated requests. They go only to the page's origin, because the cookie belongs to that
// host name, which resolves to another node when one dies. A mutation is sent once, and repeated
// only after a rejection that requires step-up authentication.

import { hashKey, type QueryClient, type QueryKey } from "@tanstack/react-query";
import createClient from "openapi-fetch";
import { useEffect, useEffectEvent } from "react";
import { forCoin } from "@/lib/coin";
import { login as messages } from "@/lib/messages/login";
import { ApiError, fetchOrNull, problemOf } from "./client";
import { shownAccount, withShownAccount } from "./privacy";
import type { paths } from "./schema";
import { createStore, useStore } from "./store";

/** Longer than a node's own timeout for a mutation. */
const RESPONSE_TIMEOUT_MS = 35_000;
const STEP_UP_REQUIRED = "step_up_required";
const LOGIN_REQUIRED = "login_required";
/** These reads ask who is logged in, so they name no account. */
const WHO = /\/v1\/(account|operator)$/;

/** Requests that are waiting for step-up authentication. */
export type StepUpRequest = { answer: Promise<boolean>; settle: (isProved: boolean) => void };

const stepUp = createStore<StepUpRequest | null>(null);
const lostSessions = createStore(0);
/** The secret of the open read-only link. */
export const readOnlyLink = createStore<string | null>(null);

export const privateClient = createClient<paths>({
  baseUrl: location.origin,
  fetch: fetchPrivately,
});

/** A request of the panel. Operators get the server's own explanation of a rejection. */
export async function panelRequest<T>(
  method: string,
  path: string,
  body?: unknown,
  signal?: AbortSignal,
): Promise<T> {
  const response = await fetchPrivately(
    new Request(new URL(path, location.origin), {
      method,
      signal: signal ?? null,
      ...(body !== undefined && {
        headers: { "content-type": "application/json" },
        body: JSON.stringify(body),
      }),
    }),
  );
  if (!response.ok) {
    const error = await problemIn(response);
    if (error.status < 500 && error.detail) error.message = error.detail;
    throw error;
  }
  const text = await response.text();
  return text === "" ? (undefined as T) : JSON.parse(text);
}

/**
 * Reads who is logged in, and binds later requests to that account. If the browser has logged in to
 * another one, the window changes to it as a whole: all other private data is discarded first.
 */
export async function readShownAccount<T extends { name: string }>(
  queryClient: QueryClient,
  ownKey: QueryKey,
  read: () => Promise<T>,
): Promise<T> {
  if (readOnlyLink.get() !== null) return read();
  const former = queryClient.getQueryData<T | null>(ownKey)?.name;
  const account = await read();
  shownAccount.set(account.name);
  if (former !== undefined && former !== account.name) {
    void queryClient.resetQueries({
      predicate: ({ meta, queryHash }) => meta?.isPrivate === true && queryHash !== hashKey(ownKey),
    });
  }
  return account;
}

export function isLoggedOut(error: unknown): boolean {
  return error instanceof ApiError && error.code === LOGIN_REQUIRED;
}

export function useIsReadOnly(): boolean {
  return useStore(readOnlyLink) !== null;
}

/** The pending step-up request. Leaving the page declines it. */
export function useStepUp(): StepUpRequest | null {
  useEffect(() => () => stepUp.get()?.settle(false), []);
  return useStore(stepUp);
}

/** Calls `onLost` when any request finds that the session has ended. */
export function useSessionLost(onLost: () => void): void {
  const notify = useEffectEvent(onLost);
  useEffect(() => lostSessions.subscribe(() => notify()), []);
}

export async function fetchPrivately(request: Request): Promise<Response> {
  const first = await send(request);
  if (first.code !== STEP_UP_REQUIRED) return first.response;
  if (!(await proveAgain())) throw new ApiError(403, STEP_UP_REQUIRED, messages.stepUp.declined);
  return (await send(request)).response;
}

async function send(request: Request): Promise<{ response: Response; code: string | null }> {
  const link = readOnlyLink.get();
  const isNamed = link === null && !(request.method === "GET" && WHO.test(request.url));
  const headers = isNamed ? withShownAccount(request.headers) : new Headers(request.headers);
  if (link !== null) headers.set("authorization", `Bearer ${link}`);
  const response = await fetchOrNull(forCoin(request.url), request, RESPONSE_TIMEOUT_MS, {
    headers,
    credentials: link === null ? "same-origin" : "omit",
  });
  if (response === null) throw new ApiError(0, "no_answer", messages.noAnswer);
  const code = response.ok ? null : (await problemIn(response.clone())).code;
  if (code === LOGIN_REQUIRED) lostSessions.set(lostSessions.get() + 1);
  return { response, code };
}

/** A proxy's error response is not JSON. */
async function problemIn(response: Response): Promise<ApiError> {
  return problemOf(response.status, await response.json().catch(() => undefined));
}

/** All waiting requests share one prompt. */
function proveAgain(): Promise<boolean> {
  const waiting = stepUp.get();
  if (waiting !== null) return waiting.answer;
  let resolve: (isProved: boolean) => void;
  const response = new Promise<boolean>((given) => {
    resolve = given;
  });
  const settle = (isProved: boolean) => {
    if (stepUp.get()?.answer === response) stepUp.set(null);
    resolve(isProved);
  };
  stepUp.set({ answer: response, settle });
  return response;
}
