// Elements and numbers. Strings become text nodes, so no name can become markup.

export const byID = (id) => document.getElementById(id);

function fill(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes)) {
    element.setAttribute(name, value);
  }
  element.append(...children.flat().filter((child) => child || child === 0));
  return element;
}

// html returns an element such as "td.number". Children that are empty or false are left out.
export function html(name, ...children) {
  const [tag, ...classes] = name.split(".");
  return fill(document.createElement(tag), classes.length ? { class: classes.join(" ") } : {}, children);
}

export function svg(tag, attributes, ...children) {
  return fill(document.createElementNS("http://www.w3.org/2000/svg", tag), attributes, children);
}

const shown = new Map(); // the data that each part shows, as JSON

// show fills a part with draw(data). It leaves the part alone while its data stays the same, so text can be selected.
export function show(id, data, draw) {
  const json = JSON.stringify([data]);
  if (shown.get(id) !== json) {
    shown.set(id, json);
    byID(id).replaceChildren(...[draw(data)].flat().filter(Boolean));
  }
}

// clear empties all parts.
export function clear() {
  for (const id of shown.keys()) {
    byID(id).replaceChildren();
  }
  shown.clear();
}

export const note = (text) => html("p.note", text);

// table has a column for each [title, cell, class].
export function table(columns, rows) {
  const cell = (tag, kind, content) => html(kind ? `${tag}.${kind}` : tag, content);
  const head = html("tr", columns.map(([title, , kind]) => cell("th", kind, title)));
  const field = (row, [title, content, kind]) => fill(cell("td", kind, content(row)), { "data-title": title }, []);
  const body = rows.map((row) => html("tr", columns.map((column) => field(row, column))));
  return html("table", html("thead", head), html("tbody", body));
}

// scaled writes a number with about three digits, in the largest unit that fits.
function scaled(n, step, units) {
  if (n === undefined || n === null) {
    return "–";
  }
  let i = 0;
  for (; n >= 999.5 && i < units.length - 1; i++) {
    n /= step;
  }
  return Number(n.toFixed(n >= 100 ? 0 : n >= 10 || i === 0 ? 1 : 2)) + units[i];
}

export const count = (n) => scaled(n, 1000, ["", "k", "M", "G"]);
export const bytes = (n) => scaled(n, 1024, [" B", " KB", " MB", " GB", " TB"]);
export const micros = (n) => scaled(n, 1000, [" µs", " ms", " s"]);
export const whole = (n) => n?.toLocaleString("en") ?? "–";
export const clock = (ms) => new Date(ms).toLocaleTimeString("en-GB");

// moment also names the day, unless it is today.
export function moment(ms) {
  const day = new Date(ms).toLocaleDateString("en-CA");
  return day === new Date().toLocaleDateString("en-CA") ? clock(ms) : `${day} ${clock(ms)}`;
}

export function seconds(n) {
  if (n === undefined || n === null) {
    return "–";
  }
  const [size, unit] = [[86400, "d"], [3600, "h"], [60, "min"]].find(([size]) => n >= 2 * size) ?? [1, "s"];
  return `${Math.floor(n / size)} ${unit}`;
}

const colors = new Map(); // a member keeps its color while others come and go

// color returns the class that colors a member.
export function color(id) {
  if (!colors.has(id)) {
    colors.set(id, `c${colors.size % 8}`);
  }
  return colors.get(id);
}
