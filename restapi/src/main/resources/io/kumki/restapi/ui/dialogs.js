// The dialogs that confirm a change, ask for the password, and show the API's answer.

import { $, base, el, tell, text } from "./page.js";

let credentials = null;    // the Authorization header's value, in memory only

/**
 * @param action { title, go, says: [sentences], fields: [elements], request: () => ({ method, path, body }) }
 */
export function confirmThen(action) {
  const dialog = $("action");
  const form = $("action-form");
  text($("action-title"), action.title);
  $("action-text").replaceChildren(el("ul", {}, ...action.says.map((sentence) => el("li", {}, sentence))));
  $("action-fields").replaceChildren(...(action.fields ?? []));
  $("action-answer").hidden = true;
  text($("action-answer"), "");
  $("action-cancel").textContent = "Cancel";
  const go = $("action-go");
  go.textContent = action.go;
  go.hidden = false;
  go.disabled = false;
  const mine = {};
  dialog.current = mine;
  form.onsubmit = async (event) => {
    event.preventDefault();
    go.disabled = true;
    const answer = await send(action.request(), (sentence) => { if (dialog.current === mine) showAnswer("", sentence); });
    const sentence = answer.status === 0 ? answer.text : `${answer.text} (status ${answer.status})`;
    if (dialog.current === mine && dialog.open) {
      showAnswer(answer.ok ? "good" : "bad", sentence);
      go.hidden = true;
      $("action-fields").replaceChildren();
      $("action-cancel").textContent = "Close";
      $("action-cancel").focus();
    } else {
      tell(`${action.title}: ${sentence}`);
    }
    dialog.dispatchEvent(new Event("answered"));
  };
  dialog.showModal();
}

function showAnswer(kind, sentence) {
  const box = $("action-answer");
  box.className = `answer ${kind}`;
  box.hidden = false;
  text(box, sentence);
}
$("action-cancel").onclick = () => $("action").close();

/** Asks for name and password only when the API does, and then until they are right or not given. */
async function send(request, progress) {
  for (;;) {
    progress("Waiting for the answer…");
    const headers = { "X-Requested-With": "kumki-ui" };
    if (credentials) headers.Authorization = credentials;
    if (request.body !== undefined) headers["Content-Type"] = "application/json";
    let answer;
    let said;
    try {
      answer = await fetch(new URL(request.path, base), {
        method: request.method, headers, cache: "no-store", redirect: "error",
        body: request.body === undefined ? undefined : JSON.stringify(request.body),
      });
      said = await answer.text();
    } catch {
      return { ok: false, status: 0, text: "No answer. The request may still have succeeded, so check before you try again." };
    }
    if (answer.status !== 401) {
      const reason = answer.headers.get("Kumki-Reason");
      return { ok: answer.ok, status: answer.status, text: readable(said, request) + (reason ? ` (${reason})` : "") };
    }
    const refused = credentials !== null;
    credentials = await login(refused ? "That name and password were not right." : "The API asks for them before it changes anything.");
    if (credentials === null) return { ok: false, status: 401, text: said };
  }
}

/** Error pages are HTML: their text is shown. Texts have only < > & escaped. */
function readable(said, request) {
  if (request.says) {
    try {
      return request.says(JSON.parse(said));
    } catch { /* no JSON: a refusal, shown as it is */ }
  }
  const shown = said.includes("<!DOCTYPE") ? said.replace(/^[^]*<body>/, "").replace(/<[^>]*>/g, " ") : said;
  return shown.replace(/&lt;/g, "<").replace(/&gt;/g, ">").replace(/&amp;/g, "&").replace(/\s+/g, " ").trim() || "(no text)";
}

function login(why) {
  return new Promise((resolve) => {
    const dialog = $("login");
    let given = null;
    text($("login-text"), why);
    $("login-password").value = "";
    $("login-cancel").onclick = () => dialog.close();
    $("login-form").onsubmit = (event) => {
      event.preventDefault();
      const pair = new TextEncoder().encode(`${$("login-name").value}:${$("login-password").value}`);
      given = `Basic ${btoa(String.fromCharCode(...pair))}`;
      dialog.close();
    };
    dialog.onclose = () => { $("login-password").value = ""; resolve(given); };
    dialog.showModal();
    ($("login-name").value ? $("login-password") : $("login-name")).focus();
  });
}

export function timeField() {
  const input = el("input", { type: "datetime-local" });
  return { label: el("label", {}, "At (empty: now)", input),
    iso: () => (input.value ? new Date(input.value).toISOString().replace(/\.\d+Z$/, "+00:00") : null) };
}

export function checkField(sentence) {
  const input = el("input", { type: "checkbox" });
  return { label: el("label", {}, input, ` ${sentence}`), on: () => input.checked };
}
