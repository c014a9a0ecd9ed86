/* See profile.h. */
#include "cli/connection/profile.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <jansson.h>

#include "base/alloc.h"
#include "cli/connection/addresses.h"
#include "cli/connection/host_config.h"
#include "join/secure_dir.h"
#include "system/clock.h"
#include "system/file.h"

enum { FILE_MAX = 64 * 1024, FRESH_S = 600 };

static char *copy_member(const json_t *file, const char *name)
{
    const char *text = json_string_value(json_object_get(file, name));
    return text != NULL ? mu_xstrdup(text) : NULL;
}

/* Returns whether the file exists and may be read. */
static bool read_file(struct cli_profile *out, int *status, struct mu_error *err)
{
    mu_auto_free char *path = mu_xasprintf("%s/client.json", out->dir);
    mu_auto_free char *text = NULL;
    *status = file_read_text(path, FILE_MAX, &text, err);
    /* Skip a file that is missing or unreadable, such as a file that only root may
     * read. */
    if (*status == -ENOENT || *status == -EACCES || *status == -ENOTDIR) {
        *status = 0;
        return false;
    }
    if (*status < 0) {
        return true;
    }
    json_error_t where;
    json_t *file = json_loads(text, JSON_REJECT_DUPLICATES, &where);
    if (!json_is_object(file)) {
        *status = mu_fail(err, MU_E_INVALID, "file '%s', line %d: %s", path,
                          file == NULL ? where.line : 1,
                          file == NULL ? where.text : "not a JSON object");
    } else {
        out->url = copy_member(file, "url");
        out->ca = copy_member(file, "ca");
        out->user = copy_member(file, "user");
        out->password = copy_member(file, "password");
        out->token = copy_member(file, "token");
        out->cluster = copy_member(file, "cluster");
    }
    json_decref(file);
    return true;
}

/* A master that an older version has joined has no client.json. Root may read the
 * password there anyway, and other users learn that they need one. */
static void read_secure_dir(struct cli_profile *out)
{
    mu_auto_free char *dir = mu_xasprintf("%s/secure", out->dir);
    mu_auto_free char *sign_of_master = mu_xasprintf("%s/ca.key", dir);
    if (access(sign_of_master, F_OK) == 0) {
        out->url = mu_xstrdup(CLI_OWN_MASTER_URL);
        out->ca = mu_xasprintf("%s/ca.pem", dir);
        out->user = mu_xstrdup("admin");
        out->password = secure_dir_find_password(dir);
    }
}

char *cli_profile_own_dir(void)
{
    /* NOLINTBEGIN(concurrency-mt-unsafe): the commands for users have one thread */
    const char *home = getenv("HOME");
    const char *config = getenv("XDG_CONFIG_HOME");
    /* NOLINTEND(concurrency-mt-unsafe) */
    return config != NULL && config[0] != '\0'
               ? mu_xasprintf("%s/muster", config)
               : mu_xasprintf("%s/.config/muster", home != NULL ? home : "");
}

static char *path_of_masters(const struct cli_profile *p)
{
    return mu_xasprintf("%s/known-masters", p->dir);
}

static void read_known_masters(struct cli_profile *p)
{
    mu_auto_free char *path = path_of_masters(p);
    p->masters = p->url != NULL ? cli_host_read_masters(path, p->url) : NULL;
}

int cli_profile_read_own(struct cli_profile *out, struct mu_error *err)
{
    *out = (struct cli_profile){.dir = cli_profile_own_dir()};
    int status = 0;
    out->is_of_user = read_file(out, &status, err);
    read_known_masters(out);
    return status;
}

int cli_profile_read(struct cli_profile *out, struct mu_error *err)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    const char *ca = getenv("MUSTER_CA");
    int status = cli_profile_read_own(out, err);
    if (!out->is_of_user) {
        free(out->dir);
        out->dir = cli_host_path("/etc/muster");
        if (!read_file(out, &status, err)) {
            read_secure_dir(out);
        }
        read_known_masters(out);
    }
    if (ca != NULL && ca[0] != '\0') {
        cli_profile_set_ca(out, ca);
    }
    return status;
}

void cli_profile_set_ca(struct cli_profile *p, const char *path)
{
    mu_auto_free char *own = NULL;
    mu_auto_free char *other = NULL;
    /* Another authority vouches for another cluster. Only a login sets `cluster`. */
    if ((p->token != NULL || p->cluster != NULL) &&
        (p->ca == NULL || file_read_text(p->ca, FILE_MAX, &own, NULL) < 0 ||
         file_read_text(path, FILE_MAX, &other, NULL) < 0 || strcmp(own, other) != 0)) {
        free(mu_steal(&p->token));
        free(mu_steal(&p->password));
    }
    free(p->ca);
    p->ca = mu_xstrdup(path);
    p->has_other_ca = true;
}

bool cli_profile_has_address(const struct cli_profile *p, const char *url)
{
    mu_auto_free char *all = mu_xasprintf("%s,%s", p->url != NULL ? p->url : "",
                                          p->masters != NULL ? p->masters : "");
    mu_auto_free char *with_port = mu_xasprintf("%s:443", url);
    struct cli_addresses own = {0};
    bool is_valid = cli_addresses_parse(all, &own, NULL) == 0, has = false;
    for (size_t i = 0; is_valid && !has && i < own.items.count; i++) {
        has = strcmp(own.items.v[i].shown, url) == 0 ||
              strcmp(own.items.v[i].shown, with_port) == 0;
    }
    cli_addresses_release(&own);
    return has;
}

int cli_profile_write_masters(const struct cli_profile *p,
                              const char *masters,
                              struct mu_error *err)
{
    mu_auto_free char *path = path_of_masters(p);
    mu_auto_free char *text = mu_xasprintf("%s\n%s\n", p->url, masters);
    return file_write_text(path, text, 0600, err);
}

bool cli_profile_has_fresh_masters(const struct cli_profile *p)
{
    mu_auto_free char *path = path_of_masters(p);
    struct stat st;
    return stat(path, &st) == 0 && rt_clock_wall_ms() / 1000 - st.st_mtime < FRESH_S;
}

void cli_profile_release(struct cli_profile *p)
{
    free(p->url);
    free(p->ca);
    free(p->user);
    free(p->password);
    free(p->token);
    free(p->cluster);
    free(p->masters);
    free(p->dir);
    *p = (struct cli_profile){0};
}
