import { useQuery } from "@tanstack/react-query";
import { accountQuery } from "@/api/account";
import { notificationSettingsQuery } from "@/api/notifications";
import { Loaded } from "@/ui/panel";
import { useAlertSearch } from "../alert-address";
import { ContactsPanel } from "./contacts-panel";
import { HistoryPanel } from "./history-panel";
import { HoursPanel } from "./hours-panel";
import { RulesPanel } from "./rules-panel";
import { SwitchesPanel } from "./switches-panel";
import { NoAddressWarning, TrackPanel } from "./tracking";

/** Notification channels, rules, quiet hours and history. */
export default function NotificationsPage() {
  const query = useQuery(notificationSettingsQuery);
  const { track } = useAlertSearch();
  const addresses = useQuery(accountQuery).data?.addresses;
  const isTracked = addresses?.some(({ address }) => address === track);
  return (
    <>
      {track && isTracked === false && <TrackPanel address={track} />}
      {!track && addresses?.length === 0 && <NoAddressWarning />}
      <ContactsPanel isPrompting={isTracked === true} />
      <Loaded
        query={query}
        skeleton={<span className="skeleton h-[40rem] w-full rounded-[10px]" />}
      >
        {({ kinds, rules, hours }) => (
          <>
            <SwitchesPanel kinds={kinds} />
            <div className="grid gap-5 max-sm:gap-4 md:grid-cols-[minmax(0,2fr)_minmax(0,1fr)]">
              <RulesPanel kinds={kinds} rules={rules} />
              <HoursPanel hours={hours} />
            </div>
          </>
        )}
      </Loaded>
      <HistoryPanel />
    </>
  );
}
