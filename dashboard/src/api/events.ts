// The event stream: one per tab, for all topics that its components subscribe to. Event IDs are log
// indexes, so another node resumes exactly where the last one stopped. A hidden tab has no stream.

import { forCoin } from "@/lib/coin";
import { createDecoder } from "./compact";
import { changeConnection, noteReceived } from "./connection";
import { currentBase, knownBases, leaveBase } from "./nodes";

export const PATH = "/api/v1/events";
const EVENTS = [
  "hello",
  "ping",
  "reset",
  "pool",
  "blocks",
  "payouts",
  "nodes",
  "miner",
  "subjects",
] as const;
export type EventName = (typeof EVENTS)[number];
export type EventHandler = (name: EventName, data: unknown) => void;

/** The first retry goes to another node almost immediately; later ones back off. */
const FIRST_PAUSE_MS = [150, 500] as const;
const PAUSE_MS = [2_000, 4_000] as const;
/** After this many consecutive failures, the page falls back to polling. */
const FAILURES_BEFORE_POLLING = 3;
/** Nodes send "ping" every 15 seconds, so a stream that is idle for this long is dead. */
const IDLE_TIMEOUT_MS = 40_000;
/** Batches the topic changes of a navigation. */
const SETTLE_MS = 30;

export class EventStream {
  private source: EventSource | null = null;
  private readonly topics = new Map<string, number>();
  private lastId = "";
  private failures = 0;
  private retry: ReturnType<typeof setTimeout> | undefined;
  private watchdog: ReturnType<typeof setTimeout> | undefined;
  private openTopics = "";
  private decode = createDecoder();
  private readonly onVisibilityChange = () => this.schedule(SETTLE_MS);

  constructor(
    private readonly handle: EventHandler,
    private readonly random: () => number = Math.random,
  ) {
    document.addEventListener("visibilitychange", this.onVisibilityChange);
  }

  /** Subscribes to a topic until the returned function is called. */
  subscribe(topic: string): () => void {
    this.topics.set(topic, (this.topics.get(topic) ?? 0) + 1);
    this.schedule(SETTLE_MS);
    return () => {
      const count = (this.topics.get(topic) ?? 1) - 1;
      if (count > 0) this.topics.set(topic, count);
      else this.topics.delete(topic);
      this.schedule(SETTLE_MS);
    };
  }

  /** Closes the stream permanently. */
  stop(): void {
    document.removeEventListener("visibilitychange", this.onVisibilityChange);
    clearTimeout(this.retry);
    this.close();
  }

  private schedule(after_ms: number): void {
    clearTimeout(this.retry);
    this.retry = setTimeout(() => this.open(), after_ms);
  }

  private open(): void {
    const topics = [...this.topics.keys()].sort().join(",");
    if (topics === "" || document.hidden) {
      this.close();
      return;
    }
    if (this.source && topics === this.openTopics) return;
    this.close();
    this.openTopics = topics;
    const base = currentBase.get();
    const query = new URLSearchParams({ compact: "true", topics });
    if (this.lastId !== "") query.set("last_event_id", this.lastId);
    const source = new EventSource(`${base}${forCoin(PATH)}?${query}`);
    this.source = source;
    this.decode = createDecoder();
    this.watch(base);
    for (const name of EVENTS) {
      source.addEventListener(name, (event) => this.receive(base, name, event));
    }
    source.addEventListener("error", () => {
      if (this.source === source) this.fail(base);
    });
  }

  private receive(base: string, name: EventName, event: MessageEvent<string>): void {
    if (event.lastEventId !== "") this.lastId = event.lastEventId;
    this.failures = 0;
    this.watch(base);
    const data = parsed(event.data);
    try {
      // An event that cannot be parsed is skipped; the page can still load its data.
      if (data !== undefined) this.handle(name, this.decode(name, data));
    } finally {
      // The node has responded, even if the page fails to apply the event.
      noteReceived({ state: "live" });
    }
  }

  /** The browser would reconnect to the dead node, so the stream is reopened on another one. */
  private fail(base: string): void {
    this.close();
    leaveBase(base);
    this.failures += 1;
    const isPolling = this.failures >= Math.max(FAILURES_BEFORE_POLLING, knownBases());
    changeConnection({ state: isPolling ? "polling" : "reconnecting" });
    const [low, high] = this.failures === 1 ? FIRST_PAUSE_MS : PAUSE_MS;
    this.schedule(low + this.random() * (high - low));
  }

  private watch(base: string): void {
    clearTimeout(this.watchdog);
    this.watchdog = setTimeout(() => this.fail(base), IDLE_TIMEOUT_MS);
  }

  private close(): void {
    clearTimeout(this.watchdog);
    this.source?.close();
    this.source = null;
    this.openTopics = "";
  }
}

function parsed(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
