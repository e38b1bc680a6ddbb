// Whether this page has secured an account. It is apart from the warnings that follow, so that
// other visits do not load them.

import type { Effects } from "@/api/account";
import { createStore } from "@/api/store";

export type Gaps = Pick<Effects, "is_second_factor_off" | "are_alerts_off">;

/** Set once this page has secured an account; without gaps if the preview had failed. */
export const securedStore = createStore<Gaps | null>(null);
