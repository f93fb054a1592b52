// What an operator can change. A dialog says what will happen, and then shows the API's answer.

import { checkField, confirmThen, timeField } from "./dialogs.js";
import { ROLES, bytes, el, isLeader, leaderOf, plain, when } from "./page.js";

export function switchOver(cluster, node) {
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
}

export function pauseOrResume(cluster) {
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
}

export function cancelSwitchover(planned) {
  confirmThen({
    title: "Cancel the scheduled switchover", go: "Cancel the switchover",
    says: [`The switchover planned for ${when(planned.at)} won't take place.`],
    request: () => ({ method: "DELETE", path: "switchover" }),
  });
}

export function cancelRestart(member) {
  confirmThen({
    title: `Cancel the scheduled restart of ${member.name}`, go: "Cancel the restart",
    says: [`The restart planned for ${when(member.scheduled_restart.schedule)} won't take place.`],
    request: () => ({ method: "DELETE", path: "restart" }),
  });
}

export function restart(member, paused) {
  const pending = checkField("only if a restart is pending");
  const at = timeField();
  confirmThen({
    title: `Restart PostgreSQL on ${member.name}`, go: "Restart",
    says: [`The server on ${member.name} stops and starts again; all its connections end.`,
      isLeader(member) ? "It is the leader, so the cluster accepts no writes until it is up again. If it doesn't start, another member takes over."
        : "It is a standby: the leader goes on."],
    fields: paused ? [pending.label] : [pending.label, at.label],
    request: () => {
      const body = {};
      if (pending.on()) body.restart_pending = true;
      if (at.iso()) body.schedule = at.iso();
      return { method: "POST", path: "restart", body };
    },
  });
}

export function reinitialize(member) {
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
