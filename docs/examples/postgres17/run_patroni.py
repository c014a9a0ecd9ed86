"""Runs Debian's Patroni 4.0 with two changes for which it has no local setting."""
import logging
from typing import Any

from patroni.__main__ import main
from patroni.dcs import etcd3
from patroni.postgresql.slots import SlotsHandler

import repository
from instance import ARCHIVE_SLOT

lease_keepalive, ignore_replication_slot = etcd3.Etcd3Client.lease_keepalive, SlotsHandler.ignore_replication_slot


def renew_lease(*args: Any, **options: Any) -> Any:
    """While etcd's leader is stalled, a renewal fails with the code Unknown, and Patroni would demote the primary at once.

    After DeadlineExceeded, it retries until retry_timeout, and then asks the standbys (failsafe_mode)."""
    try:
        return lease_keepalive(*args, **options)
    except etcd3.Unknown as error:
        logging.getLogger(__name__).warning("Retrying the lease renewal after %r", error)
        raise etcd3.DeadlineExceeded(etcd3.DeadlineExceeded.code, error.error, error.status) from error


def ignore_slot(handler: Any, cluster: Any, name: str) -> bool:
    """The setting ignore_slots would stay in etcd. Patroni must drop the slot when archiving is turned off, or the image is rolled back."""
    return name == ARCHIVE_SLOT or bool(ignore_replication_slot(handler, cluster, name))


if __name__ == "__main__":
    etcd3.Etcd3Client.lease_keepalive = renew_lease
    if repository.URL:
        SlotsHandler.ignore_replication_slot = ignore_slot
    main()
