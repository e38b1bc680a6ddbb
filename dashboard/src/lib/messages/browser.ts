// scripts/build.mjs copies this text into index.html, so this file cannot import any code.

export const browser = {
  outdated: (versions: string) =>
    `Your browser is too old for this site, which needs one of these or newer: ${versions}.`,
} as const;
