import { fireEvent, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { OF_OWNED, sectionOf, settingsOf, showOwned } from "@/testing/owner";
import { problem, type RecordedRequest } from "@/testing/render";

const section = () => sectionOf("Worker labels");
const LABEL_OF_RIG1 = `${OF_OWNED}/workers/rig1/label`;

function shown(settings = settingsOf()) {
  const view = showOwned({
    settings,
    answers: {
      [`PUT ${LABEL_OF_RIG1}`]: ({ body }: RecordedRequest) => {
        const { label } = body as { label: string };
        const labels = label === "" ? [] : [{ worker: "rig1", label }];
        view.kept.settings = settingsOf({ labels });
        return view.kept.settings;
      },
    },
  });
  return view;
}

async function edit(text: string) {
  const labels = await section();
  fireEvent.click(await labels.findByRole("button", { name: "Edit label for rig1" }));
  const field = labels.getByLabelText("Label for rig1");
  expect(document.activeElement).toBe(field);
  fireEvent.change(field, { target: { value: text } });
  return { labels, field };
}

test("a label is edited in place, and the focus returns to its button", async () => {
  const { changes } = shown();
  const { labels, field } = await edit(" Cellar, left ");
  fireEvent.submit(field);
  expect(await labels.findByText("Cellar, left")).toBeTruthy();
  const button = labels.getByRole("button", { name: "Edit label for rig1" });
  expect(document.activeElement).toBe(button);
  expect(changes()).toMatchObject([
    { method: "PUT", path: LABEL_OF_RIG1, body: { label: "Cellar, left" } },
  ]);
});

test("an empty text removes a label", async () => {
  shown(settingsOf({ labels: [{ worker: "rig1", label: "Cellar" }] }));
  const { labels, field } = await edit("");
  fireEvent.submit(field);
  await waitFor(() => expect(labels.getAllByText("none")).toHaveLength(2));
  expect(labels.queryByText("Cellar")).toBeNull();
});

test("the owner sees the whole name beside the listed one", async () => {
  shown(settingsOf({ hidden_names: [{ worker: "rig1", whole_name: "Tr0ub4dor-2024" }] }));
  const { labels } = await edit("");
  expect(labels.getByText("Tr0ub4dor-2024").closest("td")?.textContent).toContain("rig1");
});

test("Escape leaves a label as it was", async () => {
  const { changes } = shown();
  const { labels, field } = await edit("never mind");
  fireEvent.keyDown(field, { key: "Escape" });
  expect(labels.queryByLabelText("Label for rig1")).toBeNull();
  expect(changes()).toEqual([]);
});

test("a label that is too long is rejected at its field and not sent", async () => {
  const { changes } = shown();
  const { labels, field } = await edit("x".repeat(65));
  expect(labels.getByRole("alert").textContent).toBe("Too long: 65 bytes (maximum 64).");
  fireEvent.submit(field);
  expect(changes()).toEqual([]);
});

test("a rejected label stays in its field, with an explanation", async () => {
  showOwned({ answers: { [`PUT ${LABEL_OF_RIG1}`]: problem(400, "refused", "too many labels") } });
  const { labels, field } = await edit("Cellar");
  fireEvent.submit(field);
  expect((await labels.findByRole("alert")).textContent).toContain("too many labels");
  expect(field).toHaveProperty("value", "Cellar");
});

test("the label of an inactive worker can be removed", async () => {
  showOwned({ settings: settingsOf({ labels: [{ worker: "old", label: "Attic" }] }) });
  const labels = await section();
  expect(await labels.findByText("Attic")).toBeTruthy();
  expect(labels.getByRole("button", { name: "Edit label for old" })).toBeTruthy();
});

test("only an offline worker can be retired, and then leaves the list", async () => {
  const items = [
    { name: "rig1", state: "ok" },
    { name: "old", state: "offline" },
  ];
  showOwned({
    answers: {
      [`${OF_OWNED}/workers`]: () => ({ items, next_after: null }),
      [`PUT ${OF_OWNED}/workers/old/retired`]: () => {
        items.pop();
        return new Response(null, { status: 204 });
      },
    },
  });
  const labels = await section();
  fireEvent.click(await labels.findByRole("button", { name: "Retire old" }));
  expect(labels.queryByRole("button", { name: "Retire rig1" })).toBeNull();
  await waitFor(() => expect(labels.queryByText("old")).toBeNull());
});
