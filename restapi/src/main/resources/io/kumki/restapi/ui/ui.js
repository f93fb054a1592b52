// The dashboard. Data from the API is inserted as text, never as HTML (the page's policy forbids that too).
// Facts come from GET /verdict, /cluster?lease, /patroni and /decisions; GET /events says when it's worth asking again.

import { cancelSwitchover, pauseOrResume, switchOver } from "./actions.js";
import { recordLag, renderMembers } from "./members.js";
import { $, base, bytes, el, fill, leaderOf, pageOf, tell, text, when } from "./page.js";
import { renderVerdict, statusOf } from "./verdict.js";

const LIVE_MS = 5000;      // positions and the lease make no events
const POLL_MS = 3000;      // without the stream
const REOPEN_MS = 10000;   // a stream that the browser has given up
const ANSWER_MS = 15000;   // longer than the agent waits for the store
const CLUSTER = "cluster?lease=1"; // with the time left on the leader's lease
const CHECK_MS = 1100;     // the agent repeats a verdict for one second
const FIRST_DECISIONS = 8;

let cluster = null;        // the last GET /cluster
let node = null;           // the last GET /patroni
let verdict = null;        // the last GET /verdict; null if it failed
let citus = null;          // the last GET /citus
let decisions = [];
let allDecisions = false;
let lease = null;          // { endsAt, ttlMs } on performance.now()'s clock, if the leader reported it
let lastAnswer = null;     // when this member last answered
const problems = new Map();    // path -> what went wrong with it last
const operations = new Map();  // title -> last event of it

const selfName = () => node?.patroni?.name ?? null;

// ---- asking the API

async function ask(path, expected = [200]) {
  try {
    const answer = await fetch(new URL(path, base), { cache: "no-store", signal: AbortSignal.timeout(ANSWER_MS) });
    if (!expected.includes(answer.status)) {
      const said = await answer.text();
      lastAnswer = Date.now();
      problems.set(path, `${answer.status} ${said}`);
      return null;
    }
    const document = await answer.json();
    lastAnswer = Date.now();
    problems.delete(path);
    return document;
  } catch {
    problems.set(path, null);
    return null;
  }
}

let refreshing = false;
let again = false;
let timer = 0;

/** Runs one refresh at a time. Calls during it cause one more. */
async function refresh() {
  if (refreshing) { again = true; return; }
  refreshing = true;
  clearTimeout(timer);
  try {
    await look();
  } finally {
    refreshing = false;
    const pause = again ? 200 : stream.live ? LIVE_MS : POLL_MS;
    again = false;
    if (!document.hidden) timer = setTimeout(refresh, pause);
  }
}

async function look() {
  const asked = performance.now();
  const [view, status] = await Promise.all([ask(CLUSTER), ask("patroni"), refreshDecisions()]);
  if (status) node = status;
  if (node?.citus) citus = (await ask("citus", [200, 503])) ?? citus;
  if (view) {
    lease = view.lease ? { endsAt: asked + view.lease.left_ms, ttlMs: view.lease.ttl * 1000 } : null;
    compare(cluster, view);
    cluster = view;
  }
  render();
}

const checks = { running: false, timer: 0, hurried: 0 };

/** Has its own pace, because a verdict waits seconds for a dead member. */
async function check() {
  if (checks.running) return;
  checks.running = true;
  clearTimeout(checks.timer);
  verdict = await ask("verdict");
  checks.running = false;
  checks.hurried = Math.max(0, checks.hurried - 1);
  if (!document.hidden) checks.timer = setTimeout(check, checks.hurried > 0 || verdict?.status === "changing" ? CHECK_MS : LIVE_MS);
  recordLag(verdict);
  renderVerdict(verdict);
  render();
}

/** Checks twice, because the first answer may be older than the event. */
function checkSoon() {
  checks.hurried = 2;
  check();
}

function refreshSoon() {
  checkSoon();
  if (refreshing) { again = true; return; }
  clearTimeout(timer);
  timer = setTimeout(refresh, 150);
}

async function refreshDecisions() {
  decisions = (await ask("decisions")) ?? decisions;
}

/** Says what changed between two views of the cluster. */
function compare(before, now) {
  if (!before) return;
  const said = [];
  const leader = leaderOf(now)?.name;
  const old = leaderOf(before)?.name;
  if (leader !== old) said.push(leader ? `${leader} leads now` : `${old} no longer leads`);
  const names = (view) => new Set(view.members.map((member) => member.name));
  const [had, has] = [names(before), names(now)];
  for (const name of has) if (!had.has(name)) said.push(`${name} joined`);
  for (const name of had) if (!has.has(name)) said.push(`${name} left`);
  for (const member of now.members) {
    const state = before.members.find((other) => other.name === member.name)?.state;
    if (state !== undefined && state !== member.state) said.push(`${member.name}: ${member.state}`);
  }
  if (!before.pause !== !now.pause) said.push(now.pause ? "maintenance mode is on" : "maintenance mode is off");
  if (said.length > 0) tell(said.join(" · "));
}

