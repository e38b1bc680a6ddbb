import { fireEvent, screen } from "@testing-library/react";
import type { ReactNode } from "react";
import { expect, test } from "vitest";
import { submit as confirm, renderPanel, set } from "@/testing/panel";
import type { MockResponses } from "@/testing/render";
import { Bans } from "./bans";
import { Workers } from "./workers";

const MINER = "xet:alice";
const NO_BANS = { bans: [], broad: [], of_this_node: [] };

/** Renders for support staff, and returns a function that submits the dialog and gives the request. */
function renderAsSupport(element: ReactNode, responses: MockResponses) {
  const may_post = ["/admin/v1/bans", "/admin/v1/bans/lift"];
  const { requests } = renderPanel(element, responses, { operator: { role: "support", may_post } });
  return async (confirmation: string) => {
    confirm("abuse");
    await screen.findByText(confirmation, { selector: "[role=status] *" });
    return requests.find(({ method }) => method === "POST")?.body;
  };
}

test.each([
  ["worker", { address: MINER, worker: "attic" }],
  ["address", { address: MINER }],
  ["203.0.113.7", { network: "203.0.113.7" }],
])("a worker's row bans %s and nothing else", async (scope, target) => {
  const attic = {
    name: "attic",
    state: "ok",
    state_detail: "",
    hashrate: 5_000,
    last_share_at_ms: null,
    sources: [{ node_id: 2, ip: "203.0.113.7", connections: 1 }],
  };
  const submit = renderAsSupport(<Workers address={MINER} />, {
    "GET /admin/v1/miners/": { items: [attic], next_after: null, unavailable_node_ids: [3] },
    "POST /admin/v1/bans": { change: "worker_banned", target: "", warning: null },
  });
  await screen.findByText("Node 2");
  screen.getByText(/^Connections to node 3 are not shown/);
  fireEvent.click(screen.getByText("Ban"));
  set("Apply to", scope);
  expect(await submit("Worker banned")).toEqual({
    ...target,
    duration_ms: 86_400_000,
    reason: "abuse",
  });
  expect(screen.queryByLabelText("Reason")).toBeNull();
});

test("the warning about an unknown worker name stays on the screen", async () => {
  const submit = renderAsSupport(<Bans address={MINER} />, {
    "GET /admin/v1/bans": NO_BANS,
    "POST /admin/v1/bans": { change: "worker_banned", target: "a.atic", warning: "never mined" },
  });
  fireEvent.click(await screen.findByText("Ban a worker"));
  set("Worker", "atic");
  await submit("Worker banned");
  expect(screen.queryByText("Warning: never mined.")).not.toBeNull();
});

test("a network ban is lifted by its network", async () => {
  const ban = { miner: null, network: "203.0.113.0/24", reason: "botnet", until_ms: 1 };
  const submit = renderAsSupport(<Bans />, {
    "GET /admin/v1/bans": { ...NO_BANS, broad: [ban] },
    "POST /admin/v1/bans": { change: "ban_lifted" },
  });
  fireEvent.click(await screen.findByText("Lift ban"));
  expect(await submit("Ban lifted")).toMatchObject({ miner: null, network: ban.network, ip: null });
});
