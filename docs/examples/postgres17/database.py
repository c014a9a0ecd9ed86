#!/usr/bin/python3
"""The commands of the service `db`:

    database load <FILE   replace databases with those in the output of pg_dumpall
    database restore      the same with the dump that `muster volume restore` has brought
    database survive      go on with this copy, after both others have lost their disks

Muster and Patroni call `run`, `initialize`, `dump` and `verify`."""
import subprocess
import sys

import psycopg2

import dumps
import store
import supervisor

COMMANDS = {"run": supervisor.run, "initialize": dumps.initialize, "dump": dumps.dump, "verify": dumps.verify,
            "load": dumps.load_input, "restore": dumps.restore, "survive": store.survive}

if __name__ == "__main__":
    if len(sys.argv) != 2 or sys.argv[1] not in COMMANDS:
        sys.exit(__doc__)
    try:
        COMMANDS[sys.argv[1]]()
    except (OSError, subprocess.CalledProcessError, psycopg2.Error) as error:
        sys.exit(f"database {sys.argv[1]} has failed: {error}")