// ---- the stream

const stream = { source: null, live: false, reopen: 0 };

function openStream() {
  clearTimeout(stream.reopen);
  stream.source?.close();
  const source = new EventSource(new URL("events", base));
  stream.source = source;
  source.onopen = () => { stream.live = true; refreshSoon(); renderLive(); };
  source.onerror = () => {
    stream.live = false;
    operations.clear();
    if (source.readyState === EventSource.CLOSED) stream.reopen = setTimeout(openStream, REOPEN_MS);
    refreshSoon();
    renderLive();
  };
  for (const type of ["reset", "role", "state", "leader", "member", "decision"]) {
    source.addEventListener(type, refreshSoon);
  }
  source.addEventListener("reset", () => { operations.clear(); renderOperations(); });
  for (const type of ["operation-begin", "operation-progress", "operation-end"]) {
    source.addEventListener(type, (event) => {
      const facts = JSON.parse(event.data);
      if (type === "operation-end") {
        operations.delete(facts.operation);
        tell(`${facts.operation}: ${facts.outcome}`);
        refreshSoon();
      } else {
        operations.set(facts.operation, facts);
      }
      renderOperations();
    });
  }
}

function closeStream() {
  clearTimeout(stream.reopen);
  stream.source?.close();
  stream.source = null;
  stream.live = false;
}

/** A hidden page sends no requests. */
document.addEventListener("visibilitychange", () => {
  if (document.hidden) {
    closeStream();
    clearTimeout(timer);
    clearTimeout(checks.timer);
  } else {
    openStream();
    refresh();
    check();
  }
});

// ---- showing

function render() {
  const leader = leaderOf(cluster);
  const self = selfName();
  const scope = cluster?.scope ?? node?.patroni?.scope ?? "…";
  document.title = `${scope}: ${statusOf(verdict)[1]}${leader ? `, ${leader.name} leads` : ""} – Kumki`;
  text($("scope"), scope);
  text($("self"), self ?? "this member");
  text($("decisions-self"), self ?? "this member");
  text($("operations-self"), self ?? "this member");
  text($("version"), node?.kumki?.version ?? "");
  if (cluster) {
    const outage = !leader && (!verdict || verdict.answers.write.answer === "no" || verdict.status === "critical");
    text($("leader"), leader ? (leader.role === "standby_leader" ? `${leader.name} (of a standby cluster)` : leader.name) : outage ? "none" : "changing");
    text($("timeline"), leader?.timeline === undefined ? "unknown" : String(leader.timeline));
    text($("pause"), cluster.pause ? "on" : "off");
    text($("pause-button"), cluster.pause ? "Resume…" : "Pause…");
    text($("switchover"), outage ? "Fail over…" : "Switch over…");
    $("pause-button").disabled = false;
    $("switchover").disabled = cluster.members.length === 0 || (!leader && !outage);
    renderMembers(cluster, node, verdict);
  }
  renderLive();
  renderNotices();
  renderCitus();
  renderLease();
  renderDecisions();
  renderOperations();
}

const away = () => [...problems].some(([path, problem]) => path !== "verdict" && problem === null);

function renderLive() {
  const since = lastAnswer === null ? "" : ` since ${when(lastAnswer).slice(11)}`;
  const [state, sentence] = away()
    ? ["lost", `no answer${since}; trying again`]
    : stream.live
      ? ["live", "live"]
      : [lastAnswer === null ? "connecting" : "polling", lastAnswer === null ? "connecting" : `not live: asking every ${POLL_MS / 1000} s, reconnecting`];
  $("live").dataset.state = state;
  text($("live-text"), sentence);
}

function renderNotices() {
  const said = [];
  const bad = (...parts) => said.push(["bad", parts.join("")]);
  const warn = (...parts) => said.push(["warn", parts.join("")]);
  if (problems.get(CLUSTER)) bad("The cluster's state may be out of date: ", problems.get(CLUSTER));
  if (away()) bad("This member doesn't answer, so this page may be out of date. Try another member's dashboard.");
  if (node?.multiple_primaries) bad("There is more than one primary: ", node.multiple_primaries.join(", "));
  if (node?.trouble) bad(selfName(), ": ", node.trouble);
  for (const problem of node?.citus?.problems ?? []) bad("Citus: ", problem);
  if (node?.failsafe_mode_is_active) warn("Failsafe mode is active because etcd is unreachable.");
  const planned = cluster?.scheduled_switchover;
  if (planned) {
    warn("A switchover is scheduled", planned.from ? ` from ${planned.from}` : "", planned.to && !planned.site ? ` to ${planned.to}` : "",
      planned.site ? ` to the site ${planned.site}` : "", ": ", when(planned.at));
  }
  fill($("notices"), said, () => said.map(([kind, sentence], index) => {
    const notice = el("p", { class: `notice ${kind}` }, sentence);
    if (planned && index === said.length - 1) {
      notice.append(" ", el("button", { type: "button", onclick: () => cancelSwitchover(planned) }, "Cancel it…"));
    }
    return notice;
  }));
}

