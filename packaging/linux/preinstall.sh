#!/bin/sh
# Creates the user before the files that it owns are unpacked.
set -e
getent group rldb >/dev/null || groupadd --system rldb
getent passwd rldb >/dev/null ||
  useradd --system --gid rldb --home-dir /var/lib/rldb --no-create-home --shell /usr/sbin/nologin rldb
