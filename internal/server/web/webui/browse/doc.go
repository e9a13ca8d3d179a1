// Package browse writes and runs the queries with which people explore tables: filters, search, counts, facets and foreign keys.
// It knows neither HTTP nor HTML.
//
// [All] returns a [Selection] of a whole table, which filters and a search narrow. A [Reader] answers questions about selections.
// It reads only through Query and Total, so it sees no more than its caller may. What a person has typed is always bound as a
// parameter, and never becomes part of the SQL text.
package browse
