// Shows the frames that the node sends.

import { chart, longest } from "./chart.js";
import { byID, bytes, clear, clock, color, count, html, micros, moment, note, seconds, show, table, whole } from "./dom.js";
import { ring } from "./ring.js";

const mostProblems = 5; // in the verdict

let history = []; // the rates of the frames, oldest first
let lastRing = {}; // a frame has the ring only if it has changed
let lastTime = 0; // of the last frame

export function reset() {
  history = [];
  lastRing = {};
  lastTime = 0;
  clear();
  byID("where").textContent = "console";
  byID("user").textContent = "";
  setLink("", "");
  document.title = "rldb console";
}

function setLink(level, text) {
  byID("link").className = `state ${level}`;
  byID("link").textContent = text;
}

function showVerdict(verdict) {
  document.title = `${verdict.title} · rldb`;
  byID("verdict").className = verdict.level;
  show("verdict", verdict, (v) => [html("h1", v.title), (v.details ?? []).map((text) => html("p", text))].flat());
}

// showOutdated says that the page gets no frames, and greys out the last one.
export function showOutdated(title, why) {
  const age = lastTime && `What you see is from ${clock(lastTime)}, and may no longer be true.`;
  showVerdict({ level: "bad", title, details: [why, age].filter(Boolean) });
  setLink("bad", "not live");
  byID("parts").className = lastTime ? "outdated" : "empty";
}

export function showFrame(f) {
  const state = f.state ?? {};
  const members = state.members ?? [];
  members.forEach((m) => color(m.id));
  lastTime = Date.now();
  lastRing = f.ring ?? lastRing;
  history = [...history.filter((p) => p.time > f.time - longest && p.time < f.time), { time: f.time, p99: f.p99, ...rates(members) }];
  const self = members.find((m) => m.id === f.self);
  byID("where").textContent = [state.name, self?.address].filter(Boolean).join(" · ") || "console";
  byID("user").textContent = f.user;
  byID("parts").className = "";
  byID("console").className = f.standalone ? "standalone" : "";
  byID("members-title").textContent = f.standalone ? "Node" : "Members";
  setLink("ok", "live");
  showVerdict(verdict(f));

  // part shows data, or why the named part of the frame is missing.
  const part = (id, name, data, draw) => {
    const why = f.missing[name];
    show(id, why ?? data, why ? (text) => html("p.missing", text) : draw);
  };
  const plot = (id, ...how) => part(id, "members", history, () => chart(history, ...how));
  show("totals", f.state ? totals(state) : [], (all) => all.map(tile));
  plot("commands", [["commands", "a second", "c0"], ["errors", "errors", "bad"]], count);
  plot("latency", [["mean", "mean", "c2"], ["p99", "99 % within", "c3"]], micros);
  show("p99", f.state && f.missing.p99, (why) => why && note(`No percentile. ${why}`));
  plot("traffic", [["out", "out a second", "c1"], ["in", "in a second", "c0"]], bytes, 1024);
  part("members", "members", members, () => memberTable(state, self));
  const addresses = Object.fromEntries(members.map((m) => [m.id, m.address]));
  part("ring", "ring", { ...lastRing, addresses, copies: state.n, failing: state.slots_failing }, ring);
  part("rebalance", "rebalance", state.change, rebalance);
  part("repair", "members", members, repair);
  part("slow", "slow", [f.slow ?? [], f.unread], ([all, unread]) => [
    unread && note(`Without the slow log of ${unread.join(", ")}.`),
    ...(all.length ? all.map(slow) : [note("No slow commands.")]),
  ]);
  part("events", "events", f.events ?? [], (all) => all.length ? all.map(event) : note("Nothing has been logged."));
}

function verdict({ state, missing }) {
  if (!state) {
    return { level: "unknown", title: "State unknown", details: [missing.members] };
  }
  const [level, title] = { healthy: ["ok", "Healthy"], degraded: ["warn", "Degraded"], failing: ["bad", "Failing"] }[state.verdict];
  const fine = state.standalone ? "This node serves. It is in no cluster, so it has the only copy of its keys."
    : `All slots are served. N = ${state.n}, R = ${state.r}, W = ${state.w}.`;
  // What is wrong with members that are up comes last, so that it cannot crowd out a member that is down.
  const minor = (text) => state.members.some((m) => m.health === "up" && text.startsWith(`${m.address} `));
  const problems = (state.problems ?? []).toSorted((a, b) => minor(a) - minor(b));
  const more = problems.length > mostProblems ? [`and ${problems.length - mostProblems} more`] : [];
  const moving = state.change && !missing.rebalance ? ` · rebalancing ${state.change.percent} %` : "";
  return { level, title: title + moving, details: level === "ok" ? [fine] : [...problems.slice(0, mostProblems), ...more] };
}

// sum adds the values that are known. Without any, it is undefined.
function sum(members, value) {
  const known = members.map(value).filter((n) => typeof n === "number");
  return known.length ? known.reduce((a, b) => a + b) : undefined;
}

