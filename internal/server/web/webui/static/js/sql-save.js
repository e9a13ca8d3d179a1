// Turns the query in the editor into the file that the form "Save" signs. sql_saved.go describes the format.

const queryForm = /** @type {HTMLFormElement} */ (document.querySelector("#sql"));
const textarea = /** @type {HTMLTextAreaElement} */ (document.querySelector("#query"));
const saveForm = /** @type {HTMLFormElement} */ (document.querySelector("#save-query"));
const nameInput = /** @type {HTMLInputElement} */ (document.querySelector("#query-name"));
const page = new URL(saveForm.dataset.page ?? "", location.href);

function currentQuery() {
  return String(new FormData(queryForm).get("q"));
}

/**
 * Returns the first line of the file, if the page shows a chart. A query that was edited since may lack the chosen columns.
 * @param {string} query
 */
function chartComment(query) {
  if (!page.searchParams.get("chart")) return "";
  const names = query === textarea.defaultValue ? ["chart", "x", "y"] : ["chart"];
  const pairs = names.flatMap((name) => page.searchParams.getAll(name).map((value) => [name, value]));
  return `-- ${new URLSearchParams(pairs)}\n`;
}

saveForm.querySelector("button")?.addEventListener("click", () => {
  nameInput.setCustomValidity(currentQuery().trim() ? "" : "Write a query before you save it.");
});

saveForm.addEventListener("formdata", ({ formData }) => {
  const name = nameInput.value.trim().normalize(); // the next page must ask for the name that the server stores
  const query = currentQuery();
  formData.set("path", `/queries/${name}.sql`);
  formData.set("text", chartComment(query) + query);

  const next = new URLSearchParams({ saved: name });
  const at = page.searchParams.get("at");
  if (at) next.set("at", at);
  saveForm.dataset.next = `${page.pathname}?${next}`;
});
