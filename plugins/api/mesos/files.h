/* /files/browse, /files/read, /files/download and /files/debug. They show the sandboxes
 * of this agent's tasks and the log of this process, and nothing else of the host.
 *
 * An extension finds and reads the files (file_open() in <muster/kind/api.h>). */
#ifndef MSO_FILES_H
#define MSO_FILES_H

#include "instance.h"

void mso_on_browse(void *arg,
                   struct mu_http_exchange *x,
                   const struct mu_http_request *req);
void mso_on_read(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);
void mso_on_download(void *arg,
                     struct mu_http_exchange *x,
                     const struct mu_http_request *req);
void mso_on_files_debug(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req);

#endif
