// Posts a file in chunks. The host says which one it needs, so the same file continues after any interruption.
{
  async function upload(file, [, share, bar]) {
    const name = `${file.name} of ${new Date(file.lastModified).toISOString()}`
    let wanted = { offset: 0, length: 0 }
    do {
      const { offset, length } = wanted
      const response = await fetch(`?${new URLSearchParams({ file: name, size: file.size, offset })}`, {
        method: "POST", headers: { "content-type": "application/octet-stream" },
        body: file.slice(offset, offset + length), signal: AbortSignal.timeout(60000),
      })
      // The session has ended.
      if (response.redirected) return location.assign(response.url)
      if (!response.ok) return render(parsePage(await response.text()))
      wanted = await response.json()
      bar.value = wanted.offset / file.size
      share.textContent = `${Math.floor(100 * bar.value)} %`
    } while (wanted.offset < file.size)
    location.assign(wanted.next)
  }

  document.addEventListener("submit", async event => {
    const form = event.target
    const file = form.querySelector("[type=file]")?.files[0]
    if (!file) return
    event.preventDefault()
    if (form.ariaBusy) return
    form.querySelector(".form-result")?.remove()
    showStatus("")
    const meter = addUploadMeter(form)
    try {
      await upload(file, meter.children)
    } catch {
      showStatus("The upload was interrupted. When the host is back, upload the same file to continue.")
    }
    meter.remove()
    form.ariaBusy = null
  })
}
