// What the tests ask a page. `Console` adds this to every document, before the page's own script.
window.test = {
  words: text => text.replace(/\s+/g, " ").trim(),

  /** Returns the innermost card, table row or group of fields whose title, or first cell, is `title`. */
  part(title) {
    if (!title) return document
    const titles = document.querySelectorAll("h2, legend, td:first-child :is(a, strong), td:first-child, .host-tile a")
    return [...titles].find(element => this.words(element.textContent) === title)?.closest("section, fieldset, tr, li")
  },

  /** Returns the visible links and buttons with this text. Those of the page come before those of the sidebar. */
  controls(label, within) {
    const all = [...this.part(within)?.querySelectorAll("a, button, summary") ?? []]
    const texts = control => [control.ariaLabel ?? "", control.innerText, control.firstChild?.textContent ?? ""]
    return all.filter(control => control.checkVisibility() && texts(control).map(this.words).includes(label))
      .sort((left, right) => !left.closest("main") - !right.closest("main"))
  },

  /** Returns the visible field whose label is this text, or starts with it and a colon. A hint is no part of it. */
  field(label, within) {
    const texts = field => [field.ariaLabel ?? "", ...[...field.labels ?? []].map(own => {
      const copy = own.cloneNode(true)
      copy.querySelector(".detail")?.remove()
      return this.words(copy.textContent)
    })]
    return [...this.part(within)?.querySelectorAll("input, select, textarea") ?? []].find(field =>
      field.checkVisibility() && texts(field).some(text => text === label || text.startsWith(`${label}:`)))
  },

  textFields: form => [...form.querySelectorAll(
    "textarea, input:is(:not([type]), [type=text], [type=search], [type=url], [type=email], [type=password])")]
    .filter(field => !field.hidden),

  /** Returns the forms that take text. */
  textForms() { return [...document.querySelectorAll("main form")].filter(form => this.textFields(form).length) },

  /** Returns what is wrong with the page at its present width and in its present theme. */
  problems() {
    const problems = this.faintTexts()
    const [root, headings] = [document.documentElement, document.querySelectorAll("h1").length]
    const excess = root.scrollWidth - root.clientWidth
    if (excess > 0) problems.push(`it scrolls sideways by ${excess} px`)
    if (headings !== 1) problems.push(`it has ${headings} h1 elements`)
    for (const field of document.querySelectorAll("input:not([type=hidden], [hidden]), select, textarea")) {
      const labels = [field.ariaLabel ?? "", ...[...field.labels].map(label => label.textContent)]
      if (!this.words(labels.join(""))) problems.push(`the field ${field.name} has no label`)
    }
    if (document.querySelector("[data-hostile]")) problems.push("it has taken text for markup")
    return [...new Set(problems)]
  },

  /** Describes the texts with less contrast than 4.5:1 (WCAG 2.2, success criterion 1.4.3). */
  faintTexts() {
    const [found, walker] = [[], document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT)]
    const elements = new Set(document.querySelectorAll("input:not([type=checkbox], [type=radio]), select"))
    while (walker.nextNode()) if (walker.currentNode.data.trim()) elements.add(walker.currentNode.parentElement)
    for (const element of elements) {
      if (!element.checkVisibility() || element.closest(":disabled, .visually-hidden, title, .xterm")) continue
      const ratio = this.contrast(element)
      const place = [element.parentElement, element].map(part => [part.localName, ...part.classList].join("."))
      if (ratio < 4.5) found.push(`${place.join(" > ")} has a contrast of ${ratio.toFixed(2)}`)
    }
    return found
  },

  contrast(element) {
    const [style, behind, isDrawn] = [getComputedStyle(element), [], element instanceof SVGElement]
    let opacity = 1
    for (let part = element; part; part = part.parentElement) {
      behind.unshift([getComputedStyle(part).backgroundColor, 1])
      opacity *= getComputedStyle(part).opacity
    }
    // In a chart, a text that follows a bar is drawn on it.
    const bar = isDrawn && element.previousElementSibling?.localName === "rect" && element.previousElementSibling
    if (bar) behind.push([getComputedStyle(bar).fill, getComputedStyle(bar).fillOpacity])
    const pair = [this.luminance(behind), this.luminance([...behind, [isDrawn ? style.fill : style.color, opacity]])]
    return (Math.max(...pair) + 0.05) / (Math.min(...pair) + 0.05)
  },

  luminances: new Map(),

  /** Paints colours over each other, since a canvas understands every notation, and returns the result's luminance. */
  luminance(layers) {
    const key = layers.filter(([colour]) => colour !== "rgba(0, 0, 0, 0)").join()
    if (this.luminances.has(key)) return this.luminances.get(key)
    const canvas = new OffscreenCanvas(1, 1).getContext("2d", { willReadFrequently: true })
    for (const [colour, opacity] of [["white", 1], ...layers]) {
      Object.assign(canvas, { fillStyle: colour, globalAlpha: opacity }).fillRect(0, 0, 1, 1)
    }
    const [red, green, blue] = [...canvas.getImageData(0, 0, 1, 1).data].map(byte => byte / 255)
      .map(value => value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4)
    return this.luminances.set(key, 0.2126 * red + 0.7152 * green + 0.0722 * blue).get(key)
  },
}
