#!/bin/sh
# golden.sh SIM STORY FILE: fail if the output of `SIM --story STORY` differs from FILE.
"$1" --story "$2" | diff -u "$3" - && exit 0
echo "If the change is intended: $1 --story $2 > $3" >&2
exit 1
