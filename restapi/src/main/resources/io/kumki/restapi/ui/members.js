// The table of all members, including those that have vanished and etcd's witnesses, with a plot of each standby's lag.

import { cancelRestart, reinitialize, restart } from "./actions.js";
import { $, ROLES, bytes, el, fill, isLeader, pageOf, plain, when } from "./page.js";

const GOOD_STATES = ["running", "streaming"];
const BAD_STATES = ["crashed", "stopped", "start failed", "stop failed", "restart failed", "initdb failed"];
const WITNESS = "Witness";
const PLOT = { width: 120, height: 28, spanMs: 300_000, leastTopBytes: 1 << 20 };

const rows = new Map();    // member name -> its row, which is kept so that the focus stays
let samples = [];          // { at, lags: member name -> bytes }, since the page was opened

export function recordLag(verdict) {
  const at = performance.now();
  const lags = new Map((verdict?.members ?? []).map((member) => [member.name, member.replay_lag]));
  samples = [...samples.filter((sample) => at - sample.at < PLOT.spanMs), { at, lags }];
}

export function renderMembers(cluster, node, verdict) {
  const seen = new Map((verdict?.members ?? []).map((member) => [member.name, member]));
  const vanished = [...seen.values()].filter((one) => one.state === "vanished" && !cluster.members.some(({ name }) => name === one.name));
  const witnesses = (verdict?.witnesses ?? []).map((one, index) => ({ ...one, name: index ? `etcd server ${index + 1}` : "etcd server", role: WITNESS }));
  const members = [...cluster.members, ...vanished, ...witnesses].sort(bySiteAndName);
  $("no-members").hidden = members.length > 0;
  for (const member of members) {
    if (!rows.has(member.name)) rows.set(member.name, el("tr", {}, el("th", { scope: "row" }), ...[1, 2, 3, 4, 5].map(() => el("td"))));
    const own = member.name === node?.patroni?.name ? node : null;
    update(rows.get(member.name), member, member.role === WITNESS ? member : seen.get(member.name) ?? {}, { own, paused: cluster.pause, changing: verdict?.status === "changing" });
  }
  const names = members.map((member) => member.name);
  for (const name of [...rows.keys()]) if (!names.includes(name)) rows.delete(name);
  const grouped = members.some((member) => member.site);
  fill($("members"), members.map(({ name, site }) => [name, site]), () => members.flatMap(({ name, site }, index) =>
    (grouped && (index === 0 || members[index - 1].site !== site) ? [siteRow(site), rows.get(name)] : [rows.get(name)])));
}

const hasAgent = (member) => member.state !== "vanished" && member.role !== WITNESS;

/** Members without a site come last. */
function bySiteAndName(a, b) {
  if (a.site === b.site) return a.name < b.name ? -1 : 1;
  return !b.site || a.site < b.site ? -1 : 1;
}

function siteRow(site) {
  return el("tr", { class: "site" }, el("th", { colSpan: 6 }, site ? `Site ${site}` : "Without a site"));
}

/** @param seen what its agent answered; its key in etcd can be one ttl old */
function update(row, member, seen, { own, paused, changing }) {
  const [name, role, state, lag, pooler, actions] = row.cells;
  const lines = (cell, head, rest) => fill(cell, [head, rest], () => [
    el("span", { class: head[0] }, head[1]), ...rest.map(([kind, sentence]) => el("div", { class: `small ${kind}` }, sentence))]);
  lines(name, ["", member.name], member.host ? [["quiet", `${member.host}:${member.port}`]] : []);
  lines(role, isLeader(member) ? ["chip lead", `★ ${ROLES[member.role]}`] : ["", ROLES[member.role] ?? plain(member.role ?? "")],
    Object.entries(member.tags ?? {}).map(([tag, value]) => ["quiet", `${tag}: ${plain(value)}`]));
  const detail = member.left ? `left at ${when(member.left)}` : member.timeline ? `timeline ${member.timeline}` : "";
  lines(state, stateOf(member, seen, changing), [["quiet", detail], ...notesOf(member, own)]);
  fill(lag, [samples.at(-1)?.at, member.role], () => (isLeader(member) || !hasAgent(member) ? []
    : [el("div", {}, bytes(seen.replay_lag)), plot(member.name)]));
  lines(pooler, ["quiet", seen.poolers?.length === 0 && seen.state !== "unreachable" ? "none" : ""], (seen.poolers ?? []).map(poolerLine));
  fill(actions, [own !== null, isLeader(member), member.api_url, member.scheduled_restart, paused],
    () => [el("p", { class: "actions" }, ...buttonsOf(member, own, paused))]);
}

