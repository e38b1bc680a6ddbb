import { useQuery } from "@tanstack/react-query";
import { isOriginUp } from "@/api/nodes";
import { common } from "@/lib/messages";
import { Button } from "@/ui/button";
import { Empty } from "@/ui/panel";
import { OtherNodes } from "./other-nodes";

/** A failure of this page or of the node that served it, which must not look like a pool outage. */
export function Crashed({ error }: { error: unknown }) {
  const origin = useQuery({
    queryKey: ["origin"],
    changesWith: "nothing",
    queryFn: isOriginUp,
    gcTime: 0,
  });
  const reload = async () => {
    if ((await origin.refetch()).data) location.reload();
  };
  const isDown = origin.data === false;
  return (
    <div role="alert" className="panel">
      <Empty title={isDown ? common.nodeDown.title : common.crashed.title} isPage>
        {isDown ? (
          <OtherNodes />
        ) : (
          <>
            <p>{common.crashed.text}</p>
            <p translate="no" className="mt-2 font-mono text-xs">
              {error instanceof Error ? error.message : String(error)}
            </p>
          </>
        )}
        <Button kind="primary" className="mt-4" aria-busy={origin.isFetching} onClick={reload}>
          {common.crashed.reload}
        </Button>
      </Empty>
    </div>
  );
}
