import { fireEvent, screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { renderPage, serve } from "@/testing/render";
import { TotpSection } from "./totp";

test("a phone, which cannot scan its own screen, gets a link to the app", async () => {
  const uri = "otpauth://totp/pool:farm?secret=ABC";
  serve({ "/api/v1/account": { secret: "ABC", uri } });
  renderPage(<TotpSection isOn={false} onCodes={() => {}} />);
  fireEvent.click(await screen.findByText("Set up app"));
  expect((await screen.findByText("Open in authenticator app")).getAttribute("href")).toBe(uri);
});

test("the key is shown in groups of four and contains no spaces", async () => {
  serve({ "/api/v1/account": { secret: "ABCDEFGHIJ", uri: "otpauth://totp/pool" } });
  renderPage(<TotpSection isOn={false} onCodes={() => {}} />);
  fireEvent.click(await screen.findByText("Set up app"));
  expect((await screen.findByText("EFGH")).parentElement?.textContent).toBe("ABCDEFGHIJ");
});
