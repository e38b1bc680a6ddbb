import type { WorkerDetail } from "@/api/types";
import { worker as messages } from "@/lib/messages";
import { formatCount, formatPercent } from "@/lib/number";
import { rejectedOf } from "@/lib/worker";
import { State } from "@/ui/badge";
import { Panel } from "@/ui/panel";
import { TableHead } from "@/ui/table-head";

/** Rejected shares by reason, each with a suggested fix. */
export function RejectedPanel({ worker }: { worker: WorkerDetail }) {
  const { columns, reasons, advice, none, title } = messages.refused;
  const rows = Object.entries(worker.rejects)
    .filter(([, count]) => count > 0)
    .sort(([, a], [, b]) => b - a);
  const all = worker.shares + rejectedOf(worker.shares, worker.rejects).count;
  if (rows.length === 0) {
    return (
      <Panel title={title}>
        <State tone="good">{none}</State>
      </Panel>
    );
  }
  return (
    <Panel title={title} flush>
      <table className="table">
        <TableHead
          columns={[
            { name: columns.reason },
            { name: columns.count, isNumber: true },
            { name: columns.part, isNumber: true },
            { name: columns.advice },
          ]}
        />
        <tbody>
          {rows.map(([reason, count]) => (
            <tr key={reason}>
              <td data-label={columns.reason} data-headline>
                {reasons[reason] ?? reason}
              </td>
              <td data-label={columns.count} data-align="right">
                {formatCount(count)}
              </td>
              <td data-label={columns.part} data-align="right">
                {formatPercent(count / all)}
              </td>
              <td className="text-muted max-sm:!block max-sm:!text-left">
                {advice[reason] ?? advice.other}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Panel>
  );
}
