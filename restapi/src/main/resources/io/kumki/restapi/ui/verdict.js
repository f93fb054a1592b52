// Shows GET /verdict: the answers, the findings, the backups and the changes of leader.

import { $, el, fill, text, when } from "./page.js";

const STATUSES = {
  healthy: ["good", "Healthy"], warning: ["warn", "Needs attention"], critical: ["bad", "Critical"],
  unknown: ["", "Unknown"], changing: ["calm", "A planned change is in progress"],
};
const ANSWERS = {
  yes: ["good", "Yes"], at_risk: ["warn", "At risk"], no: ["bad", "No"],
  unknown: ["", "Unknown"], changing: ["calm", "After the change"], off: ["", "Doesn't apply"],
};
const SEVERITIES = { critical: "bad", warning: "warn" };
const CHANGES_SHOWN = 8;

export const statusOf = (verdict) => STATUSES[verdict?.status] ?? STATUSES.unknown;

/** @param verdict null if the last request failed: an old verdict must not stay green */
export function renderVerdict(verdict) {
  const [kind, label] = statusOf(verdict);
  $("verdict").className = `verdict ${kind}`;
  text($("status"), label);
  text($("checked"), verdict ? `checked at ${when(verdict.time).slice(11)}` : "this member has given no verdict");
  const answers = Object.entries(verdict?.answers ?? {})
    .filter(([key]) => key !== "site_loss" || verdict.members?.some((member) => member.site)).map(([, answer]) => answer);
  fill($("answers"), answers, () => answers.map(answerBox));
  const findings = verdict?.findings ?? [];
  const notes = findings.filter((one) => one.severity === "note");
  const problems = findings.filter((one) => one.severity !== "note");
  fill($("findings"), problems, () => problems.map(findingLine));
  fill($("notes-list"), notes, () => notes.map(findingLine));
  $("notes").hidden = notes.length === 0;
  text($("notes-count"), notes.length === 1 ? "1 note" : `${notes.length} notes`);
  renderEstimates(verdict?.estimated_seconds);
  renderBackups(verdict);
  renderChanges(verdict?.leader_changes);
}

function answerBox({ question, answer, reason }) {
  const [kind, label] = ANSWERS[answer] ?? ANSWERS.unknown;
  return el("div", { class: kind }, el("dt", {}, question), el("dd", {}, el("strong", {}, label), reason));
}

function findingLine({ severity, check, problem, remedy, effects }) {
  const planned = Object.values(effects).includes("changing");
  return el("li", {},
    el("span", { class: `chip ${SEVERITIES[severity] ?? ""}` }, planned ? "planned" : `${severity}: ${check}`),
    el("span", {}, problem, el("span", { class: "quiet remedy" }, remedy)));
}

function renderEstimates(seconds) {
  for (const [id, event] of [["failover-time", "failover"], ["recovery-time", "crash_recovery"]]) {
    text($(id), seconds?.[event] === undefined ? "unknown" : `about ${Math.max(1, Math.round(seconds[event]))} s`);
  }
}

function renderBackups(verdict) {
  const missing = !verdict || ["unknown", "changing"].includes(verdict.answers.restore.answer) ? "unknown" : "none";
  for (const [id, field] of [["restorable", "restorable_until"], ["last-backup", "last_backup"], ["verified", "verified"]]) {
    text($(id), verdict?.[field] ? when(verdict[field]) : missing);
  }
}

function renderChanges(changes) {
  const line = ({ time, from, to, reason, loss }) => el("li", {},
    el("time", { dateTime: time, class: "quiet" }, when(time)), " ",
    el("strong", {}, from ? `${from} → ${to}` : to), ` ${reason}${loss ? `; ${loss}` : ""}`);
  fill($("changes"), [changes], () => (changes?.length ? changes.slice(0, CHANGES_SHOWN).map(line)
    : [el("li", { class: "quiet" }, changes ? "None is recorded." : "They can't be read now.")]));
}
