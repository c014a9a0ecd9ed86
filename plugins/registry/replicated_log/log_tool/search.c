/* See search.h. */
#include "search.h"

#include <errno.h>
#include <stdlib.h>

#include "../log_paths.h"
#include "survey.h"

static void on_record(void *arg, uint64_t offset, const void *data, size_t len)
{
    rlog_survey_add(arg, offset, data, len);
}

static void on_entry(void *arg, const char *key, const void *value, size_t len)
{
    const struct mu_registry_search *what = arg;
    (void)value;
    (void)len;
    what->on_key(what->arg, key);
}

int rlog_search(const struct mu_registry_search *what,
                void **out_search,
                struct mu_error *err)
{
    (void)out_search; /* the search ends inside this call */
    const char *work_dir = what->host->work_dir(what->host);
    if (work_dir == NULL) {
        return 0;
    }
    char *path = rlog_paths_path(work_dir, what->store);
    struct mu_journal_report report = {0};
    struct rlog_survey survey;
    rlog_survey_init(&survey);
    int rc = what->journal_read(what->arg, path, on_record, &survey, &report, err);
    if (rc == 0) {
        struct mu_registry_search asker = *what;
        struct paxos_view v;
        paxos_view(survey.machine, &v);
        rlog_map_each(&v.state->map, on_entry, &asker);
        if (report.damage.code != 0 || survey.status < 0) {
            rc = mu_fail(err, MU_E_CORRUPT, "'%s' is damaged", path);
        }
    }
    rlog_survey_release(&survey);
    free(path);
    return rc == -ENOENT ? 0 : rc;
}
