package tablefile

const (
	// sampledLines is how many lines at the beginning of a file decide which one is the header.
	sampledLines = 200
	// maxValueText bounds the text of a number or a date, in bytes. A longer field is not examined.
	maxValueText = 100
	// maxColumns is the width of a spreadsheet. It bounds the keys of JSON objects, each of which widens every row.
	maxColumns = 16_384
	// A workbook is read in memory, at about ten times its unpacked size. maxCells counts the empty cells between values too.
	maxUnpacked = 256 << 20
	maxCells    = 10_000_000
	// maxFormulaText bounds a formula whose result is checked, in bytes, and so the depth of its parentheses.
	maxFormulaText = 1000
	// maxDeclaredTables bounds the tables of a workbook whose ranges are used, because each is compared with all rows of its sheet.
	maxDeclaredTables = 200
)
