import { Link } from "@tanstack/react-router";
import type { ReactNode } from "react";
import { cx } from "../cx";

/** As the last part of a path, these names would lead to another page. */
const WITHOUT_PAGE = ["", ".", ".."];

/** A link to a worker's page, or only its text if no URL can name the worker. */
export function WorkerLink({
  address,
  worker,
  className,
  children,
}: {
  address: string;
  worker: string;
  className: string;
  children: ReactNode;
}) {
  if (WITHOUT_PAGE.includes(worker)) return <span className={className}>{children}</span>;
  return (
    <Link
      to="/miner/$address/$worker"
      params={{ address, worker }}
      className={cx(className, "hover:underline")}
    >
      {children}
    </Link>
  );
}
