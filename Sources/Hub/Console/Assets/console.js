// Keeps a page up to date. Without this script every page works, and shows its state from when it was loaded.

const interval = 3000
const patience = 10000
/** Limits what a long page costs while it is open, such as on a phone. */
const charactersPerSecond = 20000
const footer = document.querySelector("footer")
const isLive = document.querySelector("main[data-live]") !== null
let lastAnswer = Date.now()
let heldSince = null
let pause = interval

/** Shows a message about the page itself; an empty text hides it. */
function say(text) {
  footer.hidden = !text
  if (text && footer.textContent !== text) footer.textContent = text
}

const seconds = since => Math.round((Date.now() - since) / 1000)

// An address with a token after its # signs in; browsers never send that part. A user who is signed in already decides.
const signIn = document.getElementById("sign-in")
if (signIn && location.hash.length > 1) {
  signIn.elements.token.value = location.hash.slice(1)
  history.replaceState(null, "", location.pathname + location.search)
  if (signIn.dataset.user === undefined) signIn.submit()
}
// A link within a page leaves nothing after the #: once the session has ended, it would be taken for a token.
addEventListener("hashchange", () => {
  if (isLive) history.replaceState(null, "", location.pathname + location.search)
})

// Users who may see only one project name it once. A project that cannot be shown is forgotten.
const asked = document.getElementById("project")
const query = new URLSearchParams(location.search)
if (query.get("project")) {
  if (isLive) localStorage.project = query.get("project")
  else localStorage.removeItem("project")
} else if (asked && localStorage.project && !query.has("choose")) {
  asked.value = localStorage.project
  asked.form.submit()
}

/** Returns what the forms of a page would change; empty if it has none. */
const subject = main =>
  [...main.querySelectorAll("form[method=post] input[type=hidden]")].map(field => field.value).join(" ")

/** Returns whether new content would interrupt the user's typing, clicking or selection. */
function isInUse(part) {
  const selection = getSelection()
  return part.querySelector("input:not([type=checkbox]):focus, button:active") !== null
    || (!selection.isCollapsed && part.contains(selection.anchorNode))
}

/** Returns a selector that finds a link, a button or a box again in new content. */
function selector(element) {
  if (element.matches("a[href]")) return `a[href="${CSS.escape(element.getAttribute("href"))}"]`
  if (element.form) return `form[action="${CSS.escape(element.form.getAttribute("action"))}"] ${element.localName}`
  return null
}

/** Replaces a part of the page, and keeps the ticked boxes and the focus. */
function put(part, old) {
  const wanted = old.contains(document.activeElement) ? selector(document.activeElement) : null
  const ticked = new Set([...old.querySelectorAll("input:checked")].map(box => box.closest("label")?.textContent))
  old.replaceWith(part)
  for (const box of part.querySelectorAll("input[type=checkbox]")) {
    box.checked = ticked.has(box.closest("label")?.textContent)
  }
  if (wanted) part.querySelector(wanted)?.focus({ preventScroll: true })
}

/** Replaces the parts that have changed, and returns whether one had to stay as it was. */
function replace(main, next) {
  if (main.childElementCount !== next.childElementCount) {
    if (isInUse(main)) return true
    put(next, main)
    return false
  }
  const parts = [...next.children]
  const changed = [...main.children].map((old, index) => [old, parts[index]])
    .filter(([old, part]) => old.outerHTML !== part.outerHTML)
  const held = changed.filter(([old]) => isInUse(old))
  for (const pair of changed) if (!held.includes(pair)) put(pair[1], pair[0])
  return held.length > 0
}

/** Updates the page, and returns whether to continue. */
async function refresh() {
  const answer = await fetch(location.href, { cache: "no-store", signal: AbortSignal.timeout(patience) })
  if (answer.redirected) return location.reload()
  if (answer.status === 429 || answer.status >= 500) throw new Error(answer.statusText)
  const main = document.querySelector("main")
  const text = await answer.text()
  pause = Math.max(interval, 1000 * text.length / charactersPerSecond)
  const next = new DOMParser().parseFromString(text, "text/html").querySelector("main")
  lastAnswer = Date.now()
  if (subject(main) && subject(main) !== subject(next)) {
    // What a user reads to make a decision must not change while they read it.
    for (const button of main.querySelectorAll("button")) button.disabled = true
    say("This has changed since you opened it. Reload the page to see the current version.")
    return false
  }
  heldSince = replace(main, next) ? heldSince ?? Date.now() : null
  say(heldSince && seconds(heldSince) > 15 ? `The part that you are using is ${seconds(heldSince)} seconds old.` : "")
  return true
}

async function follow() {
  let goesOn = true
  try {
    if (!document.hidden) goesOn = await refresh()
  } catch {
    say(`The hub does not answer. This page is ${seconds(lastAnswer)} seconds old.`)
  }
  if (goesOn) setTimeout(follow, pause)
}

if (isLive) setTimeout(follow, interval)
