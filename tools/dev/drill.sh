# shellcheck shell=bash disable=SC2154
# ./dev drill. The drill itself is tools/drill.

drill() { PYTHONPATH=tools "$python" -m drill "$@"; }

need_drill_packages() {
  need_packages "for the drill" python3=python3 openssl=openssl redis-server=redis-server pebble=pebble dnsmasq-base \
    nft=nftables cc=gcc libc6-dev
}

need_quick_build() { need_packages "to build" "${build_packages[@]}"; }

cmd_drill() {
  local options=()
  if [[ " $* " =~ \ (--help|-h|--acts)\  ]]; then
    drill "${BASH_REMATCH[1]}"
    return
  fi
  need_drill_packages
  if [[ "${1:-}" == plants ]]; then
    drill_plants "${2:-}"
    return
  fi
  if [[ ! " $* " =~ \ --bin[\ =] ]]; then
    need_quick_build && build_preset quick kith || return
    options+=(--bin build/quick/kith)
  fi
  if [[ ! " $* " =~ \ --previous[\ =] ]]; then
    need_previous || return
    options+=(--previous "$KITH_PREVIOUS_BIN")
  fi
  drill "${options[@]}" "$@"
}

# drill_plants WORD: each patch goes into a copy of the working tree. Its second line names the parts of the stories.
# A story counts only if it holds without the patch.
drill_plants() {
  local copy="$root/build/drill-plants" plant name parts options status missed=0
  local plants=(tools/drill/plants/*"$1"*.patch)
  [[ -f "${plants[0]}" ]] || die "no plant of the drill is named $1"
  need_quick_build
  need_packages "to plant bugs" git=git patch=patch
  build_preset quick kith
  for plant in "${plants[@]}"; do
    rm -rf "$copy" && mkdir -p "$copy"
    git ls-files -co --exclude-standard -z | tar -c --null --ignore-failed-read -T - | tar -x -C "$copy"
    patch -s -d "$copy" -p1 <"$plant"
    say "planted: $(head -n 1 "$plant")"
    (cd "$copy" && CCACHE_BASEDIR="$copy" build_preset quick kith)
    read -r -a parts < <(sed -n '2s/^Seen with: //p' "$plant")
    options=(--bin "$copy/build/quick/kith" --control build/quick/kith --minutes 20 --first)
    for name in "${parts[@]}"; do options+=(--with "$name"); done
    status=0
    drill "${options[@]}" || status=$?
    ((status == 3)) || missed=$((missed + 1)) # any other failure is no finding
  done
  say "$((${#plants[@]} - missed)) of ${#plants[@]} planted bugs found"
  ((missed == 0))
}
