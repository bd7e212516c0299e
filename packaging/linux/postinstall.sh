#!/bin/sh
# Neither starts nor restarts the node: a new member needs its settings first, and a cluster restarts one node at a time.
set -e
[ -d /run/systemd/system ] || exit 0
systemctl daemon-reload
if systemctl is-active --quiet rldb; then
  echo "rldb still runs the previous version. To change that: systemctl restart rldb"
else
  echo "To start rldb: systemctl enable --now rldb"
fi
