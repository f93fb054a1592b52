// Builds elements and formats values for the dashboard.

export const base = new URL(".", location.href);
export const $ = (id) => document.getElementById(id);

export const ROLES = {
  leader: "Leader", standby_leader: "Standby leader", sync_standby: "Sync standby",
  quorum_standby: "Quorum standby", replica: "Replica",
};
export const isLeader = (member) => member.role === "leader" || member.role === "standby_leader";
export const leaderOf = (view) => view?.members.find(isLeader) ?? null;

export function el(tag, options = {}, ...children) {
  const made = document.createElement(tag);
  for (const [key, value] of Object.entries(options)) {
    if (key === "class") made.className = value;
    else if (key in made && key !== "list") made[key] = value;
    else made.setAttribute(key, value);
  }
  made.append(...children.filter((child) => child !== null));
  return made;
}

/** Writes only what differs, so that selections and screen readers are left alone. */
export function text(element, value) {
  if (element.textContent !== value) element.textContent = value;
}

/** Replaces the children if what they are made of differs. */
export function fill(element, facts, make) {
  const signature = JSON.stringify(facts);
  if (element.signature !== signature) {
    element.signature = signature;
    element.replaceChildren(...make());
  }
}

export const plain = (value) => (typeof value === "string" ? value : JSON.stringify(value));

export function bytes(value) {
  if (typeof value !== "number") return "unknown";
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  let shown = value;
  let unit = 0;
  while (shown >= 1024 && unit < units.length - 1) { shown /= 1024; unit++; }
  return unit === 0 ? `${value} B` : `${shown.toFixed(1)} ${units[unit]}`;
}

export function when(iso) {
  const date = new Date(iso);
  if (Number.isNaN(date.getTime())) return plain(iso);
  const two = (n) => String(n).padStart(2, "0");
  const day = `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())}`;
  return `${day} ${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/** The dashboard of the member with this REST address; null if it isn't an HTTP URL. */
export function pageOf(apiUrl) {
  try {
    const url = new URL(apiUrl);
    return url.protocol === "http:" || url.protocol === "https:" ? `${url.origin}/ui` : null;
  } catch {
    return null;
  }
}

let newsTimer = 0;
export function tell(sentence) {
  $("news").textContent = sentence;
  clearTimeout(newsTimer);
  newsTimer = setTimeout(() => { $("news").textContent = ""; }, 8000);
}
