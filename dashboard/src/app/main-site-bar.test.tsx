import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPage, serve } from "@/testing/render";
import { MainSiteBar } from "./main-site-bar";

test("a mining-only node links to the same page on the main site", async () => {
  serve({ "/api/v1/connect": { nodes: [], links: { main_site_url: "https://pool.example/" } } });
  renderPage(<MainSiteBar />);
  const link = await screen.findByRole("link", { name: "pool.example" });
  expect(link.getAttribute("href")).toBe("https://pool.example/");
});
