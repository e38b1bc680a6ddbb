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
