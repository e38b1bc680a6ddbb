// uPlot passes `navigator.language` to Intl while it loads, and fails if that is not a language
// tag. WebKitGTK reports the system's locale there, which may be "C".

import { LOCALE } from "@/lib/locale";

try {
  Intl.getCanonicalLocales(navigator.language);
} catch {
  Object.defineProperty(navigator, "language", { value: LOCALE });
}
