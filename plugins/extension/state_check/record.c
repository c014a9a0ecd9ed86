/* See record.h. */
#include "record.h"

#include <fcntl.h>
#include <string.h>

#include "interfaces/app_registry.h"
#include "kit/alloc.h"
#include "kit/files.h"

#define FILE_NAME "app_registry"
#define SPLIT_LINE "split\n"

static bool is_given(const struct stc_record *r, const char *flag)
{
    return mu_core_flag(r->core, flag).is_set;
}

static void write_record(const struct stc_record *r)
{
    const struct mu_host *h = r->host;
    /* A private registry leaves nothing behind that a later master could miss. */
    if (plug_registry_is_private(r->registry)) {
        return;
    }
    mu_auto_free char *path = plug_format("%s/" FILE_NAME, h->work_dir(h));
    mu_auto_free char *fresh = plug_format("%s.new", path);
    mu_auto_free char *line =
        plug_format("%s\n%s", r->registry->name, r->is_split ? SPLIT_LINE : "");
    int rc = plug_replace_file(AT_FDCWD, fresh, path, 0644, line, strlen(line));
    if (rc < 0) {
        h->log(h, MU_WARN, "cannot record the registry's name", "path=%s error=%s", path,
               mu_strerror(rc));
    }
}

void stc_record_open(struct stc_record *r)
{
    char name[128] = "";
    if (!is_given(r, "work_dir")) {
        return;
    }
    mu_auto_free char *path = plug_format("%s/" FILE_NAME, r->host->work_dir(r->host));
    size_t len = plug_read_file(AT_FDCWD, path, name, sizeof(name)) > 0
                     ? strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")
                     : 0;
    r->is_split = len > 0 && strstr(name + len, "\n" SPLIT_LINE) != NULL;
    name[len] = '\0';
    if (len == 0) {
        write_record(r);
    } else if (strcmp(name, r->registry->name) != 0) {
        r->former = plug_strdup(name);
        r->where =
            plug_format("%s has kept its apps in the registry %s",
                        r->is_split ? "this master or another one" : "this master", name);
    }
}

void stc_record_release(struct stc_record *r)
{
    free(r->former);
    free(r->where);
    free(r->notice);
}

const char *stc_record_find(struct stc_record *r)
{
    if (r->former == NULL) {
        return NULL;
    }
    r->was_searched = true;
    /* The core has looked into these two, so it knows that they are empty. That says
     * nothing about the registries of other masters. */
    bool is_empty = strcmp(r->former, "replicated_log") == 0 ||
                    (strcmp(r->former, "zk") == 0 && is_given(r, "zk"));
    return is_empty && !r->is_split ? NULL : r->where;
}

static void note_app(void *has_apps, const void *row)
{
    (void)row;
    *(bool *)has_apps = true;
}

static bool is_checking(const struct stc_record *r)
{
    const char *policy = mu_core_flag(r->core, "empty_registry").text;
    return policy != NULL && strcmp(policy, "check") == 0;
}

static bool is_empty_unasked(const struct stc_record *r)
{
    bool has_apps = false;
    return is_checking(r) &&
           r->core->query(r->core, MU_Q_APPS, NULL, note_app, &has_apps) >= 0 &&
           !has_apps;
}

void stc_record_split(struct stc_record *r)
{
    if (r->former == NULL && !r->is_split && is_given(r, "work_dir")) {
        r->is_split = true;
        write_record(r);
    }
}

const char *stc_record_former(const struct stc_record *r)
{
    return r->former != NULL && is_checking(r) ? r->former : "";
}

bool stc_record_misses(struct stc_record *r, const char *address, const char *former)
{
    bool is_empty = is_empty_unasked(r);
    if (is_empty && r->notice == NULL) {
        r->notice = plug_format(
            "the cluster has started without apps in the registry %s, but the master at "
            "%s used the registry %s before. To get those apps back, run 'muster backup "
            "restore FILE', or go back to the former --registry and --app_registry. "
            "Otherwise add --empty_registry=start",
            r->registry->name, address, former);
        r->host->log(r->host, MU_WARN, "the registry has changed", "problem=%s",
                     r->notice);
    }
    return is_empty;
}

void stc_record_confirm(struct stc_record *r, bool leads)
{
    if (r->notice != NULL && !(leads && is_empty_unasked(r))) {
        free(mu_steal(&r->notice));
    }
    /* The core does not search if a registry is in memory, or if another master has led
     * with it. The record then stays, so that the notice outlasts a restart. */
    if (r->former == NULL ||
        (leads && !r->was_searched &&
         stc_record_misses(r, r->host->master_address(r->host), r->former))) {
        return;
    }
    r->is_split = false;
    write_record(r);
    free(mu_steal(&r->former));
}
