import { fireEvent, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPanel } from "@/testing/panel";
import { RunbookButton } from "./runbook";

const NODE_DOWN = `# NodeDown

1. If it is cut off, see [LinkFaulty](LinkFaulty.md#fix).
2. [Replace it](../../docs/operations/cluster.md#replace), or [restore](recovery/LostQuorum.md).`;

test("a runbook has a title in words, and each of its links leads somewhere", async () => {
  renderPanel(<RunbookButton name="NodeDown" label="Runbook" />, {
    "/admin/v1/runbooks/NodeDown": { markdown: NODE_DOWN },
    "/admin/v1/runbooks/LinkFaulty": { markdown: "Check the firewall." },
  });
  fireEvent.click(await screen.findByText("Runbook"));
  await screen.findByRole("heading", { name: "Node down" });
  expect((await screen.findAllByRole("listitem"))[1]?.textContent).toBe(
    "Replace it (raftpool help operations/cluster), or restore (raftpool help LostQuorum).",
  );
  fireEvent.click(screen.getByRole("button", { name: "Link faulty" }));
  await screen.findByText("Check the firewall.");
});

const RUNBOOKS = import.meta.glob<string>("../../../../ops/runbooks/*.md", {
  query: "?raw",
  import: "default",
  eager: true,
});

test("no runbook shows Markdown's syntax, or loses a row of a table", async () => {
  const markdown = Object.values(RUNBOOKS).join("\n");
  renderPanel(<RunbookButton name="All" label="Runbook" />, {
    "/admin/v1/runbooks/All": { markdown },
  });
  fireEvent.click(await screen.findByText("Runbook"));
  await screen.findAllByText("Meaning");
  const dialog = screen.getByRole("dialog");
  expect(dialog.textContent.match(/.{0,30}(\*\*|`|\]\(|\|-|^\s*[-#>] ).{0,30}/gm)).toBeNull();
  expect(dialog.querySelectorAll("tr")).toHaveLength(markdown.match(/^\| /gm)?.length ?? -1);
});
