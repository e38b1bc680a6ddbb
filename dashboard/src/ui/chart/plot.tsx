// Draws a time series. uPlot paints on a canvas, which has no CSS, so colours are read from the
// page when it draws and again when the theme changes.

import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import { LOCALE } from "@/lib/locale";
import "uplot/dist/uPlot.min.css";
import { onThemeChange } from "@/lib/theme";
import { formatClock, formatMoment } from "@/lib/time";
import { Tooltip } from "./tooltip";
import type { ChartData, Marker } from "./types";

type Colours = { accent: string; muted: string; line: string; surface: string };
/** The value under the pointer, and the pointer's position from 0 to 1. */
type Pointer = { index: number; at: number };

const MARKERS_LISTED = 3;
const MARKER_SIZE = 3.5;
/** Markers that are closer than this many pixels, plus the width of their count, are drawn as one. */
const MARKER_GAP = 20;
/** In pixels. A time label that is closer to an edge than half of its width would be cut. */
const TIME_LABEL_WIDTH = 56;
const LABEL_HEIGHT = 14;

export default function Plot({ data }: { data: ChartData }) {
  const host = useRef<HTMLDivElement>(null);
  const [hovered, setHovered] = useState<Pointer | null>(null);
  const newest = useRef(data);
  newest.current = data;
  const plot = useRef<uPlot | null>(null);

  useEffect(() => {
    const element = host.current;
    if (!element) return;
    const make = () => {
      plot.current?.destroy();
      const options = optionsFor(element, () => newest.current, setHovered);
      plot.current = new uPlot(options, valuesOf(newest.current), element);
      followFingers(plot.current);
    };
    make();
    const resize = new ResizeObserver(() => {
      plot.current?.setSize({ width: element.clientWidth, height: element.clientHeight });
    });
    resize.observe(element);
    const unfollow = onThemeChange(make);
    return () => {
      resize.disconnect();
      unfollow();
      plot.current?.destroy();
      plot.current = null;
    };
  }, []);

  useEffect(() => {
    plot.current?.setData(valuesOf(data));
  }, [data]);

  return (
    <div>
      <div ref={host} aria-hidden className="size-full overflow-hidden" />
      {hovered && <Readout data={data} {...hovered} />}
    </div>
  );
}

function pointerOf({ cursor, bbox, width }: uPlot): Pointer | null {
  const index = cursor.idx ?? null;
  if (index === null) return null;
  return { index, at: (bbox.left / devicePixelRatio + (cursor.left ?? 0)) / width };
}

function Readout({ data, index, at }: Pointer & { data: ChartData }) {
  const at_ms = data.times[index] ?? 0;
  const near = (data.markers ?? []).filter(
    (marker) => Math.abs(marker.at_ms - at_ms) <= data.step_ms / 2,
  );
  return (
    <Tooltip at={at} title={formatMoment(at_ms)}>
      {[...data.lines, ...(data.counts ?? [])].map(({ name, values, format }) => {
        const value = values[index] ?? null;
        return (
          <p key={name} className="flex justify-between gap-4">
            {name} <strong>{value === null ? "–" : format(value)}</strong>
          </p>
        );
      })}
      {near.slice(0, MARKERS_LISTED).map((marker) => (
        <p key={`${marker.at_ms} ${marker.label}`}>{marker.label}</p>
      ))}
      {near.length > MARKERS_LISTED && <p>+{near.length - MARKERS_LISTED}</p>}
    </Tooltip>
  );
}

function valuesOf(data: ChartData): uPlot.AlignedData {
  return [
    data.times.map((time) => time / 1000),
    ...data.lines.map((line) => line.values),
  ] as uPlot.AlignedData;
}

function coloursOf(element: HTMLElement): Colours {
  const probe = document.createElement("span");
  element.append(probe);
  const colour = (name: string) => {
    probe.style.color = `var(--${name})`;
    return getComputedStyle(probe).color;
  };
  const colours = {
    accent: colour("accent"),
    muted: colour("muted"),
    line: colour("line"),
    surface: colour("surface"),
  };
  probe.remove();
  return colours;
}

