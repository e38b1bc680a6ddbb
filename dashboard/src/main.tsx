import { QueryClientProvider } from "@tanstack/react-query";
import { RouterProvider } from "@tanstack/react-router";
import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { noteInvitation } from "./api/invitation";
import { LiveProvider } from "./app/live-provider";
import { makeQueryClient } from "./app/query-client";
import { makeRouter } from "./app/router";
import { surviveTranslation } from "./app/translated";
import "./app/styles.css";

noteInvitation(location.search);
const queryClient = makeQueryClient();
const router = makeRouter(queryClient);
const root = document.getElementById("root");
if (root) {
  surviveTranslation(document.body);
  createRoot(root).render(
    <StrictMode>
      <QueryClientProvider client={queryClient}>
        <LiveProvider>
          <RouterProvider router={router} />
        </LiveProvider>
      </QueryClientProvider>
    </StrictMode>,
  );
}
