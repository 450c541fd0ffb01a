// Draws the usage of hosts with Chart.js. Each figure has its data in `data-chart`, and the same in words below it.
{
  const tones = ["accent", "success", "warning", "attention", "danger", "progress", "neutral"]
  const drawn = new WeakMap()

  /** A canvas cannot resolve `light-dark()` itself. */
  function colour(element, name) {
    element.style.color = `var(--${name})`
    return getComputedStyle(element).color
  }

  function draw(figure) {
    const { start, step, series } = JSON.parse(figure.dataset.chart)
    const canvas = figure.querySelector("canvas")
    const times = series[0].values.map((_, index) => new Date((start + index * step) * 1000))
    // In UTC, like the timeline.
    const label = time => time.toISOString().slice(...step * times.length > 2 * 86400 ? [5, 10] : [11, 16])
    const datasets = series.map(({ name, values }, index) => {
      const tone = colour(canvas, tones[index % tones.length])
      const isAlone = ({ dataIndex }) => values[dataIndex - 1] == null && values[dataIndex + 1] == null
      return {
        label: name, data: values, borderColor: tone, backgroundColor: tone, borderWidth: 1.5,
        borderDash: index < tones.length ? [] : [4, 3], pointRadius: point => isAlone(point) ? 2.5 : 0,
      }
    })
    const [color, grid] = [colour(canvas, "muted"), { color: colour(canvas, "line") }]
    drawn.get(canvas)?.destroy()
    drawn.set(canvas, new Chart(canvas, {
      type: "line", data: { labels: times.map(label), datasets },
      options: {
        animation: false, maintainAspectRatio: false, interaction: { mode: "index", intersect: false },
        scales: {
          x: { grid: { display: false }, ticks: { color, maxTicksLimit: 4, maxRotation: 0 } },
          y: { min: 0, max: 100, grid, ticks: { color, stepSize: 25, callback: value => `${value} %` } },
        },
        plugins: {
          legend: { display: series.length > 1, position: "bottom", labels: { color, boxWidth: 8, boxHeight: 8 } },
          tooltip: { callbacks: { title: ([item]) => times[item.dataIndex].toUTCString() } },
        },
      },
    }))
  }

  async function drawAll() {
    const figures = document.querySelectorAll("[data-chart]")
    if (!figures.length) return
    await loadLibrary("chart.js/chart.min.js").then(() => figures.forEach(draw), error => showStatus(error.message))
  }

  document.addEventListener("corbel:render", drawAll)
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", drawAll)
  new MutationObserver(drawAll).observe(document.documentElement, { attributeFilter: ["data-theme"] })
}
