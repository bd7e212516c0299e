// The login, and the stream of frames. The password is only in this module's memory: no cookie or storage has it.

import { byID } from "./dom.js";
import { reset, showFrame, showOutdated } from "./view.js";

const silence = 2500; // milliseconds without a frame, after which the node counts as unreachable
const patience = 10_000; // and after which the page connects again
const retry = 1000;
const hiddenFor = 60_000; // a page that is hidden this long stops watching

let login = {}; // empty: try without one, as a new client does; null: the form is shown
let watching = new AbortController();
let pause;

function showForm(refusal) {
  watching.abort();
  login = null;
  reset();
  byID("console").hidden = byID("leave").hidden = true;
  byID("login").hidden = false;
  byID("unencrypted").hidden = isSecureContext;
  byID("refusal").textContent = refusal;
  byID("login").elements.user.focus();
}

function showConsole() {
  byID("login").hidden = true;
  byID("console").hidden = byID("leave").hidden = false;
  byID("leave").textContent = login.user ? "Log out" : "Log in";
}

function showTrouble(title, why) {
  showConsole();
  byID("leave").hidden = !login.user; // a login would not help
  showOutdated(title, why);
}

const showUnreachable = () =>
  showTrouble("This node cannot be reached", "The page keeps trying. In a cluster, each other member has a console too.");

async function* frames(body) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  for (let part = await reader.read(); !part.done; part = await reader.read()) {
    const lines = (rest + part.value).split("\n");
    rest = lines.pop();
    yield* lines.map((line) => JSON.parse(line));
  }
}

// stream shows the frames of one request, until it ends or is stopped.
async function stream(stopped) {
  const stuck = new AbortController();
  let timers = [];
  const expectFrame = () => {
    timers.forEach(clearTimeout);
    timers = [setTimeout(showUnreachable, silence), setTimeout(() => stuck.abort(), patience)];
  };
  try {
    expectFrame();
    const response = await fetch("watch", {
      method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(login),
      signal: AbortSignal.any([stopped, stuck.signal]),
    });
    if (response.status === 401 || response.status === 403) {
      const why = await response.text();
      return showForm(login.user || response.status === 403 ? why : "");
    }
    if (!response.ok) {
      return showTrouble("The console is not available", (await response.text()).slice(0, 300));
    }
    for await (const frame of frames(response.body)) {
      if (frame.ended) {
        return showForm(frame.ended);
      }
      expectFrame();
      showConsole();
      showFrame(frame);
    }
    showUnreachable();
  } catch (error) {
    if (!stopped.aborted) {
      console.warn(error);
      showUnreachable();
    }
  } finally {
    timers.forEach(clearTimeout);
  }
}

async function watch() {
  watching.abort();
  watching = new AbortController();
  const stopped = watching.signal;
  while (!stopped.aborted) {
    await stream(stopped);
    await new Promise((resume) => setTimeout(resume, retry));
  }
}

function followVisibility() {
  clearTimeout(pause);
  if (!document.hidden && login && watching.signal.aborted) {
    watch();
  } else if (document.hidden) {
    pause = setTimeout(() => {
      if (login) {
        watching.abort();
        showOutdated("Paused", "The page does not watch while it is hidden.");
      }
    }, hiddenFor);
  }
}

byID("login").onsubmit = (event) => {
  event.preventDefault();
  const { user, password } = event.target.elements;
  login = { user: user.value || "default", password: password.value };
  password.value = byID("refusal").textContent = "";
  watch();
};
byID("leave").onclick = () => showForm("");
document.onvisibilitychange = followVisibility;
followVisibility();
watch();
