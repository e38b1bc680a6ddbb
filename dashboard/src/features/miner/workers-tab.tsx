import { useInfiniteQuery, useQuery } from "@tanstack/react-query";
import { minerQuery, workersQuery } from "@/api/queries";
import type { Worker } from "@/api/types";
import { WorkerLink } from "@/ui/pool/worker-link";
import { useWorkerFilter, WorkerList } from "@/widgets/worker-list";
import { WorkerTable } from "@/widgets/worker-table";

/** A shorter list needs no search. */
const SEARCHED_MIN = 10;

export function WorkersTab({ address }: { address: string }) {
  const { filter, controls } = useWorkerFilter(["active", "offline"]);
  const query = useInfiniteQuery(workersQuery(address, filter));
  const count = useQuery({ ...minerQuery(address), enabled: false }).data?.workers.count ?? 0;
  return (
    <>
      {count >= SEARCHED_MIN && (
        <div className="flex flex-wrap items-center gap-2 px-5 py-3 max-sm:px-4">{controls}</div>
      )}
      <WorkerList query={query} filter={filter}>
        {(list) => (
          <WorkerTable
            list={list}
            keyOf={({ name }) => name}
            nameCell={(worker) => <Name address={address} worker={worker} />}
          />
        )}
      </WorkerList>
    </>
  );
}

/** The name that the miner reports, and the owner's label for it. */
function Name({ address, worker }: { address: string; worker: Worker }) {
  return (
    <span translate="no" className="[overflow-wrap:anywhere]">
      <WorkerLink
        address={address}
        worker={worker.name}
        className="mr-2 font-semibold [&:any-link:hover]:text-accent"
      >
        {worker.name}
      </WorkerLink>
      {worker.label && <span className="text-muted">{worker.label}</span>}
    </span>
  );
}
