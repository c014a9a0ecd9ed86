#!/bin/sh
# PostgreSQL's archive_command: pgbackrest-push.sh PREFIX FILE. archiver.py reads the two files that it leaves.
# It runs for each megabyte of WAL, which is too often for Python. pgBackRest demands its own name in the command.
error=/run/postgresql/push-error
gap=/data/archive-gap

# Before a former primary rejoins, Patroni tries each waiting file. With an unreachable bucket, that must not cost a timeout for each.
[ -z "$(find $error -newermt '10 seconds ago' 2>/dev/null)" ] || exit 1

system_id=$(od -An -N8 -tu8 /data/postgres/global/pg_control | tr -d ' ')
# Above this size, pgBackRest drops the waiting WAL. A gap in the archive is better than a full disk.
limit=$(($(df --output=avail -B1 /data | tail -n 1) / 2))
cd /data/postgres || exit 1
if ! output=$(pgbackrest --stanza="$1-$system_id" --archive-push-queue-max=$limit archive-push "$2" 2>&1); then
    printf '%s\n' "$output" | tee $error >&2
    exit 1
fi
rm -f $error
case $output in *"dropped WAL file"*) touch $gap ;; esac
[ -z "$output" ] || printf '%s\n' "$output" >&2
