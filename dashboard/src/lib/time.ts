// Formatting of durations and times.

import { LOCALE } from "./locale";
import { durations } from "./messages";

const SECOND = 1_000;
const MINUTE = 60 * SECOND;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;
const YEAR = 365.25 * DAY;
const MONTH = YEAR / 12;

export const SPAN = { SECOND, MINUTE, HOUR, DAY };

type Unit = (count: number) => string;
const { seconds, minutes, hours, days } = durations;

/** The two largest units that matter: "2 h 5 min", "3 d 4 h", "42 s". */
export function formatDuration(ms: number): string {
  const size = Math.max(0, ms);
  const two = (large: number, inLarge: Unit, small: number, inSmall: Unit) => {
    const whole = inLarge(Math.floor(size / large));
    const rest = Math.floor((size % large) / small);
    return rest > 0 ? `${whole} ${inSmall(rest)}` : whole;
  };
  if (size < MINUTE) return seconds(Math.floor(size / SECOND));
  if (size < HOUR) return minutes(Math.floor(size / MINUTE));
  if (size < DAY) return two(HOUR, hours, MINUTE, minutes);
  return two(DAY, days, HOUR, hours);
}

/** An approximate duration in one rounded unit, for estimates. */
export function formatRoughly(ms: number, locale = LOCALE): string {
  if (!Number.isFinite(ms)) return "–";
  // What rounds up to a larger unit is given in that unit.
  if (ms < MINUTE - SECOND / 2) return seconds(Math.max(1, Math.round(ms / SECOND)));
  if (ms < HOUR - MINUTE / 2) return minutes(Math.round(ms / MINUTE));
  if (ms < 2 * DAY - HOUR / 2) return hours(Math.round(ms / HOUR));
  if (ms < 100 * DAY) return days(Math.round(ms / DAY));
  const [unit, length_ms] = ms < 2 * YEAR ? (["month", MONTH] as const) : (["year", YEAR] as const);
  const format = new Intl.NumberFormat(locale, {
    style: "unit",
    unit,
    unitDisplay: "long",
    maximumSignificantDigits: 2,
  });
  return format.format(Math.round(ms / length_ms));
}

/**
 * "2 h 5 min ago" or "in 3 d", in the words of any other duration and never as a calendar day.
 * `now_ms` is the pool's clock.
 */
export function formatRelative(at_ms: number, now_ms: number): string {
  const size = Math.abs(at_ms - now_ms);
  if (size < SECOND) return durations.now;
  return (at_ms < now_ms ? durations.ago : durations.ahead)(formatDuration(size));
}

/** "in 24 minutes", rounded up. */
export function formatAhead(ms: number, locale = LOCALE): string {
  const format = new Intl.RelativeTimeFormat(locale, { style: "long" });
  return format.format(Math.max(1, Math.ceil(ms / MINUTE)), "minute");
}

/** "24 minutes". */
export function formatMinutes(ms: number, locale = LOCALE): string {
  const format = new Intl.NumberFormat(locale, {
    style: "unit",
    unit: "minute",
    unitDisplay: "long",
  });
  return format.format(Math.max(1, Math.ceil(ms / MINUTE)));
}

/** Date and time with seconds and zone, for tooltips and tables. */
export function formatAbsolute(at_ms: number, locale = LOCALE): string {
  return new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "long" }).format(at_ms);
}

/** Date and minute, for columns. */
export function formatMoment(at_ms: number, locale = LOCALE): string {
  const format = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeStyle: "short" });
  return format.format(at_ms);
}

/** Hour and minute, for "Data from 12:03". */
export function formatClock(at_ms: number, locale = LOCALE): string {
  return new Intl.DateTimeFormat(locale, { hour: "2-digit", minute: "2-digit" }).format(at_ms);
}

/** A ledger day, counted from 1970, which is the same date in every time zone. */
export function formatDay(day: number, locale = LOCALE): string {
  return formatDays(day, day, locale);
}

/** A range of ledger days. */
export function formatDays(first: number, last: number, locale = LOCALE): string {
  const format = new Intl.DateTimeFormat(locale, { dateStyle: "medium", timeZone: "UTC" });
  return format.formatRange(first * DAY, last * DAY);
}
