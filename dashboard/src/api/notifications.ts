// Queries and mutations for an account's contacts and notifications.

import { infiniteQueryOptions, queryOptions } from "@tanstack/react-query";
import { dataOf, doneOf } from "./client";
import { PRIVATE } from "./privacy";
import { privateClient as client } from "./private";
import { PAGE_ROWS } from "./queries";
import type { components } from "./schema";

type Schemas = components["schemas"];
export type Way = Schemas["Way"];
export type Contact = Schemas["Contact"];
export type Contacts = Schemas["At_Contacts"];
export type ContactAdded = Schemas["ContactAdded"];
export type TelegramLink = Schemas["TelegramLink"];
export type Sending = Schemas["Sending"];
export type NoticeKind = Schemas["NoticeKind"];
export type NoticeSwitch = Schemas["NoticeSwitch"];
export type NoticeRule = Schemas["NoticeRule"];
export type NoticeHours = Schemas["NoticeHours"];
export type Notice = Schemas["At_PageBack_Notice"]["items"][number];

const CONTACTS = "/api/v1/account/contacts";
const NOTIFICATIONS = "/api/v1/account/notices";

export const contactsQuery = queryOptions({
  queryKey: ["account", "contacts"],
  changesWith: ["account", "settings"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(CONTACTS, { signal })),
});

export const notificationSettingsQuery = queryOptions({
  queryKey: ["account", "notices", "settings"],
  changesWith: ["account"],
  meta: PRIVATE,
  queryFn: ({ signal }) => dataOf(client.GET(`${NOTIFICATIONS}/settings`, { signal })),
});

export const notificationsQuery = infiniteQueryOptions({
  queryKey: ["account", "notices", "history"],
  changesWith: ["account", "averages"],
  meta: PRIVATE,
  initialPageParam: null as number | null,
  queryFn: ({ pageParam, signal }) => {
    const query = { limit: PAGE_ROWS, ...(pageParam !== null && { before: pageParam }) };
    return dataOf(client.GET(NOTIFICATIONS, { params: { query }, signal }));
  },
  getNextPageParam: (page) => page.next_before,
});

const of = (id: number) => ({ params: { path: { id } } });

export const addContact = (body: Schemas["AddContact"]) => dataOf(client.POST(CONTACTS, { body }));

export const createTelegramLink = () => dataOf(client.POST("/api/v1/account/telegram-link"));

export const sendCode = (id: number) => dataOf(client.POST(`${CONTACTS}/{id}/code`, of(id)));

export const sendTest = (id: number) => dataOf(client.POST(`${CONTACTS}/{id}/test`, of(id)));

export const confirmContact = (id: number, code: string) =>
  doneOf(client.PUT(`${CONTACTS}/{id}/confirmation`, { ...of(id), body: { code } }));

export const changeContact = (id: number, body: Schemas["ChangeContact"]) =>
  doneOf(client.PATCH(`${CONTACTS}/{id}`, { ...of(id), body }));

export const removeContact = (id: number) => doneOf(client.DELETE(`${CONTACTS}/{id}`, of(id)));

export const setRule = (rule: NoticeRule) =>
  doneOf(client.PATCH(`${NOTIFICATIONS}/rules`, { body: { rules: [rule] } }));

export const setHours = (body: NoticeHours) =>
  doneOf(client.PUT(`${NOTIFICATIONS}/hours`, { body }));

export const unsubscribe = (token: string) =>
  doneOf(client.POST("/api/v1/account/unsubscribe/{token}", { params: { path: { token } } }));
