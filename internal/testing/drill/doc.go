// Package drill tests the alert rules and the runbook, docs/how-to/operate-a-server.md. Run it with make drill.
//
// Four validators behind nginx take calls all the time. One keeps its ledger in MinIO, one on a small disk, and one lets people in with OpenLDAP.
// Prometheus watches them with the released rules. All listen on loopback only.
//
// The script restore.sh restores an older backup of a host under its clients. To run only that, use make restore-drill.
package drill
