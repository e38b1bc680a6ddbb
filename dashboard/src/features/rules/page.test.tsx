import { screen } from "@testing-library/react";
import { expect, test } from "vitest";
import { rules } from "@/lib/messages";
import { openSite } from "@/testing/coins";
import { recorded } from "@/testing/recorded";

test.each([
  [["pplns", "solo"], ["scheme=solo"], true],
  [["pplns"], null, false],
])(
  "with the schemes %o, only what the pool offers is described",
  async (names, options, has_gateways) => {
    const pool = recorded("/api/v1/pool");
    const schemes = names.map((name) => ({ name, fee_bps: 100, is_default: name === "pplns" }));
    const settings = { ...pool.settings, schemes, has_gateways };
    await openSite("/rules", [], { "/api/v1/pool": { ...pool, settings } });
    await screen.findByText(rules.questions.proof);
    expect(document.body.textContent?.match(/scheme=\w+/g)).toEqual(options);
    expect(screen.queryByText(rules.questions.fiat) !== null).toBe(has_gateways);
  },
);
