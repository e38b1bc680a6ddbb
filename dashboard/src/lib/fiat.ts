// Fiat values. They are estimates for display, so floating point is sufficient.

import { LOCALE } from "./locale";

/** The price of one coin, as the API returns it. */
export type Price = { currency: string; price_nano: string; expires_at_ms: number };

/** The price unless it has expired: a page can outlive the response that it shows. */
export function currentPrice(price: Price | null | undefined, now_ms: number): Price | null {
  return price && now_ms < price.expires_at_ms ? price : null;
}

export function toFiat(coins: number, price: Price): number {
  return (coins * Number(price.price_nano)) / 1e9;
}

/** Small values keep significant digits, so that they do not appear as zero. */
export function formatFiat(value: number, currency: string, significant = 2): string {
  const isSmall = value !== 0 && Math.abs(value) < 10 ** (significant - 4);
  const digits = isSmall ? { maximumSignificantDigits: significant } : {};
  return new Intl.NumberFormat(LOCALE, { style: "currency", currency, ...digits }).format(value);
}

/** The price of one coin, with more digits than an amount. */
export function formatPrice(price: Price): string {
  return formatFiat(toFiat(1, price), price.currency, 4);
}

/** The price of one coin with all its digits, for an operator who checks it. */
export function formatExactPrice(price: Price): string {
  const options = {
    style: "currency",
    currency: price.currency,
    maximumFractionDigits: 9,
  } as const;
  return new Intl.NumberFormat(LOCALE, options).format(toFiat(1, price));
}
