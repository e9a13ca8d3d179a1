package cli

// changesSettings has the owner read the history of changesTogether, change the key of its table, and require review.
func (u browserUser) changesSettings() {
	u.Helper()
	u.arrives("she reads the history", u.opensTab("history"), sees(".log", "merged request 1, New price "+markup), sees(".log", "ben changed 1 row of item"),
		sees(".log", "imported prices "+markup+".csv into item: 2 new"), until(`document.querySelectorAll(".log li").length == 4`))

	const key, review, create = "form[data-change=change-key]", "form[data-change=require-review]", "form[data-change=create-branch]"
	opensTable := inOrder(u.opensTab("tables"), u.opens(`main a[href*="/tables/stock/item"]`))
	u.arrives("she opens the settings of the table", opensTable, u.opens("#table-settings"), sees(".columns li:first-child", "key"))
	u.does("she changes its key", clicks(key+" [value=id]"), clicks(key+" [value=name]"), submits(key, "New key"), sees(".columns li:nth-child(2)", "key"))

	u.arrives("she requires review", u.opensTab("settings"), u.signs(review, "Nobody can change main directly"), sees(".chip", "requires review"))
	u.arrives("the import asks for a branch", u.opensTab("tables"), u.opens(`main a[href*="/import"]`), sees(create, "main requires review"))
	u.arrives("so does the grid", opensTable, u.opens("#edit-rows"), u.fills(create+" [name=name]", "fix"))
	u.does("it opens on that branch", u.signs(create, "fix"), finds(".sheet:focus-within"), sees("#ask-for-review", "fix"))
}
