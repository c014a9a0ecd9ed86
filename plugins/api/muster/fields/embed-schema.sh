#!/bin/bash
# Usage: embed-schema.sh FILE. Prints two C arrays: the schema, and the names that no plugin may own.
set -euo pipefail
echo 'static const unsigned char own_schema[] = {'
sed 's/^ *//' "$1" | od -An -v -tu1 | sed -E 's/ *([0-9]+)/\1,/g'
echo '};'
# A member of a group or a job would make an app look like one of those.
echo 'static const char own_names[] = " "'
sed -nE '/^ {4}"(app|pod|group|job)": \{$/,/^ {4}\}/ s/^ {8}"(\w+)":.*/"\1 "/p' "$1"
echo ';'
