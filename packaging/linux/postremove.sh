#!/bin/sh
# The data and its user stay, even after a purge.
set -e
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
