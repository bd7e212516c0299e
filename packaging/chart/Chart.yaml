apiVersion: v2
name: rldb
description: A cluster of rldb, a distributed key/value database for Redis clients
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0"
home: https://github.com/rldb/rldb
