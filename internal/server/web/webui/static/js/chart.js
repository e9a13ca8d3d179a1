// Draws the charts that the Go package webui/chart describes.
import { Chart } from '../lib/chartjs.js'

/**
 * @typedef {{ x: number, y: number | null, title: string }} Point
 * @typedef {object} Description
 * @property {'bars' | 'columns' | 'lines' | 'steps'} kind
 * @property {string} label
 * @property {'category' | 'linear' | 'time'} scale
 * @property {string[]} [ticks]
 * @property {{ name: string, points: Point[] }[]} series
 */

// Sizes in pixels. Browsers refuse a canvas that is much higher than maxHeight.
const barHeight = 14
const barGap = 10
const axisHeight = 36
const maxHeight = 5000

const timeFormats = { second: 'HH:mm:ss', minute: 'HH:mm', hour: 'MMM d, HH:mm' }

/** @param {string} name of a token in style.css */
const color = name => getComputedStyle(document.body).getPropertyValue('--' + name)

/**
 * Returns the decimals of the ticks of an axis: none for whole numbers, and otherwise as many as they need.
 * @param {(number | null)[]} numbers
 */
const precisionOf = numbers => numbers.every(n => Number.isInteger(n ?? 0)) ? 0 : undefined

/**
 * @param {Description} chart
 * @returns {import('chart.js').ScaleOptions<Description['scale']>}
 */
function labelAxis ({ kind, label, scale, series }) {
  const axis = { grid: { drawOnChartArea: false, color: color('line') }, border: { color: color('line') }, title: { display: kind !== 'bars', text: label } }
  const ticks = { maxRotation: 0, autoSkipPadding: kind === 'bars' ? 0 : 24 }
  switch (scale) {
    case 'time':
      return { ...axis, type: scale, ticks, adapters: { date: { zone: 'utc' } }, time: { minUnit: 'second', displayFormats: timeFormats } }
    case 'linear': // a year has no comma
      return { ...axis, type: scale, ticks: { ...ticks, precision: precisionOf(series[0].points.map(p => p.x)), format: { useGrouping: false } } }
    default:
      return { ...axis, type: scale, ticks }
  }
}

/**
 * @param {Description} chart
 * @returns {import('chart.js').ScaleOptions<'linear'>}
 */
function valueAxis ({ series }) {
  const precision = precisionOf(series.flatMap(s => s.points.map(p => p.y)))
  return {
    type: 'linear',
    beginAtZero: true,
    grid: { color: color('line') },
    border: { display: false },
    ticks: { precision, maxRotation: 0, maxTicksLimit: 7, format: { notation: 'compact', maximumSignificantDigits: 6 } }
  }
}

/** @param {HTMLElement} area */
function draw (area) {
  /** @type {Description} */
  const chart = JSON.parse(area.dataset.chart ?? '')
  const { kind, series } = chart
  const horizontal = kind === 'bars'
  const [labels, values] = horizontal ? ['y', 'x'] : ['x', 'y']
  if (horizontal) area.style.height = Math.min(series[0].points.length * (series.length * barHeight + barGap) + axisHeight, maxHeight) + 'px'

  const canvas = area.querySelector('canvas') ?? area.appendChild(document.createElement('canvas'))
  Chart.getChart(canvas)?.destroy()
  return new Chart(canvas, {
    type: horizontal || kind === 'columns' ? 'bar' : 'line',
    data: {
      labels: chart.ticks,
      datasets: series.map(({ points }, i) => ({
        data: chart.ticks ? points.map(p => p.y) : points,
        backgroundColor: color('c' + i),
        borderColor: color('c' + i)
      }))
    },
    options: {
      animation: false,
      maintainAspectRatio: false,
      locale: document.documentElement.lang,
      indexAxis: horizontal ? 'y' : 'x',
      interaction: { mode: 'index', axis: horizontal ? 'y' : 'x', intersect: false },
      datasets: { bar: { borderRadius: 2, maxBarThickness: 64 }, line: { borderWidth: 2, pointRadius: 2, stepped: kind === 'steps' } },
      scales: { [labels]: labelAxis(chart), [values]: valueAxis(chart) },
      plugins: { tooltip: { callbacks: { title: () => '', label: item => series[item.datasetIndex].points[item.dataIndex].title } } }
    }
  })
}

function drawAll () {
  Chart.defaults.color = color('dim')
  Chart.defaults.font.family = getComputedStyle(document.body).fontFamily
  for (const area of document.querySelectorAll('[data-chart]')) {
    if (area instanceof HTMLElement) draw(area)
  }
}

drawAll()
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', drawAll)
