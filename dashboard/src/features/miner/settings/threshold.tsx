import { useMinimumPayout } from "@/api/minimum-payout";
import type { MinerSettings } from "@/api/ownership";
import { settings as words } from "@/lib/messages";
import { MinimumPayoutForm } from "@/ui/pool/minimum-payout";
import { Section } from "@/ui/section";

export function ThresholdSection({
  address,
  settings,
}: {
  address: string;
  settings: MinerSettings;
}) {
  return (
    <Section title={words.threshold.title} text={words.threshold.text}>
      <MinimumPayoutForm {...useMinimumPayout(address)} settings={settings} />
    </Section>
  );
}
