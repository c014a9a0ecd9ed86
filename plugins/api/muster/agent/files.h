/* GET /muster/tasks/{task}/files and GET /muster/tasks/{task}/file: list a directory of
 * the task's sandbox, or download one file from the sandbox. */
#ifndef MST_FILES_H
#define MST_FILES_H

#include "instance.h"

void mst_on_files(void *arg,
                  struct mu_http_exchange *x,
                  const struct mu_http_request *req);
void mst_on_file(void *arg,
                 struct mu_http_exchange *x,
                 const struct mu_http_request *req);

#endif
