// Uploads files on the Files page. Their bytes are sent first, so that the person signs their hashes.
import { acceptFiles, place, post, problemOf } from './drop.js'
import { Cancelled, change } from './sign.js'

const form = /** @type {HTMLFormElement} */ (document.querySelector('#upload'))
const output = /** @type {HTMLOutputElement} */ (form.querySelector('output'))

/** @param {File[]} chosen */
async function upload (chosen) {
  const { branch, seen, folder } = Object.fromEntries(new FormData(form))
  const folders = String(folder).trim().split('/').filter(Boolean)
  const files = []
  output.className = ''
  for (const contents of chosen) {
    output.value = `Sending ${contents.name} …`
    const { file } = await post(`/-/files${place}/`, contents)
    files.push({ path: '/' + [...folders, contents.name].join('/'), file })
  }
  output.value = 'Working …'
  const { warning } = await change('upload-files', { branch, seen, files })
  if (warning) output.value = warning
  else location.search = String(new URLSearchParams({ path: '/' + folders.join('/'), at: String(branch) }))
}

form.addEventListener('submit', event => event.preventDefault()) // Enter in the field for the folder
acceptFiles(upload, error => {
  const { what, next = '' } = problemOf(error)
  output.className = error instanceof Cancelled ? '' : 'no'
  output.value = `${what} ${next}`
})
