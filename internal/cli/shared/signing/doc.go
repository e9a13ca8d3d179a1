// Package signing signs a call or leaves it as a request, and prints its result or the reason for its refusal.
package signing
