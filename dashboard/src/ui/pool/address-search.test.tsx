import { fireEvent, screen, waitFor } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPage } from "@/testing/render";
import { AddressSearch } from "./address-search";

const GOOD = "xel:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqnkdufz";

async function submit(text: string) {
  const page = renderPage(<AddressSearch prefix="xel" />);
  const field = await screen.findByLabelText("Find a miner by address");
  fireEvent.change(field, { target: { value: text } });
  fireEvent.click(screen.getByRole("button", { name: /Show miner/ }));
  return { ...page, field };
}

test.each([
  ["a valid address", `  ${GOOD} `],
  ["a username with a worker", `${GOOD}.rig1`],
  ["a username with a scheme and a difficulty", `solo:${GOOD}+5000.rig.1`],
])("%s opens the miner's page", async (_, typed) => {
  const { router } = await submit(typed);
  await waitFor(() =>
    expect(decodeURIComponent(router.state.location.pathname)).toBe(`/miner/${GOOD}`),
  );
});

test("a mistyped address is reported before anything is sent", async () => {
  const { router, field } = await submit(GOOD.replace("vs3", "vs4"));
  expect((await screen.findByRole("alert")).textContent).toContain("checksum");
  expect(field.getAttribute("aria-invalid")).toBe("true");
  expect(router.state.location.pathname).toBe("/");
});

test("an address of another network is reported as such", async () => {
  await submit("xet:vs3mfyywt0fjys0rgslue7mm4wr23xdgejsjk0ld7f2kxng4d4nqqt98v9u");
  expect((await screen.findByRole("alert")).textContent).toContain("different network");
});