function stateOf(member, seen, changing) {
  if (member.state === "vanished") return ["chip bad", "vanished"];
  if (seen.state === "unreachable") return ["chip bad", "no answer"];
  const label = member.state || "state unknown";
  if (GOOD_STATES.includes(member.state)) return [seen.state === "running" ? "chip good" : "chip", label];
  // until the verdict has seen this state too, it may belong to a switchover
  if (changing || seen.state === "running") return ["chip", label];
  return [BAD_STATES.includes(member.state) ? "chip bad" : "chip warn", label];
}

function poolerLine({ port, state, target, clients, waiting }) {
  if (state === "down") return ["warn", `port ${port} is down`];
  const route = state === "held" ? "holds its clients" : `→ ${target ?? "its last target"}`;
  return ["", `port ${port} ${route}: ${clients} connected, ${waiting} waiting`];
}

/** All plots have the same scale. A missing value leaves a gap. */
function plot(name) {
  const top = Math.max(PLOT.leastTopBytes, ...samples.flatMap(({ lags }) => [...lags.values()].map((lag) => lag ?? 0)));
  const span = Math.max(1, samples.at(-1)?.at - samples[0]?.at);
  const path = samples.map(({ at, lags }, index) => {
    if (lags.get(name) === undefined) return "";
    const point = `${2 + (at - samples[0].at) / span * (PLOT.width - 4)} ${PLOT.height - 3 - lags.get(name) / top * (PLOT.height - 6)}`;
    return samples[index - 1]?.lags.get(name) === undefined ? `M${point}h0` : `L${point}`;
  });
  const peak = Math.max(0, ...samples.map(({ lags }) => lags.get(name) ?? 0));
  return svg("svg", { class: "plot", width: PLOT.width, height: PLOT.height, role: "img" },
    svg("title", {}, `Highest lag of ${name} in this plot: ${bytes(peak)}`), svg("path", { d: path.join("") }));
}

function svg(tag, attributes, ...children) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", tag);
  for (const [key, value] of Object.entries(attributes)) made.setAttribute(key, value);
  made.append(...children);
  return made;
}

function notesOf(member, node) {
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
  if (node) {
    if (node.rejoin) notes.push(["warn", `Rejoining (${node.rejoin.rule}): ${node.rejoin.reason}`]);
    if (node.clone) {
      notes.push(["", `Copy by ${node.clone.method} from ${node.clone.source}: ${bytes(node.clone.bytes)}${node.clone.percent === undefined ? "" : `, ${node.clone.percent} %`}`]);
    }
  }
  return notes;
}

/** Only a member itself can restart or reinitialize, so other members get a link to their page. */
function buttonsOf(member, own, paused) {
  if (!hasAgent(member)) return [];
  const button = (label, action) => el("button", { type: "button", onclick: action, "aria-label": `${label} (${member.name})` }, label);
  if (!own) {
    const page = pageOf(member.api_url);
    return [page ? el("a", { class: "button", href: page }, `Page of ${member.name}`)
      : el("span", { class: "quiet" }, "no REST address")];
  }
  const buttons = [button("Restart…", () => restart(member, paused))];
  if (!isLeader(member)) buttons.push(button("Reinitialize…", () => reinitialize(member)));
  if (member.scheduled_restart) buttons.push(button("Cancel the scheduled restart…", () => cancelRestart(member)));
  return buttons;
}
