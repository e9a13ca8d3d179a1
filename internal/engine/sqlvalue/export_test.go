package sqlvalue

// AllOverloads returns every operator and function.
func AllOverloads() []Overload { return catalog().all }

// ConvertFully is Assign or Cast without the quick test for a value that stays as it is.
var ConvertFully = convertFully
