import { settings as messages } from "./messages";
import { textProblem } from "./token";

/** The validation message for an owner's label, if it is invalid. */
export function textErrorMessage(text: string): string | undefined {
  const found = textProblem(text);
  if (found === null) return undefined;
  return found.problem === "control" ? messages.textControl : messages.textTooLong(found.bytes);
}
