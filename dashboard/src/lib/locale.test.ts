import { afterEach, expect, test, vi } from "vitest";
import { localeFor } from "./locale";
import * as ru from "./messages/ru/common";
import * as zh from "./messages/zh-CN/common";

afterEach(() => {
  vi.doUnmock("./messages");
  vi.resetModules();
});

/** The formatters as a translated build has them. */
async function formattersWith(messages: object) {
  vi.resetModules();
  vi.doMock("./messages", () => messages);
  return {
    ...(await import("./time")),
    ...(await import("./number")),
    ...(await import("./amount")),
  };
}

const plain = (text: string) => text.replace(/\s/g, " ");

test("the site's language decides the locale, and the browser only the region of English", () => {
  expect(localeFor("en", ["zh-CN", "zh"])).toBe("en-GB");
  expect(localeFor("en", ["zh-CN", "en-US", "en"])).toBe("en-US");
  expect(localeFor("en", ["en-US@posix"])).toBe("en-GB");
  expect(localeFor("ru", ["en-US"])).toBe("ru");
});

test("a Chinese site has Chinese times", async () => {
  const { formatDuration, formatRelative, formatDay } = await formattersWith(zh);
  expect(plain(formatDuration(7_500_000))).toBe("2 小时 5 分钟");
  expect(plain(formatRelative(120_000, 0))).toBe("2 分钟后");
  expect(formatDay(1)).toBe("1970年1月2日");
});

test("a Russian site has Russian numbers and times", async () => {
  const { formatRoughly, formatAhead, formatHashrate, formatPercent } = await formattersWith(ru);
  expect(plain(formatRoughly(7_500_000))).toBe("2 ч");
  expect(plain(formatRoughly(19_629 * 86_400_000))).toBe("54 года");
  expect(formatAhead(120_000)).toBe("через 2 минуты");
  expect(plain(formatHashrate(12_345))).toBe("12,3 kH/s");
  expect(plain(formatPercent(0.015))).toBe("1,5 %");
});

test("an amount copied from a Russian page is read as shown, or asked about", async () => {
  const { formatAmount, parseAmount } = await formattersWith(ru);
  expect(plain(formatAmount(123_450_000_000n))).toBe("1 234,50");
  expect(parseAmount(formatAmount(123_450_000_000n))).toBe(123_450_000_000n);
  expect(parseAmount(formatAmount(123_400_000n))).toEqual(["1234", "1.2340"]);
});
