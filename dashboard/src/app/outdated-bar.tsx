import { RotateCw } from "lucide-react";
import { useCallback, useEffect, useState } from "react";
import { connectionStore } from "@/api/connection";
import { isOriginUp } from "@/api/nodes";
import { useStore } from "@/api/store";
import { connection } from "@/lib/messages";
import { Button } from "@/ui/button";
import { OtherNodes } from "./other-nodes";

const AFTER_MS = [60_000, 120_000] as const;
const INPUT = ["pointerdown", "keydown", "scroll"] as const;

/**
 * Offers a reload when the pool runs another version, and reloads by itself if the page is idle.
 */
export function OutdatedBar() {
  const { isOutdated } = useStore(connectionStore);
  const [isDown, setDown] = useState(false);
  // During a rolling upgrade, the node that served the page may be the one that is restarting.
  const reload = useCallback(async () => {
    if (await isOriginUp()) location.reload();
    else setDown(true);
  }, []);
  useEffect(() => {
    if (!isOutdated) return;
    const [low, high] = AFTER_MS;
    // Jitter, so that not all open pages reload at once.
    const after_ms = low + Math.random() * (high - low);
    let timer = setTimeout(reload, after_ms);
    const postpone = () => {
      clearTimeout(timer);
      timer = setTimeout(reload, after_ms);
    };
    for (const name of INPUT) window.addEventListener(name, postpone, { passive: true });
    return () => {
      clearTimeout(timer);
      for (const name of INPUT) window.removeEventListener(name, postpone);
    };
  }, [isOutdated, reload]);
  if (!isOutdated) return null;
  return (
    <div
      role="status"
      className="flex flex-wrap items-center justify-center gap-3 bg-accent-soft px-4 py-1.5 text-sm"
    >
      {connection.newVersion}
      <Button onClick={reload} className="min-h-8">
        <RotateCw size={14} aria-hidden /> {connection.reload}
      </Button>
      {isDown && <OtherNodes />}
    </div>
  );
}
