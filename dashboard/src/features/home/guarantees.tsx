// The pool's three main guarantees, each worded for the way that this pool is set up.

import { useQuery } from "@tanstack/react-query";
import { Link, type LinkProps } from "@tanstack/react-router";
import { HandCoins, type LucideIcon, SearchCheck, Server } from "lucide-react";
import { nodesQuery } from "@/api/queries";
import type { Nodes, Pool } from "@/api/types";
import { isPaidPerShare } from "@/lib/earnings";
import { home } from "@/lib/messages";
import { formatCount } from "@/lib/number";
import { cx } from "@/ui/cx";
import { type Interruption, useTrouble } from "@/widgets/pool-trouble";

type Guarantee = {
  icon: LucideIcon;
  title: string;
  text: string;
  linkText: string;
  link: LinkProps;
};

export function Guarantees({ pool }: { pool: Pool | undefined }) {
  const { data: nodes } = useQuery(nodesQuery);
  const { interruption, isFetched } = useTrouble();
  const guarantees = [
    shareGuarantee(pool, nodes, interruption),
    rewardGuarantee(pool),
    payoutGuarantee(pool),
  ];
  return (
    <ul
      aria-label={home.guarantees.label}
      className="panel grid divide-line max-md:divide-y md:grid-cols-3 md:divide-x"
    >
      {guarantees.map(({ icon: Icon, title, text, linkText, link }) => (
        <li key={title} className="px-5 py-3.5 text-sm max-sm:px-4 max-sm:py-2.5">
          {/* While the data loads, invisible text reserves the space. */}
          <div className={cx("flex h-full flex-col gap-1", !isFetched && "skeleton *:invisible")}>
            <h2 className="flex gap-2 font-semibold">
              <Icon size={18} aria-hidden className="shrink-0 text-accent" />
              {title}
            </h2>
            <p className="flex-1 text-muted max-sm:hidden">{text}</p>
            <Link {...link} className="link w-fit py-1 max-sm:hidden">
              {linkText}
            </Link>
          </div>
        </li>
      ))}
    </ul>
  );
}

/** A share waits for a majority of all voters, whether they are online or not, and for no learner. */
function shareGuarantee(
  pool: Pool | undefined,
  nodes: Nodes | undefined,
  interruption: Interruption,
): Guarantee {
  const { shares } = home.guarantees;
  const voters = nodes?.items.filter(({ is_voter }) => is_voter) ?? [];
  const online = voters.filter(({ reachable }) => reachable);
  const copies = Math.floor(voters.length / 2) + 1;
  const isReplicated = copies > 1;
  return {
    icon: Server,
    title: isReplicated ? shares.replicated.title : shares.single.title,
    text: isReplicated ? shares.replicated.text(copies) : shares.single.text,
    linkText:
      isReplicated && !interruption
        ? shares.online(online.length, voters.length)
        : shares.stored(formatCount(pool?.totals.shares)),
    link: { to: "/status" },
  };
}

/** A block's page has nothing to recompute for a miner who is paid per share. */
function rewardGuarantee(pool: Pool | undefined): Guarantee {
  const { rewards } = home.guarantees;
  const heading = { icon: SearchCheck, title: rewards.title };
  const scheme = pool?.settings?.schemes.find(({ is_default }) => is_default);
  if (scheme && isPaidPerShare(scheme.name)) {
    return {
      ...heading,
      text: rewards.perShare,
      linkText: rewards.shares(formatCount(pool?.totals.shares)),
      link: { to: "/api" },
    };
  }
  const blocks = pool?.totals.blocks_settled;
  return {
    ...heading,
    text: rewards.perBlock,
    linkText: blocks ? rewards.blocks(formatCount(blocks)) : rewards.help,
    link: blocks
      ? { to: "/blocks", search: { state: "settled" } }
      : { to: "/rules", hash: "proof" },
  };
}

function payoutGuarantee(pool: Pool | undefined): Guarantee {
  const { payouts } = home.guarantees;
  const count = pool?.totals.payouts;
  return {
    icon: HandCoins,
    title: payouts.title,
    text: payouts.text,
    linkText: count ? payouts.confirmed(formatCount(count)) : payouts.schedule,
    link: { to: "/payouts" },
  };
}
