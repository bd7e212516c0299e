// Package monitoring has the alert rules and the dashboard that docs/monitoring.md describes. It has no code but
// their tests, which need the programs prometheus and promtool.
package monitoring
