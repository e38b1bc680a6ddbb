import type { ReactNode } from "react";
import { hiveos as messages } from "@/lib/messages/hiveos";
import type { FlightSheet } from "@/lib/programs";
import { CopyLine } from "@/ui/copy";

const INSTALLATION_URL = "Installation URL";

/** What to enter in HiveOS, in the order of its forms. */
export function FlightSheetFields({ sheet, miner }: { sheet: FlightSheet; miner: string }) {
  return (
    <div className="flex flex-col gap-3 text-sm">
      <p>{messages.intro}</p>
      <dl className="flex flex-wrap gap-x-8 gap-y-2" translate="no">
        {Object.entries(sheet.choices).map(([name, value]) => (
          <Field key={name} name={name}>
            <span className="font-medium">{value}</span>
          </Field>
        ))}
      </dl>
      <p>{messages.config}</p>
      <dl className="flex flex-col gap-2.5">
        {sheet.isCustom && <Field name={INSTALLATION_URL}>{messages.installation(miner)}</Field>}
        {Object.entries(sheet.config).map(([name, value]) => (
          <Field key={name} name={name}>
            <CopyLine text={value} label={messages.copy(name)} wrap />
          </Field>
        ))}
      </dl>
      <p className="text-[0.83rem] text-muted">{messages.templates}</p>
    </div>
  );
}

function Field({ name, children }: { name: string; children: ReactNode }) {
  return (
    <div>
      <dt className="eyebrow mb-0.5" translate="no">
        {name}
      </dt>
      <dd>{children}</dd>
    </div>
  );
}
