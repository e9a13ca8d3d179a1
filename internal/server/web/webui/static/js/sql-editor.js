// Replaces the text area of the SQL page with an editor that highlights and completes.
import * as cm from "../lib/codemirror.js";

/**
 * A table, with all names quoted as a query needs them.
 * @typedef {{contract: string, name: string, columns: {name: string, type: string}[]}} Table
 */

const highlighting = cm.HighlightStyle.define([
  { tag: cm.tags.keyword, color: "var(--c3)" },
  { tag: cm.tags.string, color: "var(--c2)" },
  { tag: [cm.tags.number, cm.tags.bool, cm.tags.null], color: "var(--c1)" },
  { tag: cm.tags.comment, color: "var(--dim)" },
]);

const theme = cm.EditorView.theme({
  "&": { maxHeight: "50vh" },
  "&.cm-focused": { outline: "none" },
  ".cm-scroller": { font: "inherit" },
  ".cm-content": { minHeight: "9rem", padding: "10px 6px", caretColor: "var(--fg)" },
  ".cm-placeholder": { color: "var(--dim)" },
  ".cm-tooltip": { background: "var(--bg)", border: "1px solid var(--line)", borderRadius: "6px", overflow: "hidden" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul": { font: "inherit" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li": { padding: "4px 10px" },
  ".cm-tooltip.cm-tooltip-autocomplete > ul > li[aria-selected]": { background: "var(--c0)", color: "var(--bg)" },
});

/** @param {Table} table */
function columnsOf(table) {
  return table.columns.map(({ name, type }) => ({ label: name, detail: type.toLowerCase(), boost: 2 }));
}

/**
 * Describes the tables for CodeMirror, which completes what follows a contract, a table or an alias and a dot.
 * @param {Table[]} tables
 */
function namespace(tables) {
  const key = (/** @type {string} */ name) => name.replace(/^"|"$/g, "").replaceAll(".", "\\.");
  return Object.fromEntries(
    tables.map((table) => [`${key(table.contract)}.${key(table.name)}`, { self: { label: table.name }, children: columnsOf(table) }]),
  );
}

/**
 * Completes a word that follows no dot: to a table with its contract, or to a column of a table that the query mentions.
 * @param {Table[]} tables
 * @returns {import("@codemirror/autocomplete").CompletionSource}
 */
function unqualifiedNames(tables) {
  return cm.ifNotIn(["String", "QuotedIdentifier", "LineComment", "BlockComment"], (context) => {
    const word = context.matchBefore(/[\p{L}\p{N}_.]*/u);
    if (!word || /^\d|\./.test(word.text) || (!word.text && !context.explicit)) return null;
    const query = context.state.doc.toString().toLowerCase();
    const mentioned = tables.filter((table) => query.includes(`.${table.name.toLowerCase()}`));
    const names = tables.map((table) => ({ label: `${table.contract}.${table.name}`, detail: "table", boost: 1 }));
    if (/\b(from|join)\s+$/i.test(context.state.sliceDoc(0, word.from))) return { from: word.from, options: names };
    return { from: word.from, options: [...names, ...(mentioned.length ? mentioned : tables).flatMap(columnsOf)] };
  });
}

/**
 * Types over a selection. Chromium would keep the colour of the replaced text in an inline style, against the security policy.
 * @param {InputEvent} event
 * @param {import("@codemirror/view").EditorView} view
 */
function replaceSelection(event, view) {
  if (event.inputType !== "insertText" || !event.data || view.state.selection.main.empty) return false;
  view.dispatch(view.state.replaceSelection(event.data), { userEvent: "input.type", scrollIntoView: true });
  return true;
}

/** @param {HTMLTextAreaElement} textarea */
function enhance(textarea) {
  /** @type {Table[]} */
  const tables = JSON.parse(textarea.dataset.tables ?? "[]");
  const sql = cm.sql({ dialect: cm.SQLite, schema: namespace(tables), upperCaseKeywords: true });
  const run = () => {
    textarea.form?.requestSubmit();
    return true;
  };

  // In a shadow root CodeMirror adopts its style sheet. Elsewhere it would add an inline one, which the security policy forbids.
  const host = document.createElement("div");
  host.className = "sql-editor";
  const root = host.attachShadow({ mode: "open" });
  textarea.after(host);
  const view = new cm.EditorView({
    root,
    parent: root,
    doc: textarea.value,
    selection: { anchor: textarea.value.length },
    extensions: [
      sql,
      sql.language.data.of({ autocomplete: unqualifiedNames(tables) }),
      cm.autocompletion({ icons: false }),
      cm.history(),
      cm.bracketMatching(),
      cm.highlightSpecialChars(),
      cm.syntaxHighlighting(highlighting),
      cm.placeholder(textarea.placeholder),
      cm.keymap.of([{ key: "Mod-Enter", run }, { key: "Tab", run: cm.acceptCompletion }, ...cm.defaultKeymap, ...cm.historyKeymap]),
      cm.EditorView.lineWrapping,
      cm.EditorView.contentAttributes.of({ "aria-label": "Query", tabindex: "0" }),
      cm.EditorView.domEventHandlers({ beforeinput: replaceSelection }),
      theme,
    ],
  });
  if (document.activeElement === textarea) view.focus();
  textarea.hidden = true;
  textarea.labels[0]?.addEventListener("click", () => view.focus());
  textarea.form?.addEventListener("formdata", ({ formData }) => formData.set(textarea.name, view.state.doc.toString()));
  document.querySelector(".sql-keys")?.removeAttribute("hidden");
}

const textarea = document.querySelector("#query");
if (textarea instanceof HTMLTextAreaElement) enhance(textarea);
