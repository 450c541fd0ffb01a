// Conveniences of the layout, the lists and the forms. Every page works without them.
{
  /** Calls `listener` with the nearest match of `selector` around the target of each event. */
  const on = (type, selector, listener) => document.addEventListener(type, event => {
    const element = event.target.closest?.(selector)
    if (element) listener(element, event)
  })
  const openMenus = () => document.querySelectorAll("details.menu[open]")

  // A fragment would stay in the address of a submitted form, and take the focus from its problems.
  on("click", "a[href='#main']", (_, event) => {
    event.preventDefault()
    document.getElementById("main").focus()
  })

  document.addEventListener("click", event => {
    for (const menu of openMenus()) if (!menu.contains(event.target)) menu.open = false
  })

  // A menu opens towards the middle of the window.
  on("click", "main details.menu > summary", summary => {
    summary.nextElementSibling.classList.toggle("from-left", summary.getBoundingClientRect().left < innerWidth / 3)
  })

  document.addEventListener("keydown", event => {
    if (event.key === "Escape") {
      for (const menu of openMenus()) {
        if (menu.contains(document.activeElement)) menu.firstElementChild.focus()
        menu.open = false
      }
    }
    const search = document.querySelector("input[type=search]")
    const isTyping = event.target.matches("input, textarea, select") || event.ctrlKey || event.metaKey
    if (event.key === "/" && search && !isTyping) {
      event.preventDefault()
      search.focus()
      search.select()
    }
  })

  on("click", "[data-copy]", async button => {
    await navigator.clipboard.writeText(button.parentElement.querySelector("code").textContent)
    button.textContent = "Copied"
    setTimeout(() => button.textContent = "Copy", 1500)
  })

  // The theme changes without leaving the page, which would lose typed text.
  on("submit", "form.themes", (form, event) => {
    event.preventDefault()
    const theme = event.submitter.value
    document.documentElement.dataset.theme = theme
    for (const button of form.querySelectorAll("button")) button.ariaPressed = button === event.submitter
    fetch(form.action, { method: "POST", body: new URLSearchParams({ theme }), redirect: "manual" })
  })

  // A list follows its filters as the user types, and so does its address.
  let filtering = null
  async function filter(form) {
    filtering?.abort()
    const { signal } = filtering = new AbortController()
    const query = new URLSearchParams([...new FormData(form)].filter(([, value]) => value)).toString()
    const url = location.pathname + (query && `?${query}`)
    await new Promise(resolve => setTimeout(resolve, 150))
    try {
      const response = await fetch(url, { headers: { accept: "text/html" }, signal })
      if (!response.ok || response.redirected) return location.assign(url)
      render(parsePage(await response.text()))
      history.replaceState(null, "", url)
      live.start()
    } catch {
      if (!signal.aborted) showStatus("The hub is unreachable, so the list is not filtered.")
    }
  }
  // A late result would change the address while the browser follows a link.
  addEventListener("beforeunload", () => filtering?.abort())
  on("input", "form.filters", filter)
  on("submit", "form.filters", (form, event) => {
    event.preventDefault()
    filter(form)
  })

  // Only XMLHttpRequest reports the progress of an upload in all browsers.
  on("submit", "form[enctype='multipart/form-data']", (form, event) => {
    event.preventDefault()
    const meter = addUploadMeter(form)
    const [label, share, bar] = meter.children
    const request = new XMLHttpRequest()
    request.upload.onprogress = ({ loaded, total }) => {
      bar.value = loaded / total
      share.textContent = `${Math.floor(100 * loaded / total)} %`
    }
    request.upload.onload = () => label.textContent = "Processing"
    request.onload = () => show(request)
    request.onerror = () => {
      meter.remove()
      form.ariaBusy = null
      showStatus("The upload was interrupted. Check the connection, and try again.")
    }
    request.open("POST", form.getAttribute("action") ?? location.href)
    request.setRequestHeader("accept", "text/html")
    request.send(new FormData(form, event.submitter))
    live.stop("")
  })

  /** Shows the response to an upload. Loading its address again would lose the notice or the problems. */
  function show(request) {
    const page = parsePage(request.responseText)
    if (!page.querySelector("main")) return showStatus(`The upload failed (${request.status}). Reload the page.`)
    document.title = page.title
    document.body.replaceWith(page.body)
    history.replaceState(null, "", request.responseURL)
    document.querySelector("[autofocus]")?.focus()
    document.dispatchEvent(new Event("corbel:render"))
    live.start()
  }
}
