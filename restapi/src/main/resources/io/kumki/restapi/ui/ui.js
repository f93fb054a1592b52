// The dashboard. Data from the API is inserted as text, never as HTML (the page's policy forbids that too).
// Facts come from GET /cluster?lease, /patroni and /decisions; GET /events says when it's worth asking again.

import { checkField, confirmThen, timeField } from "./dialogs.js";
import { $, base, bytes, el, fill, pageOf, plain, tell, text, when } from "./page.js";

const LIVE_MS = 5000;      // positions and the lease make no events
const POLL_MS = 3000;      // without the stream
const REOPEN_MS = 10000;   // a stream that the browser has given up
const ANSWER_MS = 15000;   // longer than the agent waits for the store
const CLUSTER = "cluster?lease=1"; // with the time left on the leader's lease
const FIRST_DECISIONS = 15;

const ROLES = {
  leader: "Leader", standby_leader: "Standby leader", sync_standby: "Sync standby",
  quorum_standby: "Quorum standby", replica: "Replica",
};
const GOOD_STATES = ["running", "streaming"];
const BAD_STATES = ["crashed", "stopped", "start failed", "stop failed", "restart failed", "initdb failed"];

let cluster = null;        // the last GET /cluster
let node = null;           // the last GET /patroni
let citus = null;          // the last GET /citus
let decisions = [];
let allDecisions = false;
let lease = null;          // { endsAt, ttlMs } on performance.now()'s clock, if the leader reported it
let lastAnswer = null;     // when this member last answered
const problems = new Map();    // path -> what went wrong with it last
const operations = new Map();  // title -> last event of it
const rows = new Map();        // member name -> Row

const isLeader = (member) => member.role === "leader" || member.role === "standby_leader";
const leaderOf = (view) => view?.members.find(isLeader) ?? null;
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

function refreshSoon() {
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
  if (leader !== old) said.push(leader ? `${leader} leads now` : `${old} no longer leads: there is no leader`);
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
  } else {
    openStream();
    refresh();
  }
});

// ---- showing

function render() {
  const leader = leaderOf(cluster);
  const self = selfName();
  const scope = cluster?.scope ?? node?.patroni?.scope ?? "…";
  document.title = `${scope}: ${leader ? leader.name + " leads" : "no leader"} – Kumki`;
  text($("scope"), scope);
  text($("self"), self ?? "this member");
  text($("decisions-self"), self ?? "this member");
  text($("operations-self"), self ?? "this member");
  text($("version"), node?.kumki?.version ?? "");
  if (cluster) {
    text($("leader"), leader ? (leader.role === "standby_leader" ? `${leader.name} (of a standby cluster)` : leader.name) : "none");
    text($("timeline"), leader?.timeline === undefined ? "unknown" : String(leader.timeline));
    text($("pause"), cluster.pause ? "on" : "off");
    text($("pause-button"), cluster.pause ? "Resume…" : "Pause…");
    text($("switchover"), leader ? "Switch over…" : "Fail over…");
    $("pause-button").disabled = false;
    $("switchover").disabled = cluster.members.length === 0;
    renderMembers();
  }
  renderLive();
  renderNotices();
  renderCitus();
  renderLease();
  renderDecisions();
  renderOperations();
}

