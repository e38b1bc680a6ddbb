/** The trend of an adjacent figure. The scale includes 0 and `top`. */
export function Sparkline({ values, top = 0 }: { values: readonly number[]; top?: number }) {
  const [low, high] = [Math.min(0, ...values), Math.max(top, ...values)];
  const last = values.length - 1;
  const yOf = (value: number) => 1 - (value - low) / (high - low || 1);
  const line = values.map((value, at) => `${at},${yOf(value)}`).join(" ");
  if (last < 1) return null;
  return (
    <svg
      aria-hidden="true"
      viewBox={`0 0 ${last} 1`}
      preserveAspectRatio="none"
      className="mt-auto h-9 w-full overflow-visible text-accent"
    >
      <polygon
        points={`0,${yOf(0)} ${line} ${last},${yOf(0)}`}
        className="fill-current opacity-10"
      />
      <polyline
        points={line}
        vectorEffect="non-scaling-stroke"
        strokeLinejoin="round"
        className="fill-none stroke-current stroke-[1.5]"
      />
    </svg>
  );
}
