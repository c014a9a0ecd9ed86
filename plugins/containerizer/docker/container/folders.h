/* Lets a container wait until the extension `folders` has restored the files of its
 * version. Without the wait, the instance of a rollback could read the files of the
 * release that has failed. Loop thread only. */
#ifndef DKR_FOLDERS_H
#define DKR_FOLDERS_H

struct dkr_container;

/* `next` may run inside this call. It does not run after dkr_folders_cancel(), or if
 * the files cannot be restored, which fails the launch. */
void dkr_folders_await(struct dkr_container *c, void (*next)(struct dkr_container *c));
void dkr_folders_cancel(struct dkr_container *c);

#endif
