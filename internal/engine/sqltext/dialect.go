package sqltext

// InDialect2 returns the source of a contract with DIALECT 2 as its first statement. The source must compile.
func InDialect2(source string) string {
	ed := NewEditor("", source)
	ed.Replace(1, 2, "2")
	return ed.Edited()
}
