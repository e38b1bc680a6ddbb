/** The pool's logo, or the default raft. */
export function Logo({ src }: { src?: string | null }) {
  if (src) {
    return (
      <img
        src={src}
        alt=""
        width={26}
        height={26}
        className="aspect-square shrink-0 object-contain"
      />
    );
  }
  return (
    <svg width={26} height={26} viewBox="0 0 32 32" aria-hidden="true" className="shrink-0">
      <rect width="32" height="32" rx="7" className="fill-accent" />
      <g fill="none" strokeLinecap="round" className="stroke-accent-ink">
        <path strokeWidth="3.4" d="M8 10.5h13M11 16h13M8 21.5h13" />
        <path strokeWidth="1.6" d="M13 7.5v17M19 7.5v17" opacity=".65" />
      </g>
    </svg>
  );
}
