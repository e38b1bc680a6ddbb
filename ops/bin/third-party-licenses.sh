#!/usr/bin/env bash
# Prints the licences of everything that the binary contains: Rust crates, the C and C++ libraries that they
# bundle, and the dashboard's npm packages. Each text is printed once. Needs `make dashboard` first.
set -euo pipefail
cd "$(dirname "$0")/../.."
shopt -s nullglob nocaseglob

declare -A printed=()

# package NAME LICENCE FILE...
package() {
  local name=$1 text digest
  printf '\n%s: %s\n' "$name" "$2"
  [ $# -gt 2 ] || printf '  The package includes no licence file; the standard text of its licence applies.\n'
  for text in "${@:3}"; do
    [ -f "$text" ] || continue
    digest=$(tr -s '[:space:]' ' ' <"$text" | sha256sum)
    if [ -z "${printed[$digest]:-}" ]; then
      printed[$digest]=$name
      printf '  %s:\n' "${text##*/}"
      sed 's/^/    /' "$text"
    else
      printf '  %s: same as for %s\n' "${text##*/}" "${printed[$digest]}"
    fi
  done
}

crates=$(cargo tree --locked --package raftpool --edges normal,no-proc-macro --prefix none --format '{p}|{l}' |
  sed 's/ ([^)]*)//g' | grep -v '^raftpool' | sort -u)
# Tailwind is a build tool, but its base styles are in the dashboard's style sheet.
# shellcheck disable=SC2016
modules=$(cd dashboard && npm query '.prod:not(:root), #tailwindcss' |
  node -e 'for (const { location, name, version, license } of JSON.parse(fs.readFileSync(0)))
    console.log(`${name} v${version}|${license}|dashboard/${location}`)' | sort -u)
[ -n "$modules" ] || { echo "third-party-licenses: run \`make dashboard\` first" >&2; exit 1; }

printf 'Raftpool contains the following third-party software.\n'
while IFS='|' read -r name licence; do
  sources=("${CARGO_HOME:-$HOME/.cargo}"/registry/src/*/"${name/ v/-}")
  texts=("${sources[0]}"/{LICEN,COPYING,COPYRIGHT,NOTICE}*)
  # The bundled libraries have their own licences; each is used under its non-GPL option.
  texts+=("${sources[0]}"/{rocksdb,zstd,liblz4/lib,RandomX}/LICENSE*)
  package "$name" "$licence" "${texts[@]}"
done <<<"$crates"
while IFS='|' read -r name licence directory; do
  package "$name" "$licence" "$directory"/{LICEN,NOTICE}*
done <<<"$modules"
