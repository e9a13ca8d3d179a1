package sqlite

import (
	sqlite3 "modernc.org/sqlite/lib"
)

// Code is an SQLite result code, extended (https://sqlite.org/rescode.html).
type Code int

// Primary result codes, and the extended ones that callers distinguish.
const (
	CodeOK         Code = sqlite3.SQLITE_OK
	CodeError      Code = sqlite3.SQLITE_ERROR
	CodeCorrupt    Code = sqlite3.SQLITE_CORRUPT
	CodeBusy       Code = sqlite3.SQLITE_BUSY
	CodeNoMem      Code = sqlite3.SQLITE_NOMEM
	CodeReadOnly   Code = sqlite3.SQLITE_READONLY
	CodeInterrupt  Code = sqlite3.SQLITE_INTERRUPT
	CodeIOErr      Code = sqlite3.SQLITE_IOERR
	CodeFull       Code = sqlite3.SQLITE_FULL
	CodeCantOpen   Code = sqlite3.SQLITE_CANTOPEN
	CodeTooBig     Code = sqlite3.SQLITE_TOOBIG
	CodeConstraint Code = sqlite3.SQLITE_CONSTRAINT
	CodeMismatch   Code = sqlite3.SQLITE_MISMATCH
	CodeMisuse     Code = sqlite3.SQLITE_MISUSE
	CodeAuth       Code = sqlite3.SQLITE_AUTH
	CodeRange      Code = sqlite3.SQLITE_RANGE
	CodeNotADB     Code = sqlite3.SQLITE_NOTADB

	CodeConstraintCheck      Code = sqlite3.SQLITE_CONSTRAINT_CHECK
	CodeConstraintForeignKey Code = sqlite3.SQLITE_CONSTRAINT_FOREIGNKEY
	CodeConstraintNotNull    Code = sqlite3.SQLITE_CONSTRAINT_NOTNULL
	CodeConstraintPrimaryKey Code = sqlite3.SQLITE_CONSTRAINT_PRIMARYKEY
	CodeConstraintRowid      Code = sqlite3.SQLITE_CONSTRAINT_ROWID
	CodeConstraintTrigger    Code = sqlite3.SQLITE_CONSTRAINT_TRIGGER
	CodeConstraintUnique     Code = sqlite3.SQLITE_CONSTRAINT_UNIQUE
	CodeConstraintDatatype   Code = sqlite3.SQLITE_CONSTRAINT_DATATYPE

	CodeDamagedPage  Code = sqlite3.SQLITE_IOERR_DATA // see Watcher
	CodeBusySnapshot Code = sqlite3.SQLITE_BUSY_SNAPSHOT
)

// Primary returns the low byte: the class of the error.
func (c Code) Primary() Code { return c & 0xff }

// Limit names one run-time limit of a connection (https://sqlite.org/c3ref/c_limit_attached.html).
type Limit int32

// The limits, with their units.
const (
	LimitLength       Limit = sqlite3.SQLITE_LIMIT_LENGTH              // bytes of a string, blob or row
	LimitSQLLength    Limit = sqlite3.SQLITE_LIMIT_SQL_LENGTH          // bytes of a statement
	LimitColumn       Limit = sqlite3.SQLITE_LIMIT_COLUMN              // columns of a table, result, index
	LimitExprDepth    Limit = sqlite3.SQLITE_LIMIT_EXPR_DEPTH          // height of an expression tree
	LimitCompound     Limit = sqlite3.SQLITE_LIMIT_COMPOUND_SELECT     // terms of a compound SELECT
	LimitVDBEOp       Limit = sqlite3.SQLITE_LIMIT_VDBE_OP             // instructions of a statement
	LimitFunctionArg  Limit = sqlite3.SQLITE_LIMIT_FUNCTION_ARG        // arguments of a function
	LimitAttached     Limit = sqlite3.SQLITE_LIMIT_ATTACHED            // attached databases, at most 10
	LimitLikePattern  Limit = sqlite3.SQLITE_LIMIT_LIKE_PATTERN_LENGTH // bytes of a LIKE or GLOB pattern
	LimitVariable     Limit = sqlite3.SQLITE_LIMIT_VARIABLE_NUMBER     // highest parameter number
	LimitTriggerDepth Limit = sqlite3.SQLITE_LIMIT_TRIGGER_DEPTH       // recursion of triggers
)

// Type is the storage class of a value.
type Type int32

// Storage classes.
const (
	Integer Type = sqlite3.SQLITE_INTEGER
	Float   Type = sqlite3.SQLITE_FLOAT
	Text    Type = sqlite3.SQLITE_TEXT
	Blob    Type = sqlite3.SQLITE_BLOB
	Null    Type = sqlite3.SQLITE_NULL
)
