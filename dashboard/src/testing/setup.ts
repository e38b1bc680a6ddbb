// Polyfills for jsdom, and cleanup after each test. The polyfills are assigned instead of stubbed,
// because all stubs are removed after each test.

import { cleanup, configure } from "@testing-library/react";
import { afterEach, vi } from "vitest";
import { changeConnection } from "@/api/connection";
import { clearInvitation } from "@/api/invitation";
import { resetNodes } from "@/api/nodes";
import { resetSessions } from "@/api/session";
import { DEFAULT_ADAPTER } from "@/coins";
import { resetPoolTime } from "@/lib/clock";
import { DEFAULT_COIN, selectCoin, setDefaultCoin } from "@/lib/coin";

// The deadline only ends a hung wait; tests do not set their own.
configure({ asyncUtilTimeout: 60_000 });

afterEach(() => {
  vi.unstubAllGlobals();
  cleanup();
  localStorage.clear();
  // Test files share modules, so the next file would otherwise start on this file's node.
  resetNodes();
  resetPoolTime();
  changeConnection({ isUnreachable: false });
  resetSessions();
  clearInvitation();
  document.getElementById("default-coin")?.remove();
  setDefaultCoin(DEFAULT_COIN);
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
  // The panel opens a stream by itself. A test that needs events stubs this.
  EventSource: class extends EventTarget {
    close() {}
  },
  scrollTo: () => {},
  // jsdom has its own AbortSignal, which Node's Request rejects.
  Request: class extends NodeRequest {
    constructor(input: RequestInfo | URL, { signal: _, ...init }: RequestInit = {}) {
      super(input, init);
    }
  },
});

Element.prototype.scrollIntoView = () => {};

// Tests only check the `open` attribute.
Object.assign(HTMLDialogElement.prototype, {
  showModal(this: HTMLDialogElement) {
    this.open = true;
  },
  close(this: HTMLDialogElement) {
    this.open = false;
    this.dispatchEvent(new Event("close"));
  },
});
