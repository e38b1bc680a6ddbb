import { describe, expect, expectTypeOf, test } from "vitest";
import languages from "../languages.json";
import type { Differences } from "../translation";
import * as english from "./all";
import * as ru from "./ru/all";
import * as zh from "./zh-CN/all";

const TRANSLATIONS = { "zh-CN": zh, ru };

type Message = string | ((...values: number[]) => string);

/** Every message by its path. Order is kept below the exports, because pages list some keys. */
function flatten(messages: object): Map<string, Message> {
  const below = ([path, value]: [string, unknown]): [string, Message][] =>
    typeof value === "object" && value !== null
      ? Object.entries(value).flatMap(([key, inner]) => below([`${path}.${key}`, inner]))
      : [[path, value as Message]];
  const exported = Object.entries(messages).toSorted(([a], [b]) => a.localeCompare(b));
  return new Map(exported.flatMap(below));
}

const OF_COINS = import.meta.glob<object>("../../coins/*/messages/**/*.ts", { eager: true });

/** The messages of the site and of every coin's folder. `folder` is empty for English. */
function withCoins(messages: object, folder: string): Map<string, Message> {
  const files = Object.entries(OF_COINS).flatMap(([file, exports]) => {
    const [, coin, language, name] = /coins\/(.+)\/messages\/(.*?)\/?([^/]+)$/.exec(file) ?? [];
    return language === folder ? [[`${coin}/${name}`, exports]] : [];
  });
  return flatten({ ...messages, ...Object.fromEntries(files) });
}

const originals = withCoins(english, "");

/** Distinct arguments that take each plural form, and the branches for zero and one. */
const ARGUMENTS = [
  [7001, 7101, 7201, 7301],
  [7002, 7102, 7202, 7302],
  [7005, 7105, 7205, 7305],
  [7011, 0, 7211, 7311],
  [1, 7111, 7211, 7311],
];

/** What a visitor types or looks for elsewhere: options, identifiers, placeholders and numbers. */
const VERBATIM = /--[\w-]+|%\w+%|\w+=\w*|\w*_\w+|\/api[\w/]+|\d+/g;

const textOf = (message: Message | undefined, values: number[]) =>
  typeof message === "function" ? message(...values) : message;

test("every language and every file of the miners' site is compared", () => {
  expect(["en", ...Object.keys(TRANSLATIONS)]).toEqual(Object.keys(languages));
  expect([...originals.keys()]).toContain("xelis/common.ts.words.paidTwice");
  const files = import.meta.glob<object>(["./*.ts", "!./panel*", "!./*.test.ts"], { eager: true });
  const exported = new Set(Object.values(files).flatMap((file) => Object.keys(file)));
  expect(exported).toEqual(new Set(Object.keys(english)));
});

test("the types find missing keys, surplus keys and other parameters", () => {
  type English = {
    words: { text: "Text"; count: (count: number, of: string) => string };
    codes: { a: string } & Record<string, string>;
  };
  type Wrong = {
    words: { surplus: string; count: (count: number) => string };
    codes: { b: string };
  };
  expectTypeOf<Differences<English, Wrong>>().toEqualTypeOf<
    ".words.text" | ".words.surplus" | ".words.count" | ".codes.a" | ".codes.b"
  >();
});

describe.each(Object.entries(TRANSLATIONS))("%s", (tag, messages) => {
  const translated = withCoins(messages, tag);

  test("has its own tag, and the English keys in their order", () => {
    expect(messages.language.tag).toBe(tag);
    expect([...translated.keys()]).toEqual([...originals.keys()]);
  });

  test("loses no value, number or option of the English text", () => {
    for (const [path, original] of originals) {
      for (const values of typeof original === "function" ? ARGUMENTS : [[]]) {
        const text = textOf(translated.get(path), values);
        expect(text, path).not.toMatch(/^$|undefined|NaN/);
        const kept: string[] = text?.match(VERBATIM) ?? [];
        const expected = textOf(original, values)?.match(VERBATIM) ?? [];
        const lost = expected.filter((part) => !kept.includes(part));
        expect(lost, `${path}: ${text}`).toEqual([]);
      }
    }
  });

  test("leaves no sentence in English", () => {
    const untranslated = [...translated].filter(([, message]) =>
      /\b[a-z]+ [a-z]+ [a-z]+\b/.test(textOf(message, [1, 2, 3, 4]) ?? ""),
    );
    expect(untranslated).toEqual([]);
  });
});

test("Russian nouns agree with their count", () => {
  expect([1, 2, 5, 11, 21, 22].map(ru.home.stats.workersNote)).toEqual([
    "1 воркер",
    "2 воркера",
    "5 воркеров",
    "11 воркеров",
    "21 воркер",
    "22 воркера",
  ]);
});
