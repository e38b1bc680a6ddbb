import { useQuery } from "@tanstack/react-query";
import { client, dataOf } from "@/api/client";
import { terms as messages } from "@/lib/messages/terms";
import { PageTitle } from "@/ui/page-title";
import { Loaded, RowsSkeleton } from "@/ui/panel";

export default function TermsPage() {
  const query = useQuery({
    queryKey: ["terms"],
    changesWith: ["branding"],
    queryFn: ({ signal }) => dataOf(client.GET("/api/v1/branding/terms", { signal })),
  });
  return (
    <div className="flex max-w-[48rem] flex-col gap-5">
      <PageTitle title={messages.title} />
      <Loaded query={query} skeleton={<RowsSkeleton rows={6} cells={1} />}>
        {({ lines }) => (
          <p className="panel p-6 leading-relaxed whitespace-pre-wrap max-sm:p-4">
            {lines.join("\n") || messages.none}
          </p>
        )}
      </Loaded>
    </div>
  );
}
