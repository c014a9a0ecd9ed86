/* The paths of the logs. Each log is a journal: <work_dir>/replicated_log/<name>.log. */
#ifndef RLOG_LOG_PATHS_H
#define RLOG_LOG_PATHS_H

#include <muster/host.h>

/* Create the directory if it is missing, and make its name durable. */
MU_NODISCARD int rlog_paths_prepare(const struct mu_host *host, struct mu_error *err);
/* Return MU_E_INVALID if a file cannot have this name. */
MU_NODISCARD int rlog_paths_check_name(const char *name, struct mu_error *err);
/* Call cb for each log below work_dir, in no particular order. */
MU_NODISCARD int rlog_paths_names(const char *work_dir,
                                  void (*cb)(void *arg, const char *name),
                                  void *arg,
                                  struct mu_error *err);
/* Return the path of a log. If the name is empty, return the path of the directory. The
 * caller frees the result. */
char *rlog_paths_path(const char *work_dir, const char *name);

#endif
