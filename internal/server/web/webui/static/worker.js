// Keeps the pages that check codes, one for each branch, so that their addresses also open without a network.
const keep = () => caches.open('check')

addEventListener('install', event => event.waitUntil(keepOpen()))
addEventListener('activate', event => event.waitUntil(clients.claim()))
addEventListener('fetch', event => {
  if (event.request.mode === 'navigate') event.respondWith(open(event.request.url.replace(/#.*/, '')))
})

/** Keeps what is open when this worker comes. Later pages pass through it. */
async function keepOpen () {
  const kept = await keep()
  const open = (await clients.matchAll({ includeUncontrolled: true })).map(client => client.url.replace(/#.*/, ''))
  await kept.addAll([...new Set(open)].filter(url => url.startsWith(registration.scope)))
}

/** Takes the newest page. If the server needs more than a second, it takes the kept page, or waits if there is none. */
async function open (url) {
  const kept = await keep()
  const old = await kept.match(url)
  try {
    const answer = await fetch(url, { signal: old && AbortSignal.timeout(1000) })
    if (answer.ok) await kept.put(url, answer.clone())
    return answer
  } catch (e) {
    return old ?? await kept.match(url, { ignoreSearch: true }) ?? Promise.reject(e)
  }
}
