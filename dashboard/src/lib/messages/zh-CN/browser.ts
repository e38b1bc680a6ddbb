import type { Translation } from "../../translation";
import type * as english from "../browser";

export const browser = {
  outdated: (versions) => `您的浏览器版本过旧，本站需要以下或更新的版本：${versions}。`,
} satisfies Translation<typeof english.browser>;
