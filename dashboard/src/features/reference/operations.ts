// The build replaces this file with its result (vite.config.mjs), so that visitors load only what the
// page shows of the document.

import { operations } from "./document";

export default operations();
