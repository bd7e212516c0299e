// A module of its own, because its tests need Prometheus and promtool, and run only in the long form.
module github.com/rldb/rldb/monitoring

go 1.26.0
