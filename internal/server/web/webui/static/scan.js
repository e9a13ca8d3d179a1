// The page around check.js: it takes a code from its address, from the camera, from a picture or as text.
const known = JSON.parse(document.querySelector('#known').textContent)
const answer = document.querySelector('#answer')
const when = ms => new Date(ms).toLocaleString(undefined, { dateStyle: 'long', timeStyle: 'short' })

function add (to, name, text, kind = '') {
  const e = document.createElement(name)
  e.textContent = text
  e.className = kind
  to.append(e)
  return e
}

function show (text) {
  answer.replaceChildren()
  const digits = /(?:^|#)\s*(\d+)\s*$/.exec(text ?? '')?.[1]
  try {
    if (!text) throw new Error('There is no code in the picture that can be read. Take it from closer, and straight from above.')
    if (!digits) throw new Error('This is another kind of code.')
    const is = judge(digits, known)
    const good = add(answer, 'div', '', 'good')
    add(add(good, 'p', ''), 'b', `✓ True: the branch ${is.branch} of ${document.body.dataset.name} has this row in ${is.table}.`)
    const table = add(good, 'table', '')
    for (const [column, cell] of is.row) {
      const row = add(table, 'tr', '')
      add(row, 'th', column).scope = 'row'
      add(row, 'td', written(column, cell))
    }
    add(good, 'p', `It was so in block ${is.block}, made on ${when(is.made)}.`)
    add(good, 'p', `${is.producer}, who makes the blocks of this branch, signed that on ${when(is.signed)}. Later changes are not on the paper.`)
  } catch (e) {
    add(add(answer, 'div', '', 'problem'), 'p', '✗ ' + (e instanceof Error && e.constructor === Error ? e.message : 'The code is damaged.'))
  }
  answer.scrollIntoView({ block: 'nearest' })
}

function written (column, cell) {
  if (cell === null) return 'nothing'
  if (cell instanceof Uint8Array) return hex(cell)
  const time = /^(.*_)?(at|time|created|expiry|expires|since|until|when)$/i.test(column) && typeof cell === 'number' && cell >= 1e12 && cell < 4e12
  return time ? when(cell) : String(cell)
}

const canvas = document.createElement('canvas')
const native = 'BarcodeDetector' in globalThis && new BarcodeDetector({ formats: ['qr_code'] })

/** Finds the text of a code in a picture. Without hurry, it tries harder. */
async function find (picture, width, height, hurry) {
  const scale = Math.min(1, 4000 / Math.max(width, height))
  canvas.width = width * scale
  canvas.height = height * scale
  const context = canvas.getContext('2d', { willReadFrequently: true })
  context.drawImage(picture, 0, 0, canvas.width, canvas.height)
  const [found] = native ? await native.detect(canvas).catch(() => []) : []
  if (found) return found.rawValue
  try {
    return decodeQR(context.getImageData(0, 0, canvas.width, canvas.height), hurry ? {} : { effort: Infinity, timeLimit: 5000 })
  } catch {
    return undefined
  }
}

document.querySelector('#picture').addEventListener('change', async event => {
  const [file] = event.target.files
  if (!file) return
  const picture = await createImageBitmap(file).catch(() => undefined)
  show(picture && await find(picture, picture.width, picture.height))
  event.target.value = ''
})
document.querySelector('#text').addEventListener('input', event => event.target.value && show(event.target.value))

// A page without encryption gets no camera. Then the telephone takes a picture.
const scan = document.querySelector('#scan'), video = document.querySelector('video')
scan.hidden = !navigator.mediaDevices?.getUserMedia
scan.addEventListener('click', async () => {
  try {
    video.srcObject = await navigator.mediaDevices.getUserMedia({ video: { facingMode: 'environment', width: { ideal: 1920 }, height: { ideal: 1080 } } })
    video.hidden = false
    await video.play()
    let text
    while (!text) {
      await new Promise(resolve => setTimeout(resolve, 50))
      text = await find(video, video.videoWidth, video.videoHeight, true)
    }
    show(text)
  } catch {
    scan.hidden = true
  }
  for (const track of video.srcObject?.getTracks() ?? []) track.stop()
  video.hidden = true
})

const address = () => location.hash.length > 1 && show(location.hash)
addEventListener('hashchange', address)
address()

// Where the browser allows it, the address of this page works without a network from now on.
if (location.protocol !== 'file:') navigator.serviceWorker?.register('/-/static/worker.js', { scope: location.pathname }).catch(() => {})
