#!/bin/sh
# Stops the node unless this is an upgrade. dpkg passes "remove", and rpm the number of versions that remain.
set -e
case "$1" in remove | 0) ;; *) exit 0 ;; esac
if [ -d /run/systemd/system ]; then
  systemctl stop rldb
fi
if command -v systemctl >/dev/null; then
  systemctl disable rldb
fi
