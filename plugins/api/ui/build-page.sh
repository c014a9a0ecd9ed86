#!/usr/bin/env bash
# Bundle the web page and write its files as C arrays: build-page.sh ESBUILD OUT.c OUT.d
# Each file is stored twice, plain and compressed, so that the plugin never compresses anything.
set -euo pipefail
esbuild=$1 out=$2 depfile=$3
page=$(cd "$(dirname "$0")" && pwd)/page
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT

modules=${NODE_PATH:-/usr/share/nodejs}
# Debian 12 has xterm.js 3, and Debian 13 has xterm.js 5.3. Later versions have another name.
if [ -d "$modules/@xterm/xterm" ]; then
    terminal=xterm6.ts terminal_css=$modules/@xterm/xterm/css/xterm.css
elif [ -d "$modules/xterm-addon-fit" ]; then
    terminal=xterm5.ts terminal_css=$modules/xterm/css/xterm.css
else
    terminal=xterm3.ts terminal_css=$modules/xterm/lib/xterm.css
fi
options=(--minify --legal-comments=none --log-level=warning)
(
    cd "$page"
    export NODE_PATH=$modules
    "$esbuild" main.tsx --bundle --jsx=automatic --target=es2020 \
        --define:process.env.NODE_ENV='"production"' --outfile="$tmp/page.js" "${options[@]}"
    "$esbuild" start.ts --bundle --target=es2020 --outfile="$tmp/start.js" "${options[@]}"
    "$esbuild" "terminal/$terminal" --bundle --format=esm --target=es2020 --outfile="$tmp/terminal.js" "${options[@]}"
    "$esbuild" chart/chart.ts --bundle --format=esm --target=es2020 --outfile="$tmp/chart.js" "${options[@]}" --legal-comments=eof
    cat "$terminal_css" style.css |
        "$esbuild" --loader=css --target=chrome100,firefox100,safari15 "${options[@]}" >"$tmp/page.css"
    cp index.html icon.svg "$tmp"
)

bytes() { # bytes NAME: print stdin as a C array with this name
    printf 'static const unsigned char %s[] = {\n' "$1"
    od -An -v -tx1 | sed 's/ \([0-9a-f]*\)/0x\1,/g'
    printf '};\n'
}

{
    printf '#include "page_files.h"\n'
    rows=''
    for entry in index.html:text/html start.js:text/javascript page.js:text/javascript terminal.js:text/javascript chart.js:text/javascript page.css:text/css icon.svg:image/svg+xml; do
        file=${entry%%:*} type=${entry#*:}
        name=${file//./_}
        bytes "$name" <"$tmp/$file"
        gzip -9nc "$tmp/$file" | bytes "${name}_gzip"
        tag=$(sha256sum "$tmp/$file" | cut -c1-16)
        rows+="    {\"$file\", \"$type; charset=utf-8\", \"\\\"$tag\\\"\", $name, sizeof($name), ${name}_gzip, sizeof(${name}_gzip)},"$'\n'
    done
    printf 'const struct page_file page_files[] = {\n%s    {0},\n};\n' "$rows"
} >"$out"

# Ninja builds the page again when any file below page/ changes.
{
    printf '%s:' "$out"
    find "$page" -type f -printf ' %p'
    printf '\n'
} >"$depfile"