function groupState(group) {
  if (group.held_back) return ["warn", "queries wait for the new primary"];
  if (leaderOf(group)?.state !== "running") return ["bad", "no running primary"];
  return group.registered === false ? ["warn", "not registered"] : ["good", "running"];
}

function renderCitus() {
  const groups = (citus?.groups ?? []).map((group) => ({
    name: group.group === 0 ? "0 (coordinator)" : String(group.group),
    leader: group.leader ?? "none",
    state: groupState(group),
    members: group.members.map((member) => [member.name, member.state, pageOf(member.api_url)]),
  }));
  $("citus").hidden = groups.length === 0;
  fill($("citus-groups"), groups, () => groups.map(({ name, leader, state: [kind, label], members }) => el("tr", {},
    el("th", { scope: "row" }, name),
    el("td", {}, leader),
    el("td", {}, el("span", { class: `chip ${kind}` }, label)),
    el("td", {}, ...members.map(([member, state, page]) =>
      el("div", {}, page ? el("a", { href: page }, member) : member, `: ${state}`))))));
}

function renderLease() {
  const bar = $("lease");
  const leader = leaderOf(cluster);
  bar.hidden = lease === null;
  if (lease) {
    const left = Math.max(0, lease.endsAt - performance.now());
    bar.max = lease.ttlMs;
    bar.value = left;
    fill($("lease-text"), [left], () => [
      left === 0 ? "expired, or no renewal was reported" : `${(left / 1000).toFixed(1)} s left of ${lease.ttlMs / 1000} s`]);
  } else {
    const page = leader && leader.name !== selfName() ? pageOf(leader.api_url) : null;
    fill($("lease-text"), [leader?.name, page], () => [
      leader ? "time left unknown, held by " : "not held",
      page ? el("a", { href: page }, leader.name) : leader ? leader.name : "",
    ]);
  }
}
setInterval(() => { if (lease && !document.hidden) renderLease(); }, 200);

function renderOperations() {
  $("operations").hidden = operations.size === 0;
  fill($("operations-list"), [...operations], () => [...operations.values()].map((facts) => {
    const line = el("li", {}, facts.operation);
    if (facts.bytes !== undefined) {
      line.append(`: ${facts.method} from ${facts.source}, ${bytes(facts.bytes)}, ${facts.seconds} s`);
    }
    if (facts.percent !== undefined) {
      line.append(`, ${facts.percent} % `, el("progress", { max: 100, value: facts.percent, "aria-label": facts.operation }));
    }
    return line;
  }));
}

function renderDecisions() {
  const wanted = $("filter").value.trim().toLowerCase();
  const found = decisions.filter((entry) =>
    [entry.rule, entry.reason, entry.outcome, ...entry.actions].join(" ").toLowerCase().includes(wanted));
  const shown = allDecisions ? found : found.slice(0, FIRST_DECISIONS);
  text($("decisions-count"), `${shown.length} of ${wanted ? `${found.length} found, of ` : ""}${decisions.length}, newest first`);
  const list = $("decisions");
  fill(list, [shown, found.length], () => {
    const lines = shown.map((entry) => el("li", { class: entry.outcome.startsWith("failed") ? "bad" : "" },
      el("div", { class: "head" },
        el("time", { dateTime: entry.time, class: "quiet" }, when(entry.time)),
        el("span", { class: "rule mono" }, entry.rule),
        entry.repeated > 1 ? el("span", { class: "quiet" }, `${entry.repeated} times in a row`) : null),
      el("p", {}, entry.reason),
      entry.actions.length === 0 && entry.outcome === "done" ? null
        : el("p", { class: "quiet" }, [entry.actions.join(", "), entry.outcome].filter(Boolean).join(" – "))));
    if (shown.length < found.length) {
      lines.push(el("li", {}, el("button", { type: "button", onclick: () => { allDecisions = true; renderDecisions(); } },
        `Show all ${found.length}`)));
    }
    return lines;
  });
}
$("filter").addEventListener("input", renderDecisions);

$("action").addEventListener("answered", () => { refresh(); checkSoon(); });
$("switchover").onclick = () => switchOver(cluster, node);
$("pause-button").onclick = () => pauseOrResume(cluster);

openStream();
refresh();
check();
