import { act, fireEvent, screen, waitFor, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { todo } from "@/lib/messages/panel-overview";
import { SPAN } from "@/lib/time";
import { renderPanel } from "@/testing/panel";
import { recorded } from "@/testing/recorded";
import { Overview } from "./overview";
import { findingTasks } from "./tasks";

const GATEWAYS = recorded("/admin/v1/gateways");
const HEALTH = {
  findings: [],
  delayed_methods: [],
  public_name_problems: [],
  cluster: { nodes: [] },
};
const QUIET = {
  "/admin/v1/health": HEALTH,
  "/admin/v1/status": { open_payouts: [] },
  "/admin/v1/gateways": { ...GATEWAYS, open_sales: [] },
  "/admin/v1/users": { items: [] },
};

const region = async (name: string) => within(await screen.findByRole("region", { name }));
const task = async (text: string) =>
  within((await screen.findByText(text)).closest("li") as HTMLElement);
const targetOf = async (text: string) => (await task(text)).getByRole("link").getAttribute("href");

test.each(Object.keys(QUIET))("no all-clear is shown while %s fails", async (path) => {
  let response: unknown = QUIET[path as keyof typeof QUIET];
  const { queryClient } = renderPanel(<Overview />, { ...QUIET, [path]: () => response });
  await screen.findByText("Nothing needs your attention");
  response = 502;
  await act(() => queryClient.invalidateQueries());
  await screen.findByText("Health unknown");
  expect(screen.queryByText("Nothing needs your attention")).toBeNull();
});

test("the task about learners comes from the node's finding alone", () => {
  const cluster = { nodes: [true, false, false].map((is_voter) => ({ is_voter })) };
  const titles = (findings: unknown[]) =>
    findingTasks({ findings, cluster } as never).map(({ title }) => title);
  expect(titles([])).toEqual([]);
  expect(titles([{ key: "learners", severity: "info" }])).toEqual([
    "Only one node votes, so the pool stops if that node fails.",
  ]);
});

test("what awaits approval in any coin is listed once, with its amount and a link", async () => {
  const sale = (id: number, provider: string, net: string, currency: string) => ({
    ...GATEWAYS.open_sales[0],
    ...{ id, provider, net, currency, awaits_approval: id !== 9 },
  });
  const open_sales = [
    sale(2, "paypal", "19.78", "USD"),
    sale(3, "stripe", "700", "JPY"),
    sale(4, "stripe", "800", "JPY"),
    sale(9, "paypal", "5.00", "USD"),
  ];
  const finding = { key: "a", severity: "warning", summary: "#2", runbook: "SaleApprovalWanted" };
  const dozen = { name: "dozen", display_name: "Dozen", symbol: "DZN", decimals: 12 };
  const payout = {
    id: 7,
    awaits_approval: true,
    payees: 2,
    moved: [],
    transfer_atomic: "1000000000001",
  };
  renderPanel(
    <Overview />,
    {
      ...QUIET,
      "/admin/v1/health": { ...HEALTH, findings: [finding] },
      "/admin/v1/gateways": { ...GATEWAYS, open_sales },
      "/admin/v1/users": { items: [{ name: "new" }], next_after: null },
      "/admin/v1/coins": { coins: [...recorded("/api/v1/coins").coins, dozen] },
      "/admin/v1/coins/dozen/": 503,
      "/admin/v1/coins/dozen/gateways": QUIET["/admin/v1/gateways"],
      "/admin/v1/coins/dozen/status": { open_payouts: [payout] },
    },
    { operator: { has_second_factor: false, site_url: "https://pool.example" } },
  );
  const tasks = {
    "Payout 7 needs approval: 1.000000000001 DZN to 2 recipients.": "/coins/dozen/panel/payouts",
    "1 PayPal payment of 19.78 USD needs approval.": "/panel/payouts",
    "2 Stripe payments of 1,500 JPY in total need approval.": "/panel/payouts",
    "Your account is protected only by a password.": "https://pool.example/account/settings",
    "1 account needs approval.": "/panel/accounts?tab=pending",
  };
  for (const [text, target] of Object.entries(tasks)) expect(await targetOf(text)).toBe(target);
  expect((await region("To do")).getAllByRole("listitem")).toHaveLength(5);
  const folded = Object.keys(tasks).filter((text) => screen.getByText(text).closest("details"));
  expect(folded).toEqual(["Your account is protected only by a password."]);
});

test("alarms that reach nobody are a task that says where to add a channel", async () => {
  const findings = [{ key: "no_channel", severity: "info", node_id: null, summary: "none" }];
  renderPanel(<Overview />, { ...QUIET, "/admin/v1/health": { ...HEALTH, findings } });
  (await task(todo.noChannel.title)).getByText(/Account > Alerts/);
});

test("a new pool's missing steps each lead to where they are done", async () => {
  const nodes = [
    {
      id: 1,
      role: "leader",
      vitals: { daemons: [], gauges: { certificates: [], backup_at_ms: 1 } },
    },
  ];
  const public_name_problems = ["node 2 has no public name"];
  const health = {
    findings: [],
    cluster: { nodes },
    public_name_problems,
    lacks_backup_copy: true,
  };
  const operator = { has_contact: false };
  renderPanel(<Overview />, { ...QUIET, "/admin/v1/health": health }, { operator });
  expect(await targetOf(todo.contact)).toBe("/panel/branding");
  const keys = { [todo.publicNames]: /miner_host =/, [todo.remoteBackups]: /\[backup\.remote\]/ };
  for (const [title, key] of Object.entries(keys)) {
    fireEvent.click((await task(title)).getByText("Show steps"));
    await screen.findByText(key);
  }
});

test("an offline node is one sentence, with its cause folded", async () => {
  const summary = "connection refused (os error 111)";
  const findings = [{ key: "1/a", severity: "warning", node_id: 1, summary, runbook: "NodeDown" }];
  const nodes = [{ id: 2, role: "follower", serving: true }];
  renderPanel(<Overview />, {
    ...QUIET,
    "/admin/v1/health": { ...HEALTH, findings, cluster: { nodes } },
  });
  const row = await task("Node 1 is offline. Mining continues.");
  expect(row.getByText(/os error 111/).closest("details")?.open).toBe(false);
});

test.each([
  [false, false, []],
  [true, false, ["No node admits XELIS miners."]],
  [false, true, ["XELIS payouts are delayed."]],
  [true, true, ["No node admits XELIS miners.", "XELIS payouts are delayed."]],
])(
  "stopped mining (%s) and delayed payouts (%s) are stated as %j",
  async (is_mining_stopped, are_payouts_delayed, expected) => {
    const findings = [{ key: "1/a", severity: "warning", node_id: 1, runbook: "NodeDown" }];
    const nodes = [
      { id: 2, role: "leader", reachable: true, serving: true, drain_phase: "drained" },
    ];
    renderPanel(<Overview />, {
      ...QUIET,
      "/admin/v1/health": {
        ...HEALTH,
        is_mining_stopped,
        are_payouts_delayed,
        findings,
        cluster: { nodes },
      },
    });
    await screen.findByText(`Node 1 is offline.${is_mining_stopped ? "" : " Mining continues."}`);
    screen.getByText("Under maintenance");
    const shown = () => screen.queryAllByText(/No node admits|are delayed/);
    await waitFor(() => expect(shown().map((one) => one.textContent)).toEqual(expected));
  },
);

test("a delayed provider is named", async () => {
  const verdict = { are_payouts_delayed: true, delayed_methods: ["stripe"] };
  renderPanel(<Overview />, {
    ...QUIET,
    "/admin/v1/health": { ...HEALTH, ...verdict },
  });
  await screen.findByText("XELIS payouts through Stripe are delayed.");
});

test("the figures are those of the day, the month and the newest wallet balance", async () => {
  const overview = recorded("/admin/v1/overview");
  const today = Math.floor(recorded("/admin/v1/operator").now_ms / SPAN.DAY);
  const [day] = recorded("/admin/v1/income").days;
  const node = (id: number, wallet_atomic: string, wallet_at_ms: number) => ({
    id,
    role: "follower",
    vitals: { daemons: [], gauges: { certificates: [], wallet_atomic, wallet_at_ms } },
  });
  const nodes = [node(1, "710000000", 1), node(2, "839000000", 3), node(3, "838000000", 2)];
  const span = { ...overview.series.items.at(-1), shares: 95, rejects: { stale: 3, duplicate: 2 } };
  renderPanel(<Overview />, {
    ...QUIET,
    "/admin/v1/health": { ...HEALTH, cluster: { nodes } },
    "/admin/v1/overview": {
      ...overview,
      series: { ...overview.series, items: [span] },
      recent_blocks: { found: 9, orphaned: 1, expected_milli: 12_000 },
      payouts: { ...overview.payouts, paused_reason: "audit" },
    },
    "/admin/v1/income": {
      days: [
        { ...day, day: today - 1, net_atomic: "100000000" },
        { ...day, day: today, net_atomic: "25000000" },
      ],
    },
  });
  const figures = {
    Luck: /75%9 found, 1 orphaned, 12\.0 expected/,
    "Next payout": /Paused/,
    "Rejected shares": /5\.0%5 of 100 in/,
    "Income today (UTC)": /0\.25XEL≈ \D*25\.00/,
    "Income in 30 days": /1\.25XEL≈ \D*125\.00/,
    Wallet: /8\.39XEL/,
  };
  for (const [name, text] of Object.entries(figures))
    await waitFor(() => expect(screen.getByRole("region", { name }).textContent).toMatch(text));
});

test("the nodes' roles disappear when they can no longer be read", async () => {
  let response: unknown = { ...HEALTH, cluster: { nodes: [{ id: 1, role: "leader" }] } };
  const { queryClient } = renderPanel(<Overview />, {
    ...QUIET,
    "/admin/v1/health": () => response,
  });
  await screen.findByText("Leader");
  response = 503;
  await act(() => queryClient.invalidateQueries());
  await waitFor(() => expect(screen.queryByText("Leader")).toBeNull());
});
