package vcs

// cutPath splits PATH=VALUE at the first = that is not inside a quoted key.
func cutPath(text string) (path, value string, ok bool) {
	inside, escaped := false, false
	for i, c := range []byte(text) {
		switch {
		case escaped:
			escaped = false
		case inside && c == '\\':
			escaped = true
		case c == '"' && (inside || text[max(i-1, 0)] == '[' || text[max(i-1, 0)] == ','):
			inside = !inside
		case c == '=' && !inside:
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}
