package sqlcontract

// Analyze makes later queries estimate the sizes of their tables and indexes again, as PostgreSQL's ANALYZE does. Queries also do
// that by themselves when a table has grown or shrunk. The estimates choose the plans of queries, and never those of transactions
// or READONLY actions.
func (e *Engine) Analyze() { e.queries.Analyze() }
