// Line numbers and highlighting for YAML. No key is intercepted, so Tab leaves a text area as usual.
{
  // Colours only help the eye, so each line is read by itself. The groups are named after the CSS classes.
  const tokens = new RegExp([
    /(?<comment>(?<=^|\s)#.*)/, /(?<macro>\{\{[^{}\n]{0,200}\}\})/,
    /(?<key>(?<=^|[\s{,])[\w./][\w./-]{0,200}(?=:(\s|$)))/,
    /(?<string>(?<=^|[\s[{,])("([^"\\\n]|\\.){0,500}"|'[^'\n]{0,500}'))/,
    /(?<literal>(?<=[:-] )(true|false|null|-?[\d.]{1,30})(?=[,\]}]| #|$))/,
  ].map(part => part.source).join("|"), "gm")

  const highlight = (target, text) => {
    const parts = document.createDocumentFragment()
    let end = 0
    for (const match of text.matchAll(tokens)) {
      const span = document.createElement("span")
      span.className = "yaml-" + Object.keys(match.groups).find(name => match.groups[name])
      span.textContent = match[0]
      parts.append(text.slice(end, match.index), span)
      end = match.index + match[0].length
    }
    parts.append(text.slice(end))
    target.replaceChildren(parts)
  }

  const addGutter = (editor) => {
    const text = editor.querySelector("textarea")
    const gutter = document.createElement("div")
    gutter.className = "yaml-gutter"
    gutter.setAttribute("aria-hidden", "true")
    // A text area has one colour, so its text is transparent, above a coloured copy.
    const copy = document.createElement("div")
    copy.className = "yaml-copy"
    copy.setAttribute("aria-hidden", "true")
    editor.prepend(copy, gutter)

    const follow = () => {
      gutter.scrollTop = text.scrollTop
      copy.scrollTo(text.scrollLeft, text.scrollTop)
    }
    const number = () => {
      const count = text.value.split("\n").length
      for (let shown = gutter.childElementCount; shown > count; shown--) gutter.lastChild.remove()
      for (let line = gutter.childElementCount + 1; line <= count; line++) {
        gutter.appendChild(document.createElement("div")).textContent = line
      }
      highlight(copy, text.value + "\n\n\n")
      follow()
    }
    text.addEventListener("input", number)
    text.addEventListener("scroll", follow)
    number()

    // Errors come first, and are marked last so that they win over a warning at the same line.
    for (const note of [...editor.parentElement.querySelectorAll("[data-line]")].reverse()) {
      // An error at the end of a text is reported after its last line.
      const line = Math.min(Number(note.dataset.line), gutter.childElementCount)
      const mark = gutter.children[line - 1]
      if (!mark) continue
      const reveal = () => (text.scrollTop = mark.offsetTop - text.clientHeight / 2)
      mark.className = note.dataset.tone
      reveal()
      note.addEventListener("click", () => {
        const start = text.value.split("\n", line - 1).reduce((length, before) => length + before.length + 1, 0)
        text.focus()
        text.setSelectionRange(start, start)
        reveal()
      })
    }
  }

  document.addEventListener("corbel:render", () => {
    document.querySelectorAll(".yaml-editor:not(:has(.yaml-gutter))").forEach(addGutter)
    for (const code of document.querySelectorAll(".yaml code:not(:has(span))")) highlight(code, code.textContent)
  })
}

// The browser keeps the editor's form until the user saves it, discards it or signs out.
{
  const prefix = "draft "

  const keep = (notice) => {
    const form = notice.closest("form")
    const key = `${prefix}${notice.dataset.user} ${location.pathname}`
    const forget = () => localStorage.removeItem(key)
    const store = () => {
      notice.hidden = true
      localStorage.setItem(key, new URLSearchParams(new FormData(form)))
    }
    // Otherwise the Back button would lead to an error, since this page is the response to a form.
    history.replaceState(null, "", location.href)
    form.addEventListener("input", store)
    form.addEventListener("submit", ({ submitter }) => {
      const isSaving = notice.dataset.draft === "review" && !submitter?.name
      if (isSaving) sessionStorage.setItem("saving", key)
    })
    form.querySelector(".form-actions a").addEventListener("click", forget)
    if (notice.dataset.draft !== "stored") return store()

    notice.hidden = !localStorage.getItem(key)
    notice.querySelector("[name=discard]").addEventListener("click", () => {
      forget()
      notice.hidden = true
    })
    notice.querySelector("[name=resume]").addEventListener("click", () => {
      const kept = Object.assign(document.createElement("form"), { method: "post", hidden: true })
      for (const [name, value] of [...new URLSearchParams(localStorage.getItem(key)), ["_button", "resume"]]) {
        kept.append(Object.assign(document.createElement("input"), { type: "hidden", name, value }))
      }
      document.body.appendChild(kept).submit()
    })
  }

  // Only a successful Save leads to the page of a profile. Otherwise this is the editor again, or the sign-in page.
  const editor = document.querySelector("[data-draft]")
  if (!editor && location.pathname.startsWith("/profiles/")) localStorage.removeItem(sessionStorage.getItem("saving"))
  sessionStorage.removeItem("saving")
  if (editor) keep(editor)
  document.querySelector("form[action='/session/end']")?.addEventListener("submit", () => {
    for (const key of Object.keys(localStorage)) if (key.startsWith(prefix)) localStorage.removeItem(key)
  })
}

// Renders the README of a chart. It is untrusted, so only the elements of plain text, tables and links are kept.
document.addEventListener("toggle", async ({ target }) => {
  const source = target.querySelector?.(":scope > .readme:not(.rendered), :scope > * > .readme:not(.rendered)")
  if (!source || !target.open) return
  // Without the library, the text stays.
  const libraries = ["marked/marked.min.js", "dompurify/purify.min.js"].map(loadLibrary)
  if (!await Promise.all(libraries).catch(() => null) || source.matches(".rendered")) return
  source.classList.add("rendered")
  const tags = "a b blockquote br code del em h3 h4 h5 h6 hr i li ol p pre strong table tbody td th thead tr ul"
  // The page has headings of its own.
  const walkTokens = token => token.type == "heading" && (token.depth = Math.min(token.depth + 2, 6))
  source.innerHTML = DOMPurify.sanitize(marked.parse(source.querySelector("pre").textContent, { walkTokens }), {
    ALLOWED_TAGS: tags.split(" "), ALLOWED_ATTR: ["href"], ALLOW_DATA_ATTR: false, ALLOW_ARIA_ATTR: false,
  })
  for (const link of source.querySelectorAll("a")) {
    if (/^https?:/.test(link.getAttribute("href"))) Object.assign(link, { target: "_blank", rel: "noreferrer" })
    else link.removeAttribute("href")
  }
}, true)
