import type { UseQueryResult } from "@tanstack/react-query";
import type { Connect } from "@/api/types";
import { adapter } from "@/lib/coin";
import { schemes, start } from "@/lib/messages";
import { formatScaled } from "@/lib/number";
import { endpointsOf, hostPort } from "@/lib/programs";
import { Tag } from "@/ui/badge";
import { CopyButton } from "@/ui/copy";
import { Empty, Loaded, Panel, RowsSkeleton } from "@/ui/panel";
import { TableHead } from "@/ui/table-head";
import { distinctNodes } from "./nodes";

/** Every port of every node, with its initial settings. */
export function EndpointsPanel({ query }: { query: UseQueryResult<Connect> }) {
  const { columns } = start.endpoints;
  const nodes = distinctNodes(query.data?.nodes ?? [], location.hostname);
  return (
    <Panel
      title={start.endpoints.title}
      note={nodes.length > 1 ? start.endpoints.intro : start.endpoints.introSingleNode}
      flush
    >
      <Loaded query={query} skeleton={<RowsSkeleton rows={3} cells={2} />}>
        {() => {
          const rows = nodes.flatMap((node) =>
            endpointsOf(node, location.hostname).map((endpoint) => ({ node, endpoint })),
          );
          if (rows.length === 0) return <Empty title={start.endpoints.none} />;
          return (
            <table className="table table-brief">
              <TableHead
                columns={[
                  { name: columns.node },
                  { name: columns.protocol },
                  { name: columns.address },
                  { name: columns.difficulty, isNumber: true },
                ]}
              />
              <tbody>
                {rows.map(({ node, endpoint }) => (
                  <tr
                    key={`${node.id} ${endpoint.protocol} ${hostPort(endpoint)} ${endpoint.is_tls}`}
                  >
                    <td className="font-medium">
                      {[node.name ?? start.anyNode(node.id), node.region]
                        .filter(Boolean)
                        .join(", ")}
                    </td>
                    <td>
                      <span className="inline-flex items-center gap-2">
                        {adapter.protocols[endpoint.protocol] ?? endpoint.protocol}
                        {endpoint.is_tls && <Tag>{start.endpoints.tls}</Tag>}
                        {endpoint.default_scheme && (
                          <Tag>
                            {schemes.names[endpoint.default_scheme] ?? endpoint.default_scheme}
                          </Tag>
                        )}
                      </span>
                    </td>
                    <td className="col-span-2">
                      <span
                        translate="no"
                        className="inline-flex items-center gap-1 font-mono text-[0.88rem]"
                      >
                        {hostPort(endpoint)}
                        <CopyButton text={hostPort(endpoint)} label={start.endpoints.copy} />
                      </span>
                    </td>
                    <td data-detail data-align="right">
                      {formatScaled(endpoint.starting_difficulty)}
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          );
        }}
      </Loaded>
    </Panel>
  );
}
