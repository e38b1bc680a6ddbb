import { settings as words } from "./messages";
import { textProblem } from "./token";

/** The validation message for an owner's label, if it is invalid. */
export function textWords(text: string): string | undefined {
  const found = textProblem(text);
  if (found === null) return undefined;
  return found.problem === "control" ? words.textControl : words.textTooLong(found.bytes);
}
