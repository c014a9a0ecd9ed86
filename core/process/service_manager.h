/* Tells systemd that the process listens on its ports (sd_notify(3), Type=notify). So
 * `systemctl start` returns only when the next command can reach the process. */
#ifndef MU_PROCESS_SERVICE_MANAGER_H
#define MU_PROCESS_SERVICE_MANAGER_H

#include <muster/host.h>

/* Does nothing if the variable NOTIFY_SOCKET is not set. A failure is logged. */
void service_manager_say_ready(const struct mu_host *host);

#endif
