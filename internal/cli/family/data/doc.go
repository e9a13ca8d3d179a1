// Package data has the commands that read and write tables and contracts: sql, query, import, export, call, deploy, contract, test
// and db.
package data
