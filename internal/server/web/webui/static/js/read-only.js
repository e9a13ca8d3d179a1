// The link of aergo serve --open grants read access, and brings an invitation with which this browser can sign too. This script offers it.
import { Key } from '../aergo.js'

const brought = location.hash.match(/^#device=([0-9a-f]{64})$/)
if (brought) {
  sessionStorage.setItem('device', brought[1])
  history.replaceState(null, '', location.pathname + location.search) // the address can now be shared
}

const notice = document.getElementById('read-only')
const link = notice?.querySelector('a')
const secret = sessionStorage.getItem('device')
if (notice && link && secret) {
  link.hash = secret
  notice.hidden = (notice.dataset.keys ?? '').split(';').includes((await Key.ofBrowser()).line)
}
