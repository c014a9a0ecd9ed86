#!/bin/bash
# Usage: embed-schema.sh FILE. Prints the bytes of the file as the elements of a C array.
set -euo pipefail
sed 's/^ *//' "$1" | od -An -v -tu1 | sed -E 's/ *([0-9]+)/\1,/g'
