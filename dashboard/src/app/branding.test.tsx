import { act, fireEvent, screen, waitFor } from "@testing-library/react";
import { afterEach, expect, test } from "vitest";
import type { Branding } from "@/api/branding";
import { setOwnAddress } from "@/lib/own-address";
import { OWNED } from "@/testing/owner";
import { renderPage, serve } from "@/testing/render";
import { PageTitle } from "@/ui/page-title";
import { AnnouncementBanner, DocumentBranding } from "./branding";
import { Footer } from "./footer";
import { Header } from "./header";

const COLOURS = { accent: "#1d4ed8", soft: "#e8edfb" };
const ACME: Branding = {
  name: "Acme Hash",
  logo_path: "/api/v1/branding/logo/01",
  palette: { light: COLOURS, dark: COLOURS },
  headline: null,
  announcement: "<b>Maintenance</b>",
  links: [{ label: "Chat", url: "https://chat.example/" }],
  has_terms: true,
};

afterEach(() => {
  document.head.replaceChildren();
});

function open() {
  renderPage(
    <>
      <DocumentBranding />
      <AnnouncementBanner />
      <Header />
      <PageTitle title="Blocks" />
      <Footer />
    </>,
  );
}

test("embedded branding is shown as text without a request", async () => {
  const data = { id: "branding", type: "application/json", text: JSON.stringify(ACME) };
  document.head.append(Object.assign(document.createElement("script"), data));
  const requests = serve({});
  open();
  await screen.findByText("<b>Maintenance</b>");
  await waitFor(() => expect(document.title).toBe("Blocks · Acme Hash"));
  expect(document.querySelector("header img")?.getAttribute("src")).toBe(ACME.logo_path);
  expect(document.documentElement.style.getPropertyValue("--brand-light")).toBe("#1d4ed8");
  expect(screen.getByText("Chat").getAttribute("href")).toBe("https://chat.example/");
  expect(screen.getByText("Terms of service").getAttribute("href")).toBe("/terms");
  expect(requests.map(({ path }) => path)).not.toContain("/api/v1/branding");
});

test("a page without embedded branding requests it", async () => {
  serve({ "/api/v1/branding": ACME });
  open();
  await screen.findByRole("link", { name: "Acme Hash" });
  await waitFor(() => expect(document.title).toBe("Blocks · Acme Hash"));
});

test.each([
  ["healthy", [true], /Online$/],
  ["degraded", [false], /Offline$/],
  ["degraded", [true, false, true], /2\/3 nodes$/],
])("the status dot of a %s pool with the nodes %j says %s", async (health, nodes, name) => {
  const items = nodes.map((serving, id) => ({ id, serving }));
  serve({ "/api/v1/nodes": { health, is_mining_stopped: !nodes.includes(true), items } });
  open();
  fireEvent.click(await screen.findByRole("button", { name }));
  expect(screen.getByRole("dialog").querySelector("a")?.getAttribute("href")).toBe("/status");
});

test("the header's search opens a miner, and My miner leads only to the visitor's own", async () => {
  serve({});
  const { router } = renderPage(<Header />);
  fireEvent.click(await screen.findByRole("button", { name: "Search" }));
  const field = await screen.findByRole<HTMLInputElement>("textbox");
  expect(document.activeElement).toBe(field);
  fireEvent.change(field, { target: { value: OWNED } });
  fireEvent.submit(field.form as HTMLFormElement);
  const path = `/miner/${OWNED}`;
  await waitFor(() => expect(decodeURIComponent(router.state.location.pathname)).toBe(path));
  await waitFor(() => expect(screen.queryByRole("dialog")).toBeNull());
  expect(screen.queryByText("My miner")).toBeNull();
  act(() => setOwnAddress(OWNED));
  expect(decodeURIComponent(screen.getByText("My miner").getAttribute("href") ?? "")).toBe(path);
});
