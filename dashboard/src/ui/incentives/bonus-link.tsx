import { Link } from "@tanstack/react-router";
import type { AnnouncedBonus, PastBonus } from "@/api/incentives";
import { atomicPerCoin, formatShortAmount } from "@/lib/amount";
import { coin } from "@/lib/coin";
import { bonus as messages } from "@/lib/messages/incentives";
import { formatDays, formatDuration } from "@/lib/time";
import { useNow } from "../when";

/** A bonus pool below 0.01 coins would attract nobody. */
export function isWorthAdvertising({ pot_atomic }: AnnouncedBonus): boolean {
  return BigInt(pot_atomic) * 100n >= atomicPerCoin();
}

/** The next bonus in one line, with its amount and a countdown. */
export function BonusLink({ bonus, className }: { bonus: AnnouncedBonus; className: string }) {
  const left_ms = bonus.ends_at_ms - useNow();
  const isEnough = BigInt(bonus.pot_atomic) >= BigInt(bonus.rules.pot_min_atomic);
  const countdown = (isEnough ? messages.sharedIn : messages.endsIn)(formatDuration(left_ms));
  const pot = `${formatShortAmount(bonus.pot_atomic)} ${coin.symbol}`;
  return (
    <Link to="/bonus" className={className}>
      {messages.line(
        messages.names[bonus.rules.period],
        pot,
        left_ms > 0 ? countdown : messages.due,
      )}
    </Link>
  );
}

/** The period of a past bonus, leading to its computation. */
export function PeriodLink({ bonus }: { bonus: PastBonus }) {
  return (
    <Link to="/bonus" search={{ day: bonus.last_day }} className="link">
      {formatDays(bonus.first_day, bonus.last_day)}
    </Link>
  );
}
