// All messages of the public pages. Account and panel messages are imported from their own files,
// so that other pages do not load them. Each folder beside this file is a translation.

export * from "./blocks";
export * from "./calculator";
export * from "./charts";
export * from "./common";
export * from "./home";
export * from "./miner";
export * from "./payouts";
export * from "./reference";
export * from "./rules";
export * from "./settings";
export * from "./signing";
export * from "./start";
export * from "./status";
