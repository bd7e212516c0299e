# Five nodes that form one cluster by themselves:
#
#   docker compose up --build          (or docker-compose, from 1.29 on)
#   redis-cli -p 7001 SET foo bar
#
# With "forward all", any program can use any node as if it were one Redis. For
# Redis Cluster clients, set RLDB_FORWARD=no: docs/clients.md compares the modes.
#
# Clients on this machine and the nodes among each other need different addresses:
# --advertise is what clients are told, so that they can follow every MOVED, and
# --peer-advertise what members are told. For clients on other machines, set
# RLDB_HOST to this machine's address, and RLDB_REQUIREPASS to a password.
x-node: &node
  image: ${RLDB_IMAGE:-rldb:local}
  restart: unless-stopped
  stop_grace_period: 15s
  read_only: true
  environment:
    RLDB_BIND: "*"
    RLDB_PROTECTED_MODE: "no"
    RLDB_REQUIREPASS: ${RLDB_REQUIREPASS:-}
    RLDB_CLUSTER: "yes"
    RLDB_FORWARD: ${RLDB_FORWARD:-all}
    RLDB_CLUSTER_SECRET: ${RLDB_CLUSTER_SECRET:-a secret of this compose file}
    RLDB_JOIN: node1:6379 node2:6379 node3:6379 node4:6379 node5:6379

services:
  node1:
    <<: *node
    build: # here only: all nodes have the same image
      context: ${RLDB_CONTEXT:-.}
      dockerfile: ${RLDB_DOCKERFILE:-Dockerfile}
      args: {COMMIT: "${RLDB_COMMIT:-}"} # for rldb --version
    command: ["--advertise", "${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_1:-7001}", "--peer-advertise", "node1"]
    ports: ["${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_1:-7001}:6379"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    command: ["--advertise", "${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_2:-7002}", "--peer-advertise", "node2"]
    ports: ["${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_2:-7002}:6379"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    command: ["--advertise", "${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_3:-7003}", "--peer-advertise", "node3"]
    ports: ["${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_3:-7003}:6379"]
    volumes: ["node3:/data"]
  node4:
    <<: *node
    command: ["--advertise", "${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_4:-7004}", "--peer-advertise", "node4"]
    ports: ["${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_4:-7004}:6379"]
    volumes: ["node4:/data"]
  node5:
    <<: *node
    command: ["--advertise", "${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_5:-7005}", "--peer-advertise", "node5"]
    ports: ["${RLDB_HOST:-127.0.0.1}:${RLDB_PORT_5:-7005}:6379"]
    volumes: ["node5:/data"]

volumes:
  node1:
  node2:
  node3:
  node4:
  node5:
