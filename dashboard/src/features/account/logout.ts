import { createContext } from "react";

/** Why the user was logged out. */
export type LogoutReason = "lost" | "left" | "deleted" | "secured";

/** Lets a page notify its frame that the session has ended. */
export const LeaveContext = createContext<(why: LogoutReason) => void>(() => {});
