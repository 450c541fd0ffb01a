// Connects logs, terminals and screens to the hub. The response to a POST carries the bytes that arrive, and further
// POSTs carry those that are sent. Everything that arrives is untrusted, and is only ever shown as text or pixels.

/** Runs a library that the hub serves. */
async function loadLibrary(file) {
  try {
    return await import(`/assets/lib/${file}`)
  } catch {
    throw new Error("This hub lacks the console's libraries. In a source tree, `Tools/install console` gets them.")
  }
}

{
  const lineLimit = 10000
  /** The controller that ends the connection of each view. */
  const open = new Map()

  async function connect(view, signal) {
    const id = crypto.randomUUID()
    const response = await fetch(`${view.dataset.key}&id=${id}`, { method: "POST", signal })
    if (!response.ok) throw new Error((await response.json().catch(() => ({}))).message ?? `Error ${response.status}`)
    const reader = response.body.getReader()
    let [queue, isSending] = [[], false]
    return {
      async receive(handle) { for (let part; !(part = await reader.read()).done;) await handle(part.value) },
      /** The hub takes one request at a time, so what is typed meanwhile travels together. */
      async send(bytes) {
        for (const byte of bytes) queue.push(byte)
        if (isSending) return
        isSending = true
        while (queue.length) {
          const request = { method: "POST", body: Uint8Array.from(queue.splice(0, 65536)), signal }
          const sent = await fetch(`/session/streams/connections/v1alpha1/bytes?id=${id}`, request).catch(() => null)
          if (!sent?.ok) return reader.cancel().catch(() => {})
        }
        isSending = false
      },
    }
  }

  /** Leaves out the colours of terminals, and keeps what a carriage return would overwrite. */
  const plain = text => text.replace(/\x1b\[[0-9;]*m|\r$/g, "").replaceAll("\r", "\n") || " "

  function filterLines(lines) {
    const text = document.querySelector("form.filters [name=search]")?.value.toLowerCase() ?? ""
    for (const line of lines) line.hidden = !line.textContent.toLowerCase().includes(text)
  }

  async function showLog(view, signal, say) {
    const [log, decoder] = [view.querySelector("pre"), new TextDecoder()]
    const connection = await connect(view, signal)
    say(view.dataset.key.includes("follow=true") ? "Following. New lines appear at the end." : "Reading…")
    let rest = ""
    const append = texts => {
      const isAtEnd = log.scrollHeight - log.scrollTop - log.clientHeight < 40
      const lines = texts.slice(-lineLimit).map(text =>
        Object.assign(document.createElement("div"), { textContent: plain(text) }))
      filterLines(lines)
      log.append(...lines)
      for (let excess = log.childElementCount - lineLimit; excess > 0; excess--) log.firstChild.remove()
      if (isAtEnd) log.scrollTop = log.scrollHeight
    }
    await connection.receive(bytes => {
      const texts = (rest + decoder.decode(bytes, { stream: true })).split("\n")
      rest = texts.pop().slice(0, 16384)
      append(texts.map(text => text.slice(0, 16384)))
    })
    if (rest) append([rest])
    return log.childElementCount ? "End of the log." : "There are no such lines."
  }

  async function showTerminal(view, signal, say) {
    await Promise.all([loadLibrary("xterm/xterm.js"), loadLibrary("xterm/xterm-addon-fit.js")])
    const stylesheet = Object.assign(document.createElement("link"), { rel: "stylesheet" })
    document.head.append(Object.assign(stylesheet, { href: "/assets/lib/xterm/xterm.css" }))
    const connection = await connect(view, signal)
    const display = view.querySelector(".stream-display")
    const [terminal, fit] = [new Terminal({ fontSize: 14, screenReaderMode: true }), new FitAddon.FitAddon()]
    const pair = number => [number >> 8, number & 255]
    const type = bytes => {
      for (let start = 0; start < bytes.length; start += 32768) {
        const part = bytes.slice(start, start + 32768)
        connection.send([0, ...pair(part.length), ...part])
      }
    }
    const resize = () => connection.send([1, 0, 4, ...pair(terminal.cols), ...pair(terminal.rows)])
    display.replaceChildren()
    terminal.loadAddon(fit)
    terminal.open(display)
    terminal.onData(text => type(new TextEncoder().encode(text)))
    terminal.onResize(resize)
    const observer = new ResizeObserver(() => fit.fit())
    observer.observe(display)
    resize()
    terminal.focus()
    say("Connected. Type exit to leave.")
    await connection.receive(bytes => new Promise(done => terminal.write(bytes, done))).finally(() => observer.disconnect())
    return "The shell has ended."
  }

  async function showScreen(view, signal, say) {
    const { default: RFB } = await loadLibrary("novnc/core/rfb.js")
    const connection = await connect(view, signal)
    // noVNC takes anything that has the members of a WebSocket.
    const channel = {
      binaryType: "arraybuffer", protocol: "", readyState: "open", onopen: null, onmessage: null, onerror: null,
      onclose: null, send: bytes => connection.send(bytes), close: () => open.get(view)?.abort(),
    }
    const screen = new RFB(view.querySelector(".stream-display"), channel)
    let ending = "The site has refused the connection. Is the virtual machine running?"
    screen.scaleViewport = true
    screen.addEventListener("connect", () => {
      ending = "The connection has ended."
      say("Connected. Click into the screen to type.")
    })
    await connection.receive(bytes => channel.onmessage({ data: bytes.slice().buffer })).catch(() => {})
    channel.readyState = "closed"
    channel.onclose?.({ code: 1000 })
    return ending
  }

  async function start(view) {
    const [controller, button] = [new AbortController(), view.querySelector("button") ?? {}]
    const say = text => view.querySelector("[role=status]").textContent = text
    open.set(view, controller)
    button.hidden = true
    say("Connecting through the hub…")
    const show = { log: showLog, terminal: showTerminal, screen: showScreen }[view.dataset.stream]
    say(await show(view, controller.signal, say).catch(error => error.message))
    controller.abort()
    button.hidden = false
  }

  document.addEventListener("corbel:render", () => {
    for (const [view, controller] of open) if (!view.isConnected && open.delete(view)) controller?.abort()
    for (const view of document.querySelectorAll("[data-stream]")) {
      if (view.dataset.stream === "log") filterLines(view.querySelectorAll("pre > div"))
      if (open.has(view)) continue
      open.set(view, null)
      view.querySelector("[role=status]").textContent = ""
      if (view.dataset.stream === "log") start(view)
      else view.querySelector("button").addEventListener("click", () => start(view))
    }
  })
}
