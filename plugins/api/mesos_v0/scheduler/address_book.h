/* A file that lists the drivers that are registered at this master. The master reads the
 * file at its next start. A driver is Mesos' library libmesos inside a scheduler.
 *
 * A driver that was configured with a fixed master (host:port) never notices that its
 * master has restarted, and waits for ever. So the master has to connect to the driver.
 * An entry holds the data that the driver would send to register again. The master does
 * not trust an entry, but checks it like any other SUBSCRIBE. So if the file is lost or
 * damaged, the master continues and at most logs a warning.
 *
 * The file is <work_dir>/drivers-<port>.journal, and exists after the first driver has
 * registered. Loop thread only. */
#ifndef MU_MESOS_V0_SCHEDULER_ADDRESS_BOOK_H
#define MU_MESOS_V0_SCHEDULER_ADDRESS_BOOK_H

#include <muster/host.h>

#include "domain/message.h"
#include "wire/address.h"

struct v0_book;

struct v0_entry {
    const struct v0_address *driver;
    const struct v0_address *master; /* the master's address that the driver uses */
    const struct mu_framework_info *framework;
};

/* The entry is valid during the call. */
typedef void (*v0_entry_cb)(void *arg, const struct v0_entry *entry);
/* Call cb for each entry that the file must have. */
typedef void (*v0_list_cb)(void *arg, v0_entry_cb cb, void *cb_arg);

/* Read the file, and call found for each entry. Each write of the file calls `list` to
 * get the entries, and `written` when the write is durable or has failed. Returns NULL if
 * this process has no work_dir. All other functions accept NULL. */
struct v0_book *v0_book_open(const struct mu_host *host,
                             uint32_t port,
                             v0_entry_cb found,
                             v0_list_cb list,
                             mu_cb written,
                             void *arg);
/* Write the file again soon. */
void v0_book_changed(struct v0_book *b);
/* Write the last changes, and free b. cb runs from the loop, even if b is NULL. */
void v0_book_close(const struct mu_host *host, struct v0_book *b, mu_cb cb, void *arg);

#endif
