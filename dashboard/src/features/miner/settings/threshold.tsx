import { useMinimumPayout } from "@/api/minimum-payout";
import type { MinerSettings } from "@/api/ownership";
import { settings as messages } from "@/lib/messages";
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
    <Section title={messages.threshold.title} text={messages.threshold.text}>
      <MinimumPayoutForm {...useMinimumPayout(address)} settings={settings} />
    </Section>
  );
}