const away = () => [...problems.values()].includes(null);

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
  if (cluster && !leaderOf(cluster)) bad("There is no leader, so the cluster accepts no writes.");
  if (node?.multiple_primaries) bad("There is more than one primary: ", node.multiple_primaries.join(", "));
  if (node?.trouble) bad(selfName(), ": ", node.trouble);
  for (const problem of node?.citus?.problems ?? []) bad("Citus: ", problem);
  if (cluster?.pause) warn("Maintenance mode is on: there is no failover. Resume when the work is done.");
  if (cluster?.procedure) warn(cluster.procedure);
  if (node?.failsafe_mode_is_active) warn("Failsafe mode is active because etcd is unreachable.");
  const planned = cluster?.scheduled_switchover;
  if (planned) {
    warn("A switchover is scheduled", planned.from ? ` from ${planned.from}` : "", planned.to ? ` to ${planned.to}` : "", ": ", when(planned.at));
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

// ---- members

/** A member's element: made once, then only changed, so that focus stays where it is. */
class Row {
  constructor(name) {
    this.children = el("ul");
    this.head = el("div", { class: "head" });
    this.facts = el("dl", { class: "facts" });
    this.extra = el("div", { class: "extra" });
    this.actions = el("p", { class: "actions" });
    this.element = el("li", {},
      el("article", { class: "member", "aria-label": `Member ${name}` }, this.head, this.facts, this.extra, this.actions),
      this.children);
  }

  update(member) {
    const self = member.name === selfName();
    fill(this.head, [member.name, member.role, member.state, member.tags, member.pending_restart, self], () => [
      el("h3", {}, member.name),
      el("span", { class: isLeader(member) ? "chip lead" : "chip" }, (isLeader(member) ? "★ " : "") + (ROLES[member.role] ?? plain(member.role))),
      el("span", { class: `chip ${kindOf(member.state)}` }, member.state || "state unknown"),
      self ? el("span", { class: "chip" }, "this page's member") : null,
      member.pending_restart ? el("span", { class: "chip warn" }, "⟳ restart pending") : null,
      ...Object.entries(member.tags ?? {}).map(([tag, value]) => el("span", { class: "chip" }, `${tag}: ${plain(value)}`)),
    ].filter((part) => part !== null));
    const facts = factsOf(member);
    fill(this.facts, facts, () => facts.map(([name, value]) => el("div", {}, el("dt", {}, name), el("dd", {}, value))));
    const notes = notesOf(member, self);
    fill(this.extra, notes, () => notes.map(([kind, sentence]) => el("p", { class: kind }, sentence)));
    fill(this.actions, [self, isLeader(member), member.api_url, member.scheduled_restart], () => buttonsOf(member, self));
  }
}

const kindOf = (state) => (GOOD_STATES.includes(state) ? "good" : BAD_STATES.includes(state) ? "bad" : "warn");

function factsOf(member) {
  const facts = [];
  if (member.host) facts.push(["Address", `${member.host}:${member.port}`]);
  facts.push(["Timeline", member.timeline === undefined ? "unknown" : String(member.timeline)]);
  if (!isLeader(member)) {
    if (member.receive_lag === undefined) facts.push(["Lag", bytes(member.lag)]);
    else facts.push(["Receive lag", bytes(member.receive_lag)], ["Replay lag", bytes(member.replay_lag)]);
    if (member.lsn) facts.push(["Position", plain(member.lsn)]);
  }
  if (member.name === selfName() && node.pooler) {
    for (const port of [node.pooler.primary, node.pooler.standby].filter(Boolean)) {
      facts.push([`Pooler on port ${port.port}`, port.state === "down" ? "down"
        : `${port.state}, leads to ${port.target ?? "its last target"}; pools: ${port.pools}, clients: ${port.clients}, waiting: ${port.waiting}`]);
    }
  }
  return facts;
}

function notesOf(member, self) {
  const notes = [];
  for (const [parameter, change] of Object.entries(member.pending_restart_reason ?? {})) {
    notes.push(["warn", `Restart pending: ${parameter} goes from ${change.old_value} to ${change.new_value}`]);
  }
  const restart = member.scheduled_restart;
  if (restart) {
    const conditions = Object.entries(restart).filter(([key]) => !["schedule", "postmaster_start_time"].includes(key))
      .map(([key, value]) => `${key}: ${plain(value)}`);
    notes.push(["warn", `Restart scheduled: ${when(restart.schedule)}${conditions.length ? ` if ${conditions.join(", ")}` : ""}`]);
  }
  if (self && node) {
    if (node.rejoin) notes.push(["warn", `Rejoining (${node.rejoin.rule}): ${node.rejoin.reason}`]);
    if (node.standstill) notes.push(["warn", `Stalled: ${node.standstill.reason}`]);
    if (node.impaired) notes.push(["warn", `Impaired: ${node.impaired}`]);
    if (node.watchdog_failed) notes.push(["warn", "The required watchdog is unavailable."]);
    for (const problem of node.parameter_problems ?? []) notes.push(["warn", problem]);
    for (const problem of node.pooler?.problems ?? []) notes.push(["warn", `Pooler: ${problem}`]);
    if (node.clone && operations.size === 0) {
      notes.push(["", `Copy by ${node.clone.method} from ${node.clone.source}: ${bytes(node.clone.bytes)}${node.clone.percent === undefined ? "" : `, ${node.clone.percent} %`}`]);
    }
  }
  return notes;
}

/** Only a member itself can restart or reinitialize, so other members get a link to their page. */
function buttonsOf(member, self) {
  const button = (label, action) => el("button", { type: "button", onclick: action, "aria-label": `${label} (${member.name})` }, label);
  if (!self) {
    const page = pageOf(member.api_url);
    return [page ? el("a", { class: "button", href: page }, `Page of ${member.name}`)
      : el("span", { class: "quiet" }, "no REST address")];
  }
  const buttons = [button("Restart…", () => restart(member))];
  if (!isLeader(member)) buttons.push(button("Reinitialize…", () => reinitialize(member)));
  if (member.scheduled_restart) buttons.push(button("Cancel the scheduled restart…", () => cancelRestart(member)));
  return buttons;
}

/** Each member's upstream: the tag replicatefrom if it names a member, else the leader. */
function parents(members) {
  const byName = new Map(members.map((member) => [member.name, member]));
  const leader = members.find(isLeader)?.name ?? null;
  const parent = new Map();
  for (const member of members) {
    const source = member.tags?.replicatefrom;
    parent.set(member.name, member.name === leader ? null
      : typeof source === "string" && source !== member.name && byName.has(source) ? source : leader);
  }
  for (const member of members) {
    const seen = new Set();
    for (let name = member.name; name !== null; name = parent.get(name)) {
      if (seen.has(name)) { parent.set(member.name, leader); break; } // a ring of tags: PostgreSQL follows the leader
      seen.add(name);
    }
  }
  return parent;
}

function renderMembers() {
  const members = [...cluster.members].sort((a, b) => isLeader(b) - isLeader(a) || (a.name < b.name ? -1 : 1));
  $("no-members").hidden = members.length > 0;
  for (const member of members) {
    if (!rows.has(member.name)) rows.set(member.name, new Row(member.name));
    rows.get(member.name).update(member);
  }
  for (const name of [...rows.keys()]) {
    if (!members.some((member) => member.name === name)) rows.delete(name);
  }
  const parent = parents(members);
  const order = members.map((member) => [member.name, parent.get(member.name)]);
  const tree = $("members");
  const signature = JSON.stringify(order);
  if (tree.signature === signature) return;
  tree.signature = signature;
  const focused = document.activeElement;
  tree.replaceChildren();
  for (const row of rows.values()) row.children.replaceChildren();
  for (const [name, above] of order) {
    (above === null ? tree : rows.get(above).children).append(rows.get(name).element);
  }
  for (const row of rows.values()) row.children.hidden = row.children.childElementCount === 0;
  if (focused !== document.activeElement && focused.isConnected) focused.focus();
}

// ---- changing something: a dialog says what will happen, then the API's answer

$("action").addEventListener("answered", refresh);

$("switchover").onclick = () => {
  const leader = leaderOf(cluster);
  const select = el("select", { required: true });
  if (leader && !cluster.pause) select.append(el("option", { value: "" }, "the best one"));
  for (const member of cluster.members) {
    if (member === leader) continue;
    const barred = member.tags?.nofailover === true;
    const says = [ROLES[member.role] ?? plain(member.role), member.state, barred ? "nofailover" : `lag ${bytes(member.lag)}`];
    select.append(el("option", { value: member.name, disabled: barred }, `${member.name} (${says.join(", ")})`));
  }
  select.required = !(leader && !cluster.pause);
  const at = timeField();
  const fields = [el("label", {}, "New leader", select)];
  if (leader && !cluster.pause) fields.push(at.label);
  confirmThen({
    title: leader ? `Switch over from ${leader.name}` : "Fail over: there is no leader",
    go: leader ? "Switch over" : "Fail over",
    says: leader
      ? [`${leader.name} waits up to 15 s for long transactions. Then it stops taking writes and becomes a standby.`,
        "The new leader takes over when it has received everything: nothing that was committed is lost.",
        node?.pooler ? "Direct connections to the old leader end. Clients of a pooler in transaction mode only wait."
          : "Connections to the old leader end; clients connect again."]
      : ["The member that you choose is promoted.", "Commits that it hasn't received are lost if no other member brings them."],
    fields,
    request: () => {
      const body = leader ? { leader: leader.name, prepare_candidate: true } : {};
      if (select.value) body.candidate = select.value;
      if (leader && at.iso()) body.scheduled_at = at.iso();
      return { method: "POST", path: leader ? "switchover" : "failover", body };
    },
  });
};

$("pause-button").onclick = () => {
  const on = !cluster.pause;
  confirmThen({
    title: on ? "Pause: maintenance mode on" : "Resume: maintenance mode off",
    go: on ? "Pause" : "Resume",
    says: on
      ? [`The agents of all members of ${cluster.scope} leave their servers alone.`, "There is no automatic failover until you resume."]
      : [`The agents of all members of ${cluster.scope} manage their servers again.`,
        "A server that doesn't match its role may be started, restarted or made to follow another one."],
    request: () => ({
      method: "PATCH", path: "config", body: { pause: on ? true : null },
      says: (config) => (config.pause ? "Maintenance mode is on" : "Maintenance mode is off"),
    }),
  });
};

function cancelSwitchover(planned) {
  confirmThen({
    title: "Cancel the scheduled switchover", go: "Cancel the switchover",
    says: [`The switchover planned for ${when(planned.at)} won't take place.`],
    request: () => ({ method: "DELETE", path: "switchover" }),
  });
}

function cancelRestart(member) {
  confirmThen({
    title: `Cancel the scheduled restart of ${member.name}`, go: "Cancel the restart",
    says: [`The restart planned for ${when(member.scheduled_restart.schedule)} won't take place.`],
    request: () => ({ method: "DELETE", path: "restart" }),
  });
}

function restart(member) {
  const pending = checkField("only if a restart is pending");
  const at = timeField();
  confirmThen({
    title: `Restart PostgreSQL on ${member.name}`, go: "Restart",
    says: [`The server on ${member.name} stops and starts again; all its connections end.`,
      isLeader(member) ? "It is the leader, so the cluster accepts no writes until it is up again. If it doesn't start, another member takes over."
        : "It is a standby: the leader goes on."],
    fields: cluster.pause ? [pending.label] : [pending.label, at.label],
    request: () => {
      const body = {};
      if (pending.on()) body.restart_pending = true;
      if (at.iso()) body.schedule = at.iso();
      return { method: "POST", path: "restart", body };
    },
  });
}

function reinitialize(member) {
  const name = el("input", { autocomplete: "off", spellcheck: false, required: true });
  const check = () => name.setCustomValidity(name.value === member.name ? "" : `Write ${member.name}`);
  name.addEventListener("input", check);
  check();
  const force = checkField("cancel any operation that is running on it");
  confirmThen({
    title: `Reinitialize ${member.name}`, go: "Replace its data",
    says: [`The server on ${member.name} is stopped and its data directory is removed.`,
      "Then it is copied from another member. Until that is done there is one standby fewer."],
    fields: [el("label", {}, `To continue, type the member's name: ${member.name}`, name), force.label],
    request: () => ({ method: "POST", path: "reinitialize", body: force.on() ? { force: true } : {} }),
  });
}

openStream();
refresh();
