import { fireEvent, screen, within } from "@testing-library/react";
import { expect, test } from "vitest";
import { start } from "@/lib/messages";
import { openSite } from "@/testing/coins";

test("the command suits the hardware and fails over, and unserved miners are not offered", async () => {
  const nodes = ["a", "b"].map((host, id) => ({
    id,
    api_url: null,
    endpoints: [{ protocol: "stratum", host, port: 1, encryption: "plain" }],
  }));
  await openSite("/start", [], { "/api/v1/connect": { nodes, links: {} } });
  const panel = within(await screen.findByRole("region", { name: start.command.title }));
  const offered = () => screen.getByLabelText<HTMLSelectElement>(start.program).options;
  expect(panel.getByRole("code").textContent).toMatch(/--pool a:1,b:1 .* --disable-cpu$/);
  expect([...offered()].map(({ value }) => value)).toEqual(["srbminer", "rigel"]);
  fireEvent.click(screen.getByLabelText("CPU"));
  expect(panel.getByRole("code").textContent).toMatch(/--pool a:1,b:1 .* --disable-gpu$/);
  expect([...offered()].map(({ value }) => value)).toEqual(["srbminer", "tnn", "raftpool"]);
});

const at = (host: string | null, port = 1) => ({
  protocol: "stratum",
  host,
  port,
  encryption: "plain",
});

test.each([
  [[[at(null)], [at(null)], [at(null)]], ["localhost:1"]],
  [
    [[at("a")], [at("A")], [at("b")]],
    ["a:1", "b:1"],
  ],
  [
    [[at("localhost")], [at(null)], [at(null, 2)]],
    ["localhost:1", "localhost:2"],
  ],
  [[[], [at("b")], []], ["b:1"]],
])("no address is its own backup: %j", async (offered, addresses) => {
  const nodes = offered.map((endpoints, id) => ({ id, api_url: null, endpoints }));
  await openSite("/start", [], { "/api/v1/connect": { nodes, links: {} } });
  const command = within(await screen.findByRole("region", { name: start.command.title }));
  expect(command.getByRole("code").textContent).toContain(`--pool ${addresses.join(",")} `);
  const table = within(screen.getByRole("region", { name: start.endpoints.title }));
  expect(table.getAllByText(/:\d$/).map((cell) => cell.textContent)).toEqual(addresses);
  fireEvent.click(screen.getByLabelText("CPU"));
  fireEvent.change(screen.getByLabelText(start.program), { target: { value: "tnn" } });
  expect(command.queryAllByText(start.command.backup)).toHaveLength(addresses.length - 1);
  expect(table.queryAllByText(start.endpoints.intro)).toHaveLength(addresses.length - 1);
});
