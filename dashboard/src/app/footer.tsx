import { useQuery } from "@tanstack/react-query";
import { Link } from "@tanstack/react-router";
import { useBranding } from "@/api/branding";
import { useLinks } from "@/api/links";
import { poolQuery } from "@/api/queries";
import { footer, language, navigation } from "@/lib/messages";

export function Footer() {
  const { data } = useQuery(poolQuery);
  const { contact } = useLinks();
  const { links, has_terms } = useBranding();
  return (
    <footer className="border-t border-line text-[0.83rem] text-muted">
      <div className="mx-auto flex max-w-[74rem] flex-wrap items-center justify-between gap-x-6 gap-y-2 px-6 py-5 max-sm:px-3.5">
        <p>{footer.promise}</p>
        <p className="flex min-w-0 flex-wrap gap-x-4 gap-y-2">
          {links.map(({ label, url }) => (
            <a
              key={`${label} ${url}`}
              href={url}
              rel="noreferrer"
              className="hover:text-ink hover:underline"
            >
              {label}
            </a>
          ))}
          {has_terms && (
            <Link to="/terms" className="hover:text-ink hover:underline">
              {footer.terms}
            </Link>
          )}
          <Link to="/rules" className="hover:text-ink hover:underline">
            {navigation.rules}
          </Link>
          <Link to="/status" className="hover:text-ink hover:underline">
            {navigation.status}
          </Link>
          <Link to="/api" className="hover:text-ink hover:underline">
            {navigation.api}
          </Link>
          {contact && (
            <a href={contact} rel="noreferrer" className="hover:text-ink hover:underline">
              {footer.contact}
            </a>
          )}
          {data && <span>{footer.version(data.node.version)}</span>}
        </p>
        {language.tag !== "en" && <p className="w-full">{language.notice}</p>}
      </div>
    </footer>
  );
}
