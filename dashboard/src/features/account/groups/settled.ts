import { useEffect, useState } from "react";

const PAUSE_MS = 250;

/** What is being typed, as of the last pause: not every letter is worth a question to the node. */
export function useSettled(typed: string): string {
  const [settled, setSettled] = useState(typed);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(typed), PAUSE_MS);
    return () => clearTimeout(timer);
  }, [typed]);
  return settled;
}
