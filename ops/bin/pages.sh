# shellcheck shell=bash
# Read by the scripts of this folder: what a packaged program comes with besides itself.

# put_pages PROGRAM SHARE ZSH: manual pages, completions and documents below SHARE, such as TREE/usr/share;
# ZSH is the folder in it where the shell of that name looks.
put_pages() {
  local program=$1 share=$2 zsh=$3
  mkdir -p "$share/man/man1" "$share/bash-completion/completions" "$share/$zsh" \
    "$share/fish/vendor_completions.d" "$share/doc/raftpool"
  "$program" man "$share/man/man1" >/dev/null
  "$program" completions bash >"$share/bash-completion/completions/raftpool"
  "$program" completions zsh >"$share/$zsh/_raftpool"
  "$program" completions fish >"$share/fish/vendor_completions.d/raftpool.fish"
  # Where they are in the repository, so that their links lead somewhere.
  git archive HEAD LICENSE ./*.md docs ops docker dashboard/openapi.json dashboard/pictures |
    tar --extract --no-same-permissions --directory "$share/doc/raftpool"
}
