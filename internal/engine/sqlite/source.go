package sqlite

import sqlite3 "modernc.org/sqlite/lib"

// Source is the date and hash of the check-in from which the linked SQLite was made. It identifies the code, whatever version
// its Go module has. Only tests change it, in a process of their own.
var Source = sqlite3.SQLITE_SOURCE_ID
