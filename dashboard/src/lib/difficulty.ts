import { workerList } from "./messages/workers";
import { formatScaled } from "./number";

type Worker = { difficulty: string | null; shares: number; work: string };

/** The ledger stores no fixed or initial difficulty, so the average of the shares stands in for it. */
export function formatDifficulty({ difficulty, shares, work }: Worker): string {
  if (difficulty !== null || shares === 0) return formatScaled(difficulty);
  return workerList.averageDifficulty(formatScaled(Number(work) / shares));
}
