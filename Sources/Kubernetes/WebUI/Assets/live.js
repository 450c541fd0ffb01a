// Keeps a live page up to date. The hub sends the page again when it has changed, and only the difference is applied,
// so the focus, the selection, open details and typed text stay as they are.
//
// All scripts are served as one module. Those of the sections are blocks that listen on `document`, which also gets
// `corbel:render` after loading and after each update. Updates leave elements with `data-keep` alone.

const parsePage = text => new DOMParser().parseFromString(text, "text/html")

/** Shows a message about the page itself; an empty text hides it. */
function showStatus(text) {
  const status = document.getElementById("connection")
  if (status.textContent !== text) status.textContent = text
}

/** Marks a form as busy, and returns its new meter: a label, the share in words, and a bar. */
function addUploadMeter(form) {
  const markup = "<label class=meter><span>Uploading</span><span class=muted></span><progress></progress></label>"
  form.ariaBusy = true
  return form.appendChild(parsePage(markup).body.firstChild)
}

/** Returns what an old node must have in common with a new one to be updated, and not replaced. */
function identity(node) {
  if (!(node instanceof Element)) return node.nodeName
  const key = ["id", "data-key", "action", "name"].map(name => node.getAttribute(name) ?? "")
  const value = node.matches("[type=checkbox], [type=radio]") ? node.value : ""
  return [node.nodeName, node.classList[0], value, ...key].join(" ")
}

function morphAttributes(old, next) {
  const isUsers = name => name === "open" && old.matches("details")
  for (const name of old.getAttributeNames()) if (!next.hasAttribute(name) && !isUsers(name)) old.removeAttribute(name)
  for (const { name, value } of next.attributes) {
    if (old.getAttribute(name) !== value && !isUsers(name)) old.setAttribute(name, value)
  }
}

/** Makes `old` look like `next`, whose nodes it may take. */
function morph(old, next) {
  if (old.isEqualNode(next)) return
  if (!(old instanceof Element)) return void (old.nodeValue = next.nodeValue)
  // `_base` is the object that a form edits, as the user first saw it.
  if (old.matches("[data-keep], [name=_base], select:focus")) return
  morphAttributes(old, next)
  const unused = Map.groupBy(old.childNodes, identity)
  const pairs = [...next.childNodes].map(child => [unused.get(identity(child))?.shift(), child])
  // Removing first keeps the other nodes from being moved, which would take the focus from them.
  for (const node of [...unused.values()].flat()) node.remove()
  let cursor = old.firstChild
  for (const [match, child] of pairs) {
    if (match && match === cursor) cursor = cursor.nextSibling
    else old.insertBefore(match ?? child, cursor)
    if (match) morph(match, child)
  }
}

/** Replaces the page's content with that of another document. */
function render(page) {
  const focused = document.activeElement
  morph(document.querySelector("main"), page.querySelector("main"))
  if (focused !== document.activeElement) focused?.focus({ preventScroll: true })
  document.dispatchEvent(new Event("corbel:render"))
}

/** Returns the hidden fields that identify what each form changes, by the form's address. */
function formTargets(root) {
  const forms = Map.groupBy(root.querySelectorAll("main form[method=post]"), form => form.getAttribute("action"))
  const values = form => [...form.querySelectorAll("[type=hidden]:not([name=_base])")].map(field => field.value).join()
  // Forms that share an address are the buttons of a list's rows, which may come and go.
  return new Map([...forms].filter(([, all]) => all.length === 1).map(([action, [form]]) => [action, values(form)]))
}

const live = {
  source: null,
  /** When the page was last known to be current. */
  confirmed: Date.now(),
  /** When the stream was last opened or heard from. */
  heard: Date.now(),
  isStopped: false,

  /** Opens the stream of a page that has just been shown. */
  start() {
    this.isStopped = false
    this.confirm()
    this.connect()
  },

  /** Opens the stream anew, or closes it if nobody looks at the page. */
  connect() {
    this.close()
    if (document.hidden || this.isStopped || !document.querySelector("main[data-live]")) return
    this.heard = Date.now()
    this.source = new EventSource(location.pathname + location.search)
    this.source.addEventListener("page", event => this.update(parsePage(JSON.parse(event.data))))
    this.source.addEventListener("same", () => this.confirm())
    this.source.addEventListener("stop", event => this.stop(JSON.parse(event.data)))
  },

  close() {
    this.source?.close()
    this.source = null
  },

  confirm() {
    this.confirmed = this.heard = Date.now()
    showStatus("")
  },

  stop(message) {
    this.isStopped = true
    this.close()
    showStatus(message)
  },

  update(page) {
    const next = formTargets(page)
    if ([...formTargets(document)].some(([action, target]) => next.has(action) && next.get(action) !== target)) {
      // What a user reads to make a decision must not change while they read it.
      for (const button of document.querySelectorAll("main form[method=post] button")) button.disabled = true
      return this.stop("This has changed since you opened it. Reload the page to see the current version.")
    }
    render(page)
    this.confirm()
  },

  /** The hub sends an event every five seconds. A connection can be lost without any error. */
  check() {
    if (!this.source || Date.now() - this.heard < 12000) return
    const time = new Date(this.confirmed).toLocaleTimeString()
    showStatus(`The connection to the hub is lost. This page shows the state at ${time}.`)
    this.connect()
  },
}

document.addEventListener("visibilitychange", () => live.connect())
setInterval(() => live.check(), 1000)
live.start()
// The scripts of the sections follow in this module, and have added their listeners by then.
queueMicrotask(() => document.dispatchEvent(new Event("corbel:render")))
