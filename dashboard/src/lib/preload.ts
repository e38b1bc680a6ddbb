// Scripts that are loaded on demand are also loaded ahead of time: only the node that served the
// site can provide them, and it may be down by the time they are needed.

type Script = () => Promise<unknown>;

const pending: Script[] = [];

/** Registers a dynamic import for preloading, and returns it. */
export function preloadable<T extends Script>(script: T, scripts = pending): T {
  scripts.push(script);
  return script;
}

/**
 * Loads one script per idle period, the last registered first. A page is therefore followed by the
 * scripts that it registers, and the public pages come before those of accounts.
 */
export async function preloadScripts(whenIdle = idle, scripts = pending): Promise<void> {
  while (scripts.length > 0) {
    await whenIdle();
    // A failure is reported when the visitor opens the page.
    await scripts
      .pop()?.()
      .catch(() => {});
  }
}

const IDLE_WAIT_MAX_MS = 500;

function idle(): Promise<unknown> {
  return new Promise((resolve) => {
    // Safari has no idle callbacks.
    if (!globalThis.requestIdleCallback) setTimeout(resolve);
    else globalThis.requestIdleCallback(resolve, { timeout: IDLE_WAIT_MAX_MS });
  });
}
