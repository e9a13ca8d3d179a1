package sqlvalue

// AllOverloads returns every operator and function.
func AllOverloads() []Overload { return catalog().all }
