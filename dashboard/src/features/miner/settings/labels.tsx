import { useInfiniteQuery } from "@tanstack/react-query";
import type { MinerSettings } from "@/api/ownership";
import { workersQuery } from "@/api/queries";
import { settings as messages } from "@/lib/messages";
import { LoadMore } from "@/ui/load-more";
import { Empty, Loaded, RowsSkeleton } from "@/ui/panel";
import { Section } from "@/ui/section";
import { TableHead } from "@/ui/table-head";
import { LabelRow } from "./label-row";

/** A miner's workers and their labels. */
export function LabelsSection({ address, settings }: { address: string; settings: MinerSettings }) {
  const { labels } = messages;
  const query = useInfiniteQuery(workersQuery(address));
  const labelOf = new Map(settings.labels.map(({ worker, label }) => [worker, label]));
  const wholeNames = new Map(settings.hidden_names.map((it) => [it.worker, it.whole_name]));
  return (
    <Section title={labels.title} text={labels.text} wide>
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={2} />}>
        {({ pages }) => {
          const states = new Map(
            pages.flatMap((page) => page.items).map(({ name, state }) => [name, state]),
          );
          // Includes labelled workers that are on a later page or no longer mine.
          const names = [...new Set([...states.keys(), ...labelOf.keys()])];
          if (names.length === 0) return <Empty title={labels.empty} />;
          return (
            <>
              <table className="table">
                <TableHead
                  columns={[
                    { name: labels.columns.worker },
                    { name: labels.columns.label },
                    { name: labels.columns.act, isNumber: true },
                  ]}
                />
                <tbody>
                  {names.map((name) => (
                    <LabelRow
                      key={name}
                      address={address}
                      worker={name}
                      wholeName={wholeNames.get(name)}
                      label={labelOf.get(name) ?? ""}
                      isOffline={name !== "" && states.get(name) === "offline"}
                    />
                  ))}
                </tbody>
              </table>
              <LoadMore query={query} />
            </>
          );
        }}
      </Loaded>
    </Section>
  );
}
