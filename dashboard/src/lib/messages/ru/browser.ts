import type { Translation } from "../../translation";
import type * as english from "../browser";

export const browser = {
  outdated: (versions) =>
    `Ваш браузер устарел. Для этого сайта нужна одна из этих версий или новее: ${versions}.`,
} satisfies Translation<typeof english.browser>;
