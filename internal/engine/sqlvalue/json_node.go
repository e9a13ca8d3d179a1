package sqlvalue

// Node is a value in a JSON text. The zero Node stands for a value that is missing.
type Node struct {
	d *document
	i int32
}

// ParseJSON returns the value of a text that is valid as a JSONB.
func ParseJSON(text string) (Node, error) {
	d, err := parseJSON(text)
	if err != nil {
		return Node{}, err
	}
	return Node{d: &d}, nil
}

// Type returns null, string, number, boolean, array or object, and "" for the zero Node.
func (n Node) Type() string {
	if n.d == nil {
		return ""
	}
	return [...]string{"null", "string", "number", "boolean", "boolean", "array", "object"}[n.d.rank(n.i)]
}

// IsScalar reports whether the value is no array and no object.
func (n Node) IsScalar() bool { return n.Type() != "array" && n.Type() != "object" }

// Source returns the value as it is written.
func (n Node) Source() string {
	if n.d == nil {
		return ""
	}
	return n.d.text[n.d.tokens[n.i].start:n.d.tokens[n.i].end]
}

// Text returns the content of a string, and the Source of any other value.
func (n Node) Text() string {
	if n.Type() == "string" {
		return n.d.string(n.i)
	}
	return n.Source()
}

// Equal reports whether two values are equal as JSONB. A missing value equals none.
func (n Node) Equal(other Node) bool {
	return n.d != nil && other.d != nil && n.d.compareTokens(n.i, *other.d, other.i) == 0
}

// Values returns the values in an array or an object, in the order of the text.
func (n Node) Values() (values []Node) {
	if n.IsScalar() {
		return nil
	}
	key := int32(rankOfBool(n.Type() == "object")) // the tokens before each value
	for i := n.i + 1; i < n.d.tokens[n.i].next; i = n.d.tokens[i+key].next {
		values = append(values, Node{n.d, i + key})
	}
	return values
}

// Keys returns the key for each of the Values of an object.
func (n Node) Keys() (keys []string) {
	if n.Type() == "object" {
		for _, v := range n.Values() {
			keys = append(keys, n.d.string(v.i-1))
		}
	}
	return keys
}

// Field returns the last value that an object has for a key.
func (n Node) Field(key string) (found Node) {
	if n.Type() == "object" {
		for _, v := range n.Values() {
			if n.d.string(v.i-1) == key {
				found = v
			}
		}
	}
	return found
}
