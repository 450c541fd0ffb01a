// Line numbers for the profile editor's text areas. No key is intercepted, so Tab leaves a text area as usual.
{
  const addGutter = (editor) => {
    const text = editor.querySelector("textarea")
    const gutter = document.createElement("div")
    gutter.className = "yaml-gutter"
    gutter.setAttribute("aria-hidden", "true")
    editor.prepend(gutter)

    const follow = () => (gutter.scrollTop = text.scrollTop)
    const number = () => {
      const count = text.value.split("\n").length
      for (let shown = gutter.childElementCount; shown > count; shown--) gutter.lastChild.remove()
      for (let line = gutter.childElementCount + 1; line <= count; line++) {
        gutter.appendChild(document.createElement("div")).textContent = line
      }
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
  })
}
