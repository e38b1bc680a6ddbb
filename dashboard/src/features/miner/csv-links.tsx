import { Download } from "lucide-react";
import { forCoin } from "@/lib/coin";
import { buttonClass } from "@/ui/button";

/** Downloads of a miner's records for spreadsheets. */
export function CsvLinks({
  address,
  files,
}: {
  address: string;
  files: (readonly [file: string, label: string])[];
}) {
  return (
    <div className="flex flex-wrap justify-end border-t border-line px-3 py-2">
      {files.map(([file, label]) => (
        <a
          key={file}
          href={forCoin(`/api/v1/miners/${address}/${file}`)}
          download
          className={buttonClass("quiet")}
        >
          <Download size={15} aria-hidden /> {label}
        </a>
      ))}
    </div>
  );
}
