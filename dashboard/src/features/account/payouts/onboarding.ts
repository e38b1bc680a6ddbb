// What the tab remembers while it is at Stripe's form. The ticket is useless to any other account.

const KEY = "raftpool-onboarding";

export type Onboarding = { address: string; ticket: string };

export function readOnboarding(): Onboarding | null {
  try {
    const [address, ticket] = sessionStorage.getItem(KEY)?.split(" ") ?? [];
    return address && ticket ? { address, ticket } : null;
  } catch {
    return null;
  }
}

export function storeOnboarding(onboarding: Onboarding | null): void {
  try {
    if (onboarding) sessionStorage.setItem(KEY, `${onboarding.address} ${onboarding.ticket}`);
    else sessionStorage.removeItem(KEY);
  } catch {
    // The page keeps the ticket in its state until it is left.
  }
}
