interface Worker {
  difficulty: string | null;
  sessions: readonly { difficulty: string | null; accepted: number }[];
}

/**
 * The ledger has only adjusted difficulties; a connection to this node also has a fixed one. Anyone
 * can log in under a worker's name, so a connection without a share comes last.
 */
export function shareDifficulty({ difficulty, sessions }: Worker): string | null {
  const working = sessions.find((session) => session.accepted > 0);
  return working?.difficulty ?? difficulty ?? sessions[0]?.difficulty ?? null;
}
