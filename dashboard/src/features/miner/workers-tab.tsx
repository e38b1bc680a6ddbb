import { useInfiniteQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { workersQuery } from "@/api/queries";
import type { Worker } from "@/api/types";
import { miner } from "@/lib/messages";
import { formatCount, formatScaled } from "@/lib/number";
import { Empty, Loaded, RowsSkeleton } from "@/ui/panel";
import { useWorkerList } from "@/ui/pool/worker-list";
import { WorkerTable } from "@/ui/pool/worker-table";

const messages = miner.workers;
const DETAILS = [
  {
    name: messages.columns.difficulty,
    cell: ({ difficulty, state }: Worker) => {
      if (state === "offline") return "–";
      return difficulty === null ? messages.notAdjusted : formatScaled(difficulty);
    },
  },
  { name: messages.columns.shares, cell: ({ shares }: Worker) => formatCount(shares) },
];

export function WorkersTab({ address }: { address: string }) {
  const query = useInfiniteQuery(workersQuery(address));
  const list = useWorkerList(query);
  return (
    <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={1} />}>
      {() =>
        list.workers.length === 0 ? (
          <Empty title={messages.empty} />
        ) : (
          <WorkerTable
            list={list}
            keyOf={({ name }) => name}
            nameCell={(worker) => <Name address={address} worker={worker} />}
            details={DETAILS}
          />
        )
      }
    </Loaded>
  );
}

/** The name that the miner reports, and the owner's label for it. */
function Name({ address, worker }: { address: string; worker: Worker }) {
  return (
    <span translate="no" className="[overflow-wrap:anywhere]">
      <Link
        to="/miner/$address/$worker"
        params={{ address, worker: worker.name }}
        className="mr-2 font-semibold hover:text-accent hover:underline"
      >
        {worker.name}
      </Link>
      {worker.label && <span className="text-muted">{worker.label}</span>}
    </span>
  );
}
