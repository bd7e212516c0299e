#!/usr/bin/env bash
# Builds the files of a release: see docs/install.md. It needs Go, GNU's tar and coreutils, and Docker for the images.
#
#   TARGETS   systems to build for (default: linux/amd64 linux/arm64 darwin/amd64 darwin/arm64)
#   DIST      directory for the result (default: dist); files of an earlier run are replaced
#   IMAGE     name of the images (default: rldb), or "no" for none
#   ROOTS     directory with the root certificates for the images (default: Debian's copy of Mozilla's)
set -euo pipefail
umask 022
cd "$(dirname "$0")/.."
root=$PWD
targets=${TARGETS:-linux/amd64 linux/arm64 darwin/amd64 darwin/arm64}
dist=${DIST:-dist}
image=${IMAGE:-rldb}
# This machine's own bundle may include private authorities.
roots=${ROOTS:-/usr/share/ca-certificates/mozilla}

fail() {
  echo "dist: $*" >&2
  exit 1
}

for target in $targets; do
  [[ $target =~ ^(linux|darwin)/(amd64|arm64)$ ]] || fail "$target is no target: use linux or darwin, with /amd64 or /arm64"
done
if [[ $image != no && $targets == *linux* ]]; then
  docker info >/dev/null || fail "the images need Docker; IMAGE=no leaves them out"
  ls "$roots"/*.crt >/dev/null || fail "the images need root certificates: set ROOTS to a directory with .crt files"
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/out" "$work/common/completions"
export CGO_ENABLED=0
# The files get the time of the commit, so that two builds of it give the same archives and packages.
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
export SOURCE_DATE_EPOCH

build() { go build -trimpath -ldflags '-s -w' -o "$1" .; }

# Prints the licences of Go and of the modules in the binary.
third_party() {
  printf 'rldb contains the following software. Each module path leads to its source.\n\n==== Go\n\n'
  cat "$(go env GOROOT)/LICENSE"
  go list -deps -f '{{with .Module}}{{if not .Main}}{{.Path}}@{{.Version}} {{.Dir}}{{end}}{{end}}' . | sort -u |
    while read -r module dir; do
      printf '\n==== %s\n\n' "$module"
      find "$dir" -maxdepth 1 -type f \( -iname 'licen[cs]e*' -o -iname 'copying*' -o -iname 'notice*' \) -print0 |
        sort -z | xargs -0 -r cat
    done
}

# pack DIRECTORY: the archive of a directory in $work.
pack() {
  tar -C "$work" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -c "$1" |
    gzip -n >"$work/out/$1.tar.gz"
}

# packages DIRECTORY: the deb and the rpm.
packages() (
  [ -x "$work/nfpm" ] || go build -C packaging/nfpm -trimpath -o "$work/nfpm" github.com/goreleaser/nfpm/v2/cmd/nfpm
  cd "$work/$1"
  gzip -9n rldb.1
  cp "$root"/packaging/linux/*.sh linux/
  for packager in deb rpm; do
    "$work/nfpm" package --config "$root/packaging/nfpm/nfpm.yaml" --packager $packager --target "$work/out/"
  done
)

# save_image DIRECTORY: the image, as a file for docker load.
save_image() {
  local context=$work/$1.image tag=$image:$VERSION-$ARCH
  mkdir -p "$context"/image/{data,etc/ssl/certs}
  cat "$roots"/*.crt >"$context/image/etc/ssl/certs/ca-certificates.crt"
  cp "$work/$1"/{rldb,LICENSE,THIRD_PARTY} "$context/image/"
  cp Dockerfile.prebuilt "$context/Dockerfile"
  docker build --quiet --platform "linux/$ARCH" --tag "$tag" "$context"
  [ "$(docker image inspect --format '{{.Architecture}}' "$tag")" = "$ARCH" ] ||
    fail "this Docker does not mark the image as one for $ARCH"
  docker save "$tag" | gzip -n >"$work/out/$1.image.tar.gz"
}

# The binary for this machine knows the version, the man page and the completions.
GOOS='' GOARCH='' build "$work/rldb"
VERSION=$("$work/rldb" --version | cut -d' ' -f2)
export VERSION
"$work/rldb" man >"$work/common/rldb.1"
for shell in bash zsh fish; do
  "$work/rldb" completion $shell >"$work/common/completions/rldb.$shell"
done
install -m 644 LICENSE README.md CHANGELOG.md "$work/common/"

for target in $targets; do
  echo "== $target"
  os=${target%/*} arch=${target#*/}
  name=rldb_${VERSION}_${os}_$arch
  cp -r "$work/common" "$work/$name"
  GOOS=$os GOARCH=$arch build "$work/$name/rldb"
  GOOS=$os GOARCH=$arch third_party >"$work/$name/THIRD_PARTY"
  if [ "$os" = darwin ]; then
    pack "$name"
    continue
  fi
  install -D -m 644 -t "$work/$name/linux" packaging/linux/rldb.{service,json}
  pack "$name"
  ARCH=$arch packages "$name"
  [ "$image" = no ] || ARCH=$arch save_image "$name"
done

(cd "$work/out" && sha256sum rldb* >SHA256SUMS)
mkdir -p "$dist"
rm -f "$dist"/rldb_*.{tar.gz,deb} "$dist"/rldb-*.rpm
mv "$work"/out/* "$dist/"
cat "$dist/SHA256SUMS"
