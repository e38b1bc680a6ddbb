// What an operator without working 2FA must do, before they fill in a change that would be rejected.

import type { Read } from "@/api/panel";
import { secondFactor as messages } from "@/lib/messages/panel-overview";
import { formatMoment } from "@/lib/time";
import { buttonClass } from "@/ui/button";
import { CopyLine } from "@/ui/copy";
import { Warning } from "@/ui/form";

type Operator = Read<"/operator">;
type Advice = {
  problem: string;
  remedy: string;
  command?: string;
  link?: { href: string; label: string } | undefined;
};

/** null if the operator's 2FA is in order. */
export function secondFactorAdvice(operator: Operator): Advice | null {
  const { name, role, site_url, second_factor_counts_from_ms: from_ms } = operator;
  if (from_ms) {
    const problem = messages.waiting(formatMoment(from_ms));
    return { problem, remedy: messages.endWait, command: messages.command(name, role) };
  }
  if (operator.has_second_factor) return null;
  const link = site_url
    ? { href: `${site_url}/account/settings`, label: messages.setUp }
    : undefined;
  return operator.blocked_by_second_factor.length > 0
    ? { problem: messages.required, remedy: `${messages.where} ${messages.delay}`, link }
    : { problem: messages.optional, remedy: messages.where, link };
}

export function SecondFactorNotice({ operator }: { operator: Operator }) {
  const advice = secondFactorAdvice(operator);
  if (!advice) return null;
  const { problem, remedy, command, link } = advice;
  return (
    <div className="flex flex-col gap-3">
      <Warning>
        {problem} {remedy}
      </Warning>
      {command && <CopyLine text={command} label={messages.copy} wrap />}
      {link && (
        <a href={link.href} className={`${buttonClass("primary")} self-start`}>
          {link.label}
        </a>
      )}
    </div>
  );
}
