#!/usr/bin/python3
"""The commands of the service `db`:

    database load <FILE   replace databases with those in the output of pg_dumpall
    database restore      the same with the dump that `muster volume restore` has brought
    database survive      go on with this copy, after both others have lost their disks

The commands of the service `db-archive`:

    database archives       list the archives, and the times that they can restore
    database recover TIME   restore into a separate server; see --help
    database discard        delete that server
    database test-restore   prove that the archive restores to the present
    database check-archive  print why this service is unhealthy

Muster and Patroni call the other commands."""
import subprocess
import sys

import psycopg2

import archiver
import dumps
import monitor
import recovery
import store
import supervisor
from instance import OWN_SERVICE, SERVICE

INSTANCE_COMMANDS = {"run": supervisor.run, "initialize": dumps.initialize, "dump": dumps.dump, "verify": dumps.verify,
                     "load": dumps.load_input, "restore": dumps.restore, "survive": store.survive, "maintain-archive": archiver.maintain}
ARCHIVE_COMMANDS = {"monitor": monitor.run, "check-archive": monitor.check, "test-restore": monitor.test_restore,
                    "archives": recovery.list_archives, "recover": recovery.recover, "discard": recovery.discard_copy}
COMMANDS = INSTANCE_COMMANDS if OWN_SERVICE == SERVICE else ARCHIVE_COMMANDS

if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1] not in COMMANDS or (sys.argv[2:] and sys.argv[1] != "recover"):
        sys.exit(__doc__)
    try:
        COMMANDS[sys.argv[1]]()
    except (OSError, subprocess.CalledProcessError, psycopg2.Error) as error:
        sys.exit(f"database {sys.argv[1]} has failed: {error}")
