// Keeps a page up to date. Without this script every page works, and shows its state from when it was loaded.

const pollInterval = 3000
const requestTimeout = 10000
/** Limits the bandwidth of polling a long page, such as on a phone. */
const charactersPerSecond = 20000
const footer = document.querySelector("footer")
const isLive = document.querySelector("main[data-live]") !== null
let lastResponseTime = Date.now()
let deferredSince = null
let delay = pollInterval

/** Shows a message about the page itself; an empty text hides it. */
function showNotice(text) {
  footer.hidden = !text
  if (text && footer.textContent !== text) footer.textContent = text
}

const secondsSince = since => Math.round((Date.now() - since) / 1000)

// A token in the URL fragment, which browsers never send, signs in. A user who is already signed in must confirm.
const signIn = document.getElementById("sign-in")
if (signIn && location.hash.length > 1) {
  signIn.elements.token.value = location.hash.slice(1)
  history.replaceState(null, "", location.pathname + location.search)
  if (signIn.dataset.user === undefined) signIn.submit()
}
// Remove the fragment of in-page links: after the session has expired, it would be mistaken for a token.
addEventListener("hashchange", () => {
  if (isLive) history.replaceState(null, "", location.pathname + location.search)
})

// Remember the project of a user who may not see all of them, and forget it if its page fails.
const projectInput = document.getElementById("project")
const query = new URLSearchParams(location.search)
if (query.get("project")) {
  if (isLive) localStorage.project = query.get("project")
  else localStorage.removeItem("project")
} else if (projectInput && localStorage.project && !query.has("choose")) {
  projectInput.value = localStorage.project
  projectInput.form.submit()
}

/** Returns the hidden fields that identify what the page's forms change; empty if there are no forms. */
const formTarget = main =>
  [...main.querySelectorAll("form[method=post] input[type=hidden]")].map(field => field.value).join(" ")

/** Returns whether new content would interrupt the user's typing, clicking or selection. */
function isInUse(part) {
  const selection = getSelection()
  return part.querySelector("input:not([type=checkbox]):focus, button:active") !== null
    || (!selection.isCollapsed && part.contains(selection.anchorNode))
}

/** Returns a selector that finds a link, a button or a checkbox again in new content. */
function selector(element) {
  if (element.matches("a[href]")) return `a[href="${CSS.escape(element.getAttribute("href"))}"]`
  if (element.form) return `form[action="${CSS.escape(element.form.getAttribute("action"))}"] ${element.localName}`
  return null
}

/** Replaces a part of the page, and keeps the checkboxes and the focus. */
function replacePart(part, old) {
  const focused = old.contains(document.activeElement) ? selector(document.activeElement) : null
  const checked = new Set([...old.querySelectorAll("input:checked")].map(box => box.closest("label")?.textContent))
  old.replaceWith(part)
  for (const box of part.querySelectorAll("input[type=checkbox]")) {
    box.checked = checked.has(box.closest("label")?.textContent)
  }
  if (focused) part.querySelector(focused)?.focus({ preventScroll: true })
}

/** Replaces the parts that have changed, and returns whether one was deferred because it is in use. */
function replaceChangedParts(main, next) {
  if (main.childElementCount !== next.childElementCount) {
    if (isInUse(main)) return true
    replacePart(next, main)
    return false
  }
  const parts = [...next.children]
  const changed = [...main.children].map((old, index) => [old, parts[index]])
    .filter(([old, part]) => old.outerHTML !== part.outerHTML)
  const deferred = changed.filter(([old]) => isInUse(old))
  for (const pair of changed) if (!deferred.includes(pair)) replacePart(pair[1], pair[0])
  return deferred.length > 0
}

/** Updates the page, and returns whether to continue. */
async function refresh() {
  const response = await fetch(location.href, { cache: "no-store", signal: AbortSignal.timeout(requestTimeout) })
  if (response.redirected) return location.reload()
  if (response.status === 429 || response.status >= 500) throw new Error(response.statusText)
  const main = document.querySelector("main")
  const text = await response.text()
  delay = Math.max(pollInterval, 1000 * text.length / charactersPerSecond)
  const next = new DOMParser().parseFromString(text, "text/html").querySelector("main")
  lastResponseTime = Date.now()
  if (formTarget(main) && formTarget(main) !== formTarget(next)) {
    // What a user reads to make a decision must not change while they read it.
    for (const button of main.querySelectorAll("button")) button.disabled = true
    showNotice("This has changed since you opened it. Reload the page to see the current version.")
    return false
  }
  deferredSince = replaceChangedParts(main, next) ? deferredSince ?? Date.now() : null
  const age = deferredSince ? secondsSince(deferredSince) : 0
  showNotice(age > 15 ? `The part that you are using is ${age} seconds old.` : "")
  return true
}

async function poll() {
  let shouldContinue = true
  try {
    if (!document.hidden) shouldContinue = await refresh()
  } catch {
    showNotice(`The hub is unreachable. This page is ${secondsSince(lastResponseTime)} seconds old.`)
  }
  if (shouldContinue) setTimeout(poll, delay)
}

if (isLive) setTimeout(poll, pollInterval)
