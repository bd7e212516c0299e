// Charts of the latest rates. The page keeps their history; the node has none.

import { html, svg } from "./dom.js";

export const longest = 300_000; // the history, in milliseconds
const shortest = 60_000;
const gap = 3000; // points that are further apart are not joined
const [width, height] = [300, 100];

// ceiling returns a round number that is at least n. Each unit is step times the previous one.
function ceiling(n, step) {
  const unit = step ** Math.floor(Math.log(Math.max(n, 1)) / Math.log(step));
  return unit * ([2, 4, 10, 20, 40, 60, 100, 200, 400, 600].find((m) => m * unit >= n) ?? step);
}

// stretches splits the points of a series where values are missing.
function stretches(history, key) {
  const all = [];
  let previous = -Infinity;
  for (const point of history.filter((p) => p[key] !== undefined)) {
    if (point.time - previous > gap) {
      all.push([]);
    }
    all.at(-1).push(point);
    previous = point.time;
  }
  return all;
}

// chart draws each series [key, label, class] of the history, with its latest value. The first series is filled.
export function chart(history, series, format, step = 1000) {
  const last = history.at(-1);
  const span = Math.min(longest, shortest * Math.max(1, Math.ceil((last.time - history[0].time) / shortest)));
  const top = ceiling(Math.max(...history.flatMap((p) => series.map(([key]) => p[key] ?? 0))), step);
  const x = (p) => (width * (1 - (last.time - p.time) / span)).toFixed(1);
  const lines = series.flatMap(([key, , kind], i) => stretches(history, key).flatMap((points) => {
    const d = "M" + points.map((p) => `${x(p)} ${(height * (1 - p[key] / top)).toFixed(1)}`).join("L") + "h0";
    const area = i === 0 && svg("path", { class: `area ${kind}`, d: `${d}V${height}H${x(points[0])}Z` });
    return [area, svg("path", { class: `line ${kind}`, d })];
  }));
  const grid = svg("path", { class: "grid", d: [0, height / 2, height].map((y) => `M0 ${y}H${width}`).join("") });
  const latest = ([key, label, kind]) => html("div", html("b", format(last[key])), html(`span.key.${kind}`, label));
  return [
    html("div.latest", series.map(latest)),
    html("div.plot",
      html("div.y", [top, top / 2].map((n) => html("span", format(n))), html("span", "0")),
      svg("svg", { viewBox: `0 0 ${width} ${height}`, preserveAspectRatio: "none", "aria-hidden": true }, grid, lines),
      html("div.x", html("span", `${span / shortest} min ago`), html("span", "now"))),
  ];
}
