// The items of the to-do list, from health findings and from what awaits approval.

import type { Read, Schemas } from "@/api/panel";
import { formatAmount } from "@/lib/amount";
import type { Coin } from "@/lib/coin";
import { payouts } from "@/lib/messages/panel";
import { todo as messages, nodes } from "@/lib/messages/panel-overview";
import { waiting } from "@/lib/messages/panel-undo";
import { formatMoney, PROVIDERS } from "@/lib/sale";
import { formatMoment } from "@/lib/time";
import { type Moves, movedTotal } from "./moved";
import { secondFactorAdvice } from "./second-factor";
import { fixed } from "./units";

export type Target = { section: string; tab?: string; label?: string };
/** An edit of the configuration file, and the manual's topic about it. */
export type Steps = { title: string; text: string; keys: string; topic: string };
export type Task = {
  key: string;
  severity: Schemas["Severity"];
  title: string;
  /** What to do, if the title does not say it, and a command for that. */
  remedy?: string;
  command?: string | undefined;
  steps?: Steps;
  /** Technical text, which is folded away. */
  detail?: string;
  runbook?: string | null;
  coinName?: string | null | undefined;
  /** Where the task is done: a place in the panel of its coin, or a link. */
  target?: Target | { href: string; label: string } | undefined;
};

/** The ledger has their amounts, and is up to date as soon as an operator has approved. */
const READ_FROM_LEDGER = ["ApprovalWanted", "SaleApprovalWanted"];
const PAYOUTS = { section: "payouts" };
const GATEWAYS = { section: "payouts", tab: "gateways" };
const PRICE = { section: "money", tab: "price" };
const TARGETS: Record<string, Target> = {
  GatewayPaused: GATEWAYS,
  GatewayUnavailable: GATEWAYS,
  LuckImplausible: { section: "miners" },
  PayoutBacklog: PAYOUTS,
  PayoutStuck: PAYOUTS,
  PayoutsPaused: PAYOUTS,
  PriceSourceFaulty: PRICE,
  PriceUnavailable: PRICE,
  ReserveExhausted: { section: "money" },
  ReserveLow: { section: "money" },
  SaleUnresolved: PAYOUTS,
  StrayBlocks: { section: "money", tab: "strays" },
  WalletLimitReached: PAYOUTS,
};

export function findingTasks({ findings, is_mining_stopped, is_cut_off }: Read<"/health">): Task[] {
  return findings
    .filter(({ runbook }) => !READ_FROM_LEDGER.includes(runbook ?? ""))
    .map(({ key, severity, node_id, summary, runbook, coin }) => {
      if (key === "no_channel") return { key, severity, ...messages.noChannel };
      if (key === "learners") return { key, severity, ...messages.learners };
      const text = node_id === null ? summary : `${nodes.node(node_id)}: ${summary}`;
      const plain =
        runbook === "NodeDown" && node_id !== null && !is_cut_off
          ? messages.offline(node_id, !is_mining_stopped)
          : messages.findings[runbook ?? ""];
      const texts = plain ? { title: plain, detail: text } : { title: text.replace(/\.?$/, ".") };
      return { key, severity, ...texts, runbook, coinName: coin, target: TARGETS[runbook ?? ""] };
    });
}

export function payoutTasks(of: Coin, status: Read<"/status">): Task[] {
  return status.open_payouts
    .filter((payout) => payout.awaits_approval)
    .map(({ id, transfer_atomic, payees, moved }) => {
      const sum = payouts.sum(formatAmount(transfer_atomic, { of }), payees, of.symbol);
      return approval(of, "ApprovalWanted", id, messages.payout(id, sum), moved);
    });
}

export function moveTasks(of: Coin, { waiting_moves = [] }: Read<"/status">): Task[] {
  return waiting_moves.map(({ entry, text, until_ms }) => ({
    key: `${of.name}/move/${entry.index}`,
    severity: "warning",
    title: waiting.task(entry.author, text, formatMoment(until_ms)),
    coinName: of.name,
    target: { section: "money" },
  }));
}

/** One task for each provider and currency. */
export function paymentTasks(of: Coin, { open_sales }: Read<"/gateways">): Task[] {
  const waiting = open_sales.filter((sale) => sale.awaits_approval);
  return waiting.flatMap((sale) => {
    const { id, provider, currency } = sale;
    const group = waiting.filter((it) => it.provider === provider && it.currency === currency);
    if (group[0] !== sale) return [];
    // The API writes all amounts of a currency with the same number of decimals.
    const minor = group.reduce((sum, { net }) => sum + BigInt(net.replace(".", "")), 0n);
    const sum = formatMoney(fixed(minor, sale.net.split(".")[1]?.length ?? 0), currency);
    const title = messages.payments(group.length, PROVIDERS[provider], sum);
    const moves = group.flatMap((it) => it.moved);
    return [approval(of, "SaleApprovalWanted", id, title, moves)];
  });
}

function approval(of: Coin, runbook: string, id: number, text: string, moves: Moves): Task {
  const key = `${of.name}/${runbook}/${id}`;
  const moved = payouts.movedTotal(formatAmount(movedTotal(moves), { of }), of.symbol);
  const title = moves.length > 0 ? `${text} ${moved}` : text;
  return { key, severity: "warning", title, runbook, coinName: of.name, target: PAYOUTS };
}

export function accountTasks({ items, next_after }: Read<"/users">): Task[] {
  if (items.length === 0) return [];
  const title = messages.accounts(items.length, Boolean(next_after));
  const target = { section: "accounts", tab: "pending" };
  return [{ key: "accounts", severity: "info", title, target }];
}

export function operatorTasks(operator: Read<"/operator">): Task[] {
  const tasks: Task[] = [];
  const advice = secondFactorAdvice(operator);
  if (advice) {
    const { problem: title, link: target, ...rest } = advice;
    tasks.push({ key: "second factor", severity: "warning", title, target, ...rest });
  }
  if (!operator.has_contact) {
    const target = { section: "branding", label: messages.addContact };
    tasks.push({ key: "contact", severity: "info", title: messages.contact, target });
  }
  return tasks;
}

/** What the nodes' configuration files lack, although nothing has failed yet. */
export function setupTasks({ lacks_backup_copy, public_name_problems }: Read<"/health">): Task[] {
  const tasks: Task[] = [];
  if (public_name_problems.length > 0) {
    tasks.push({
      key: "public names",
      severity: "info",
      title: messages.publicNames,
      detail: public_name_problems.join("; "),
      steps: messages.publicNamesSteps,
    });
  }
  if (lacks_backup_copy) {
    const texts = { title: messages.remoteBackups, steps: messages.remoteBackupsSteps };
    tasks.push({ key: "remote backups", severity: "info", ...texts });
  }
  return tasks;
}
