// The ring: all slots clockwise from the top. The outer band shows who serves each slot, the inner ones its other copies.

import { color, html, note, svg, table, whole } from "./dom.js";

const slots = 16384;
const outer = 100;

// band returns the radius and the width of one of n bands.
function band(i, n) {
  const inner = 26 / Math.max(n - 1, 2);
  return i === 0 ? [outer - 10, 20] : [outer - 22 - inner * (i - 0.5), inner - 2];
}

function point(radius, slot) {
  const angle = (2 * Math.PI * slot) / slots;
  return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
}

// arc has two halves, because one arc cannot be a whole circle.
function arc(radius, from, to) {
  const half = (slot) => `A${radius} ${radius} 0 0 1 ${point(radius, slot)}`;
  return `M${point(radius, from)}${half((from + to) / 2)}${half(to)}`;
}

// arcs returns a member's part of a band. Neighbouring runs become one arc.
function arcs(runs, member, i, radius) {
  const spans = [];
  for (const { from, to } of runs.filter((run) => run.owners[i] === member)) {
    if (spans.at(-1)?.[1] === from) {
      spans.at(-1)[1] = to + 1;
    } else {
      spans.push([from, to + 1]);
    }
  }
  return spans.map(([from, to]) => arc(radius, from, to)).join("");
}

const sum = (runs) => runs.reduce((n, run) => n + run.to - run.from + 1, 0);
const share = (n) => `${((100 * n) / slots).toFixed(1)} %`;

export function ring({ members: ids, runs: rows, addresses, copies, failing }) {
  if (!rows) {
    return note("No member serves slots.");
  }
  const members = ids.map((id) => ({ id, addr: addresses[id] }));
  const runs = rows.map(([from, to, ...owners]) => ({ from, to, owners }));
  const n = Math.max(copies, ...runs.map((run) => run.owners.length));
  const bands = Array.from({ length: n }, (_, i) => band(i, n));
  const tracks = bands.map(([r, width]) => svg("circle", { r, "stroke-width": width }));
  const shapes = members.map((m, member) => svg("g", { class: color(m.id) }, svg("title", {}, m.addr),
    bands.map(([r, width], i) => svg("path", { class: i ? "copy" : "", d: arcs(runs, member, i, r), "stroke-width": width }))));
  const picture = svg("svg", { viewBox: "-101 -101 202 202", role: "img", "aria-label": "The slots by member" }, tracks, shapes,
    svg("text", { class: "large", y: 2 }, whole(slots - failing)),
    svg("text", { y: 17 }, failing ? `of ${whole(slots)} served` : "slots served"));
  const legend = table([
    ["Member", (i) => html(`span.key.${color(members[i].id)}`, members[i].addr)],
    ["Primary", (i) => share(sum(runs.filter((run) => run.owners[0] === i))), "number"],
    ["Copies", (i) => share(sum(runs.filter((run) => run.owners.includes(i)))), "number"],
  ], [...members.keys()]);
  for (const [i, row] of [...legend.tBodies[0].rows].entries()) {
    row.onpointerenter = () => shapes.forEach((shape, j) => shape.classList.toggle("faint", i !== j));
    row.onpointerleave = () => shapes.forEach((shape) => shape.classList.remove("faint"));
  }
  return [picture, html("div", legend, note("Outside: each slot's primary. Inside: its other copies, grey where one is missing."))];
}
