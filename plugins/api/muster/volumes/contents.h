/* POST /muster/volumes/ID/files: orders for the files of a persistent volume
 * (containers/volume_files.h). The master checks the user's rights, and a worker of the
 * volume's agent carries the orders out. */
#ifndef MST_VOLUMES_CONTENTS_H
#define MST_VOLUMES_CONTENTS_H

#include "instance.h"

void mst_on_volume_files(void *arg,
                         struct mu_http_exchange *x,
                         const struct mu_http_request *req);
void mst_on_local_volume_files(void *arg,
                               struct mu_http_exchange *x,
                               const struct mu_http_request *req);
/* POST /muster/tasks/{task}/copy on an agent: the same orders in a running container. */
void mst_on_container_files(void *arg,
                            struct mu_http_exchange *x,
                            const struct mu_http_request *req);

/* For other routes that change a volume's files. A function that returns NULL or false
 * has answered the request. */

struct mst_inventory;
/* On the leader. The caller releases `all` in any case. */
const struct mst_volume *mst_volume_find_writable(struct mst *m,
                                                  struct mu_http_exchange *x,
                                                  const struct mu_http_request *req,
                                                  struct mst_inventory *all);
/* For mst_pass_with_veto(). */
const char *mst_volume_veto_late_answer(void *arg, struct mu_http_exchange *x);
/* On an agent: the directory of the volume, or else the subdirectory `shelved` of its
 * shelf (interfaces/folders.h). The caller frees it. */
char *mst_volume_find_local(struct mst *m,
                            struct mu_http_exchange *x,
                            bool must_be_idle,
                            const char *shelved);
/* Set m->has_file_job, which the caller clears when its worker is done. */
bool mst_volume_begin_job(struct mst *m, struct mu_http_exchange *x);

#endif
