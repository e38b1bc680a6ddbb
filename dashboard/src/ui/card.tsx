import type { ReactNode } from "react";
import { cx } from "./cx";
import { PageTitle } from "./page-title";

/** A centred page with a single form. */
export function Card({
  title,
  intro,
  footer,
  wide = false,
  children,
}: {
  title: string;
  intro?: ReactNode;
  footer?: ReactNode;
  wide?: boolean;
  children?: ReactNode;
}) {
  return (
    <div className={cx("mx-auto w-full sm:mt-8", wide ? "max-w-[42rem]" : "max-w-[28rem]")}>
      <div className="panel flex flex-col gap-4 p-7 max-sm:p-5">
        <PageTitle title={title} intro={intro} />
        {children}
      </div>
      {footer && (
        <div className="mt-4 flex flex-wrap justify-center gap-x-6 gap-y-3 text-sm">{footer}</div>
      )}
    </div>
  );
}
