import { fireEvent, render, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { PageQr } from "./page-qr";

test("the QR code opens in a dialog and depends on the URL", async () => {
  const draw = async (url: string) => {
    const { unmount } = render(<PageQr url={url} label="On your phone" />);
    expect(screen.queryByRole("img")).toBeNull();
    fireEvent.click(screen.getByRole("button", { name: "On your phone" }));
    const [, path] = (await screen.findByRole("img", { name: "Show QR code" })).children;
    const drawn = path?.getAttribute("d") ?? "";
    unmount();
    return drawn;
  };
  const one = await draw("https://pool.example/start");
  expect(one.length).toBeGreaterThan(500);
  expect(await draw("https://pool.example/start?address=xel")).not.toBe(one);
});
