import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { captureInvitation } from "./api/invitation";
import { LiveProvider } from "./app/live-provider";
import { openCoin } from "./app/open-coin";
import { isOfPanel } from "./app/pages";
import { createQueryClient } from "./app/query-client";
import { createAppRouter } from "./app/router";
import { surviveTranslation } from "./app/translated";
import { language } from "./lib/messages";
import { preloadScripts } from "./lib/preload";
import { Failed } from "./ui/panel";
import "./app/styles.css";

/** The browser is also idle while the first page waits for its data, which must not be delayed. */
const PRELOAD_AFTER_MS = 2_000;

document.documentElement.lang = language.tag;
captureInvitation(location.search);
const queryClient = createQueryClient();
const container = document.getElementById("root");
if (container) {
  surviveTranslation(document.body);
  const root = createRoot(container);
  openCoin(queryClient)
    .then(
      (basepath) =>
        root.render(
          <StrictMode>
            <QueryClientProvider client={queryClient}>
              <LiveProvider>
                <RouterProvider router={createAppRouter(queryClient, basepath)} />
              </LiveProvider>
            </QueryClientProvider>
          </StrictMode>,
        ),
      (error: Error) =>
        root.render(
          <main>
            <Failed error={error} onRetry={() => location.reload()} />
          </main>,
        ),
    )
    .then(() => {
      if (isOfPanel(location.pathname)) return;
      // The browser tests wait for the mark.
      setTimeout(
        () => preloadScripts().then(() => performance.mark("preloaded")),
        PRELOAD_AFTER_MS,
      );
    });
}
