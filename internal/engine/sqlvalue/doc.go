// Package sqlvalue has the types of dialect 2 and their values.
package sqlvalue
