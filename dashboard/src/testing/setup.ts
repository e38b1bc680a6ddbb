// What jsdom lacks and pages use, and a clean page after each test. These are set and not stubbed,
// because all stubs are removed after each test.

import { cleanup, configure } from "@testing-library/react";
import { afterEach, vi } from "vitest";
import { forgetInvitation } from "@/api/invitation";
import { forgetNodes } from "@/api/nodes";
import { forgetSessions } from "@/api/session";
import { DEFAULT_ADAPTER } from "@/coins";
import { DEFAULT_COIN, selectCoin } from "@/lib/coin";

// The deadline only ends a hung wait; tests do not set their own.
configure({ asyncUtilTimeout: 60_000 });

afterEach(() => {
  vi.unstubAllGlobals();
  cleanup();
  localStorage.clear();
  // Files share their modules: the node that one left would be the one the next begins with.
  forgetNodes();
  forgetSessions();
  forgetInvitation();
  selectCoin(DEFAULT_COIN, DEFAULT_ADAPTER);
  history.replaceState(null, "", "/");
  sessionStorage.clear();
});

const NodeRequest = globalThis.Request;

Object.assign(globalThis, {
  matchMedia: (query: string) => ({
    matches: false,
    media: query,
    addEventListener: () => {},
    removeEventListener: () => {},
  }),
  ResizeObserver: class {
    observe() {}
    unobserve() {}
    disconnect() {}
  },
  scrollTo: () => {},
  // jsdom brings an AbortSignal of its own, which the Request of Node does not take.
  Request: class extends NodeRequest {
    constructor(input: RequestInfo | URL, { signal: _, ...init }: RequestInit = {}) {
      super(input, init);
    }
  },
});

Element.prototype.scrollIntoView = () => {};

// The one that is open is the one with the attribute, which is all that tests look at.
Object.assign(HTMLDialogElement.prototype, {
  showModal(this: HTMLDialogElement) {
    this.open = true;
  },
  close(this: HTMLDialogElement) {
    this.open = false;
    this.dispatchEvent(new Event("close"));
  },
});