// rates returns a point of the charts.
function rates(members) {
  const all = members.map((m) => m.rates).filter(Boolean);
  const busy = all.filter((r) => r.commands > 0 && r.latency_micros !== null);
  return {
    commands: sum(all, (r) => r.commands), errors: sum(all, (r) => r.errors),
    in: sum(all, (r) => r.bytes_in), out: sum(all, (r) => r.bytes_out),
    mean: busy.length ? sum(busy, (r) => r.commands * r.latency_micros) / sum(busy, (r) => r.commands) : undefined,
  };
}

function totals({ members, standalone, keys }) {
  const up = members.filter((m) => m.health === "up");
  const partly = members.some((m) => m.error) ? " (partial)" : "";
  return [
    standalone ? ["Running for", seconds(members[0].uptime_seconds)] : ["Members up", `${up.length} of ${members.length}`],
    ["Keys", whole(keys)],
    ["Memory" + partly, bytes(sum(members, (m) => m.memory_bytes))],
    ["Disk" + partly, bytes(sum(members, (m) => m.disk_bytes))],
    ["Clients" + partly, whole(sum(members, (m) => m.clients))],
  ];
}

const tile = ([label, value]) => html("div.card", html("span.note", label), html("b", value));
const name = (m) => html(`span.key.${color(m.id)}`, m.address);
const stateOf = (level, word, why) => [html(`span.state.${level}`, word), why && html("small.why", why)];

function health(m) {
  if (m.health !== "up") {
    return stateOf(m.health === "suspect" ? "warn" : "bad", m.health, m.error);
  }
  if (m.role && m.role !== "active") {
    return stateOf("busy", m.role);
  }
  if (m.ready && !m.ready.yes) {
    return stateOf("warn", "not ready", m.ready.why);
  }
  return stateOf("ok", m.ready ? "ready" : "up");
}

function memberTable({ members, standalone }, self) {
  const figure = (title, key, format) => [title, (m) => format(m[key]), "number"];
  const memory = (m) => [bytes(m.memory_bytes), m.max_memory_bytes > 0 && html("small", `of ${bytes(m.max_memory_bytes)}`)];
  const safe = ({ safe_to_stop: s }) => !s ? "–" : s.yes ? "yes" : ["no", html("small.why", s.why)];
  return table([
    ["Address", (m) => [name(m), !standalone && html("small.id", m.id.slice(0, 8), m === self && " · this node")]],
    ["State", health],
    !standalone && ["Safe to stop", safe],
    members.some((m) => m.zone) && ["Zone", (m) => m.zone || "–"],
    ["Version", (m) => [m.version || "–", html("small", m.engine)]],
    figure("Up", "uptime_seconds", seconds),
    figure("Keys", "keys", whole),
    ["Memory", memory, "number"],
    figure("Disk", "disk_bytes", bytes),
    figure("Clients", "clients", whole),
    ["Commands/s", (m) => count(m.rates?.commands), "number"],
    ["Latency", (m) => micros(m.rates?.latency_micros), "number"],
  ].filter(Boolean), members);
}

function rebalance(change) {
  if (!change) {
    return html("p.state.ok", "The ring is not changing.");
  }
  const bar = html("progress");
  bar.max = 100;
  bar.value = change.percent;
  const doing = change.state === "moving" ? "Moving slots to their new owners" : "Switching to the new ring";
  const done = `${whole(change.slots)} of ${whole(change.slots_of)} slots · ${bytes(change.bytes)}`;
  const left = change.seconds_left > 0 && `about ${seconds(change.seconds_left)} left`;
  return [
    html("div.ends", html("span.state.busy", doing), html("b", `${change.percent} %`)),
    bar,
    html("div.ends.note", html("span", done), html("span", left)),
  ];
}

function repair(members) {
  const data = ({ lag }) => !lag ? "–" : lag.catching_up ? stateOf("warn", "catching up", lag.why) : stateOf("ok", "current");
  const figure = (title, key) => [title, (m) => whole(m.repair?.[key]), "number"];
  return table([["Member", name], ["Data", data], ["Hints", (m) => whole(m.lag?.hints), "number"],
    figure("Rounds", "rounds"), figure("Fetched", "records_pulled"), figure("Sent", "records_pushed")], members);
}

function slow(s) {
  const client = s.name ? [html("bdi", s.name), ` (${s.client})`] : [s.client];
  return html("div.entry", html("b", micros(s.micros)),
    html("div", html("code", s.command), html("small", `${moment(s.time)} on ${s.member} from `, client)));
}

// event shortens the IDs of members, as the table does.
function event(e) {
  const level = { warn: "warn", error: "bad" }[e.level];
  return html("div.entry", html("span.note", moment(e.time)), html("div",
    level && html(`span.tag.${level}`, e.level), e.message, e.count > 1 && html("span.note", ` ×${e.count}`),
    e.detail && html("small", e.detail.replace(/\b([0-9a-f]{8})[0-9a-f]{32}\b/g, "$1"))));
}
