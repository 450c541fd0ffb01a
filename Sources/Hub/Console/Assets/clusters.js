// In the search for hosts, the Enter key searches. It would otherwise go to the form's next step.
document.addEventListener("keydown", event => {
  const button = event.target.closest?.(".host-search")?.querySelector("button")
  if (event.key !== "Enter" || !button || event.target === button) return
  event.preventDefault()
  button.click()
})
