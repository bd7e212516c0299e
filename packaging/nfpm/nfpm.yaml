# The deb and the rpm. dist.sh runs nfpm in a directory with the files of one archive.
name: rldb
version: ${VERSION}
arch: ${ARCH}
platform: linux
section: database
priority: optional
maintainer: The rldb authors
homepage: https://github.com/rldb/rldb
license: Apache-2.0
description: |
  distributed key/value database for Redis clients
  rldb keeps three copies of each key, and loses no answered write when a node fails.
contents:
  - {src: rldb, dst: /usr/bin/rldb, file_info: {mode: 0755}}
  - {src: linux/rldb.service, dst: /usr/lib/systemd/system/rldb.service}
  - {dst: /etc/rldb, type: dir, file_info: {owner: rldb, group: rldb, mode: 0750}}
  - src: linux/rldb.json
    dst: /etc/rldb/rldb.json
    type: config|noreplace
    file_info: {owner: rldb, group: rldb, mode: 0640}
  - {src: rldb.1.gz, dst: /usr/share/man/man1/rldb.1.gz}
  - {src: completions/rldb.bash, dst: /usr/share/bash-completion/completions/rldb}
  - {src: completions/rldb.fish, dst: /usr/share/fish/vendor_completions.d/rldb.fish}
  - {src: completions/rldb.zsh, dst: /usr/share/zsh/vendor-completions/_rldb, packager: deb}
  - {src: completions/rldb.zsh, dst: /usr/share/zsh/site-functions/_rldb, packager: rpm}
  - {dst: /usr/share/doc/rldb, type: dir}
  - {src: LICENSE, dst: /usr/share/doc/rldb/copyright}
  - {src: THIRD_PARTY, dst: /usr/share/doc/rldb/THIRD_PARTY}
  - {src: CHANGELOG.md, dst: /usr/share/doc/rldb/CHANGELOG.md}
scripts:
  preinstall: linux/preinstall.sh
  postinstall: linux/postinstall.sh
  preremove: linux/preremove.sh
  postremove: linux/postremove.sh
overrides:
  deb:
    depends: [passwd]
  rpm:
    depends: [/usr/sbin/useradd]
