#!/usr/bin/env bash
# Builds the manual and the runbooks as a static site with search, in $CARGO_TARGET_DIR/manual.
set -euo pipefail
cd "$(dirname "$0")/../.."
. ops/setup/packages.sh

output=$(realpath --canonicalize-missing "${CARGO_TARGET_DIR:?run make docs}/manual")

require_tool() {
  install_tool "$1" "$2" || fail "$1 is missing; install micromamba, or run: cargo install --locked $1@$2"
}

# Prints a group of contents with the title $1; the other arguments are its pages.
group() {
  local page
  printf -- '- [%s]()\n' "$1"
  for page in "${@:2}"; do
    printf '  - [%s](%s)\n' "$(sed -n '1s/^# //p' "$page")" "$page"
  done
}

# The contents follow the manual's index: a part for each section whose table lists pages.
contents() {
  printf '%s\n' '[Introduction](README.md)' '[Tasks and pages](docs/README.md)'
  awk -F' *[|] *' '
    /^## / { part = substr($0, 4) }
    /^[|] Page / { printf "\n# %s\n\n", part }
    /^[|] \[/ { sub(/\]\(/, "](docs/", $2); sub(/docs\/\.\.\//, "", $2); print "- " $2 }
  ' docs/README.md
  printf '\n# Runbooks\n\n'
  group Recovery ops/runbooks/recovery/*.md
  group Alerts ops/runbooks/*.md
}

require_tool mdbook 0.5.2
require_tool mdbook-mermaid 0.17.0

book=$(mktemp -d)
trap 'rm -rf "$book"' EXIT
cp docs/site/* "$book"
mkdir "$book/src"
# Keeps the repository's layout, so that relative links work.
cp --recursive --parents ./*.md docs ops/runbooks ops/config dashboard/openapi.json "$book/src"
rm -r "$book/src/docs/site"
contents >"$book/src/SUMMARY.md"
RUST_LOG=warn mdbook-mermaid install "$book"
mdbook build --dest-dir "$output" "$book"

# A link that works in the repository can lead to a folder, or to a file that was not copied.
cd "$output"
grep --recursive --include='*.html' --only-matching --perl-regexp '<(a href|img src)="\K[^":#]+(?=["#])' . |
  while IFS=: read -r page link; do
    [ -f "${page%/*}/$link" ] || fail "$page links to $link, which is not in the site"
  done
printf 'Open %s/index.html\n' "$output"