function optionsFor(
  element: HTMLElement,
  data: () => ChartData,
  onHover: (pointer: Pointer | null) => void,
): uPlot.Options {
  const colours = coloursOf(element);
  const font = `12px ${getComputedStyle(element).fontFamily}`;
  const format = (value: number) => data().lines[0]?.format(value) ?? "";
  const isLong = () => (data().times.at(-1) ?? 0) - (data().times[0] ?? 0) > 36 * 3_600_000;
  const timeLabel = (at_s: number, step_s: number) => {
    if (isLong()) return dayOf(at_s * 1000);
    return step_s < 60
      ? new Date(at_s * 1000).toLocaleTimeString(LOCALE)
      : formatClock(at_s * 1000);
  };
  let levels: number[] = [];
  return {
    width: element.clientWidth,
    height: element.clientHeight,
    padding: [28, 0, 0, 0],
    legend: { show: false },
    cursor: {
      y: false,
      points: { size: 8, fill: colours.accent, stroke: colours.surface, width: 2 },
      drag: { x: false, y: false },
    },
    scales: {
      x: { time: true },
      y: { range: (_, low, high) => [Math.min(0, low * 1.12), high > 0 ? high * 1.12 : 1] },
    },
    axes: [
      {
        stroke: colours.muted,
        font,
        grid: { show: false },
        ticks: { stroke: colours.line, size: 4 },
        space: element.clientWidth < 500 ? 64 : 90,
        size: 30,
        values: (plot, splits, _axis, _space, step_s) =>
          splits.map((at) => {
            const x = plot.valToPos(at, "x");
            const isCut = Math.min(x, plot.width - x) < TIME_LABEL_WIDTH / 2;
            return isCut ? null : timeLabel(at, step_s);
          }),
      },
      {
        // Its labels are drawn inside the plot, which leaves a phone's whole width to the line.
        size: 0,
        space: 46,
        grid: { stroke: colours.line, width: 1 },
        ticks: { show: false },
        values: (_, splits) => {
          levels = splits;
          return [];
        },
      },
    ],
    series: [
      {},
      ...data().lines.map((_, index) => ({
        stroke: index === 0 ? colours.accent : colours.muted,
        width: index === 0 ? 2 : 1.5,
        ...(index === 0 ? { fill: (plot: uPlot) => fade(plot, colours.accent) } : { dash: [4, 4] }),
        points: { show: data().times.length < 12, size: 6, fill: colours.accent },
      })),
    ],
    hooks: {
      setCursor: [(plot) => onHover(pointerOf(plot))],
      draw: [
        (plot) => {
          plot.ctx.save();
          plot.ctx.scale(devicePixelRatio, devicePixelRatio);
          Object.assign(plot.ctx, { font, textAlign: "left", fillStyle: colours.muted });
          drawLevels(plot, levels, format, colours);
          drawMarkers(plot, data().markers ?? [], colours);
          plot.ctx.restore();
        },
      ],
    },
  };
}

function dayOf(at_ms: number): string {
  return new Intl.DateTimeFormat(LOCALE, { day: "numeric", month: "short" }).format(at_ms);
}

function fade(plot: uPlot, colour: string): CanvasGradient {
  const { top, height } = plot.bbox;
  const gradient = plot.ctx.createLinearGradient(0, top, 0, top + height);
  const transparent = (alpha: number) => colour.replace(/^rgb\((.*)\)$/, `rgba($1, ${alpha})`);
  gradient.addColorStop(0, transparent(0.22));
  gradient.addColorStop(1, transparent(0));
  return gradient;
}

/** Labels each grid line above its left end, with an outline that keeps it legible on the line. */
function drawLevels(
  plot: uPlot,
  levels: number[],
  format: (value: number) => string,
  colours: Colours,
): void {
  const { ctx } = plot;
  Object.assign(ctx, {
    textBaseline: "bottom",
    strokeStyle: colours.surface,
    lineWidth: 3,
    lineJoin: "round",
  });
  for (const level of levels) {
    if (level === 0 || plot.valToPos(level, "y") < LABEL_HEIGHT) continue;
    const y = plot.valToPos(level, "y", true) / devicePixelRatio - 2;
    ctx.strokeText(format(level), 0, y);
    ctx.fillText(format(level), 0, y);
  }
}

/** The positions of the markers, inside the plot and with those that would overlap merged. */
function groupsOf(plot: uPlot, markers: Marker[]) {
  const total = markers.reduce((sum, { count }) => sum + count, 0);
  const gap = MARKER_GAP + plot.ctx.measureText(String(total)).width;
  const groups: { x: number; count: number }[] = [];
  for (const { at_ms, count } of markers.toSorted((a, b) => a.at_ms - b.at_ms)) {
    const position = plot.valToPos(at_ms / 1000, "x");
    const x = Math.max(MARKER_SIZE + 1, Math.min(position, plot.width - gap + MARKER_GAP / 2));
    const last = groups.at(-1);
    if (last && x - last.x < gap) last.count += count;
    else groups.push({ x, count });
  }
  return groups;
}

/** Blocks are dots and payouts diamonds, each on a line of its own above the values. */
function drawMarkers(plot: uPlot, markers: Marker[], colours: Colours): void {
  const { ctx } = plot;
  const size = MARKER_SIZE;
  Object.assign(ctx, { textBaseline: "middle", strokeStyle: colours.muted, lineWidth: 1.5 });
  for (const [kind, y] of [
    ["payout", 7],
    ["block", 20],
  ] as const) {
    for (const { x, count } of groupsOf(
      plot,
      markers.filter((marker) => marker.kind === kind),
    )) {
      ctx.beginPath();
      if (kind === "block") {
        ctx.arc(x, y, size, 0, 2 * Math.PI);
        ctx.fill();
      } else {
        ctx.moveTo(x, y - size);
        ctx.lineTo(x + size, y);
        ctx.lineTo(x, y + size);
        ctx.lineTo(x - size, y);
        ctx.closePath();
        ctx.stroke();
      }
      if (count > 1) ctx.fillText(String(count), x + size + 2, y);
    }
  }
}

/** One finger moves the crosshair; moving it up or down still scrolls the page. */
function followFingers(plot: uPlot): void {
  const follow = (event: TouchEvent) => {
    const [touch] = event.touches;
    if (!touch) return;
    const { left, top } = plot.over.getBoundingClientRect();
    plot.setCursor({ left: touch.clientX - left, top: touch.clientY - top });
  };
  plot.over.style.touchAction = "pan-y";
  plot.over.addEventListener("touchstart", follow, { passive: true });
  plot.over.addEventListener("touchmove", follow, { passive: true });
  plot.over.addEventListener("touchend", () => plot.setCursor({ left: -10, top: -10 }));
}
