package httpapi

import "time"

const (
	// bodyTimeout is how long a client may take to send the body of a request.
	bodyTimeout = 30 * time.Second

	// immutableCache is the cache lifetime of data that is addressed by a block id. The data never changes, but an erased value must
	// eventually leave the caches.
	immutableCache = "max-age=86400, immutable"

	// maxStreams is the maximum number of streams. One address gets at most half of those that other addresses do not use.
	maxStreams = 1024

	// maxBodyMemory is the memory for request bodies, in bytes. One address gets at most half of the memory that others do not use.
	// One byte of a body needs up to textMemoryFactor bytes or, in JSON outside strings, jsonMemoryFactor: {"":0} becomes a map.
	maxBodyMemory    = 320 << 20
	textMemoryFactor = 4
	jsonMemoryFactor = 64

	// listTimeout is the time limit for a response with a million rows, including the transfer. A longer request timeout replaces it.
	listTimeout = 10 * time.Minute

	// defaultPage is the number of rows in a page of a query that names no limit.
	defaultPage = 1000

	// A pager reads aheadFactor times as many rows ahead as it had to skip, so all pages together cost little more than two runs of the query.
	// All clients share maxAheadMemory bytes for that. A query and each of its rows count with a cost besides their text.
	aheadFactor             = 8
	aheadLifetime           = time.Minute
	maxAheadMemory          = 160 << 20
	aheadCost, aheadRowCost = 1024, 32

	// listBuffer is how many bytes of a list the server holds before the client gets them.
	listBuffer = 256 << 10

	// maxJSON and maxText limit the size of a body in bytes. A member of the ledger may send maxMemberText bytes, which is
	// enough for many requests, a deploy with its modules, or the longest value in hexadecimal. In JSON, only strings may exceed maxJSON.
	maxJSON       = 1 << 20
	maxText       = 2 << 20
	maxMemberText = 33 << 20

	// discardTimeout is how long a member may go on sending a body that was refused.
	discardTimeout = 5 * time.Second

	// keepAliveInterval is how often a stream without news shows that it is still open.
	keepAliveInterval = 15 * time.Second

	// writeTimeout is how long a client may take for one message of a stream, or for one part of a list.
	writeTimeout = 30 * time.Second
)
