/* See clusters.h. */
#include "cli/people/clusters.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/alloc.h"
#include "cli/command.h"
#include "cli/connection/api.h"
#include "cli/connection/profile.h"
#include "cli/exit_status.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "system/file.h"

bool cli_clusters_is_name(const char *name)
{
    size_t len = strspn(name, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                              "0123456789.-_:[]");
    return len > 0 && len < 256 && name[len] == '\0' && name[0] != '.';
}

/* A file of a waiting login, or of the current one if `name` is NULL. */
static char *path_of_login(const char *name, const char *file)
{
    mu_auto_free char *dir = cli_profile_own_dir();
    return name != NULL ? mu_xasprintf("%s/clusters/%s/%s", dir, name, file)
                        : mu_xasprintf("%s/%s", dir, file);
}

static void add_login(json_t *all, const char *name)
{
    mu_auto_free char *path = path_of_login(name, "client.json");
    json_auto_t *file = json_load_file(path, 0, NULL);
    const char *own = cli_text(file, "cluster"), *url = cli_text(file, "url");
    const char *at = strrchr(url, '@'); /* a password ends there */
    if (access(path, F_OK) == 0) {
        (void)json_array_append_new(
            all, json_pack("{s:s, s:s, s:s, s:s, s:b}", "name",
                           name != NULL                ? name
                           : cli_clusters_is_name(own) ? own
                                                       : "default",
                           "url", at != NULL ? at + 1 : url, "ca", cli_text(file, "ca"),
                           "user", cli_text(file, "user"), "current", name == NULL));
    }
}

/* All logins, without their secrets. The current one comes first. */
static json_t *list_logins(void)
{
    mu_auto_free char *dir = path_of_login(NULL, "clusters");
    json_t *all = json_array();
    struct dirent **entries = NULL;
    add_login(all, NULL);
    for (int i = 0, count = scandir(dir, &entries, NULL, alphasort); i < count; i++) {
        if (cli_clusters_is_name(entries[i]->d_name)) {
            add_login(all, entries[i]->d_name);
        }
        free(entries[i]);
    }
    free(entries);
    return all;
}

static bool is_current_login(const json_t *login)
{
    return json_is_true(json_object_get(login, "current"));
}

char *cli_clusters_choose_name(const struct cli_profile *p)
{
    json_auto_t *all = list_logins();
    const json_t *same = cli_find(all, "url", p->url);
    if (same != NULL) {
        return mu_xstrdup(cli_text(same, "name"));
    }
    const char *address = p->url + strlen("https://");
    mu_auto_free char *host =
        mu_xstrndup(address, (size_t)(strrchr(address, ':') - address));
    /* Tunnels bring several clusters to one host. */
    const json_t *other = cli_find(all, "name", host);
    const char *name =
        other == NULL || (p->ca != NULL && cli_is(other, "ca", p->ca)) ? host : address;
    return mu_xstrdup(cli_clusters_is_name(name) ? name : "default");
}

/* A profile that is about to be replaced may hold the only copy of a password. */
static void keep_former(struct cli_session *s, const char *path, const json_t *next)
{
    mu_auto_free char *kept = mu_xasprintf("%s.old", path);
    json_auto_t *before = json_load_file(path, 0, NULL);
    if (cli_is(before, "token", "") && !json_equal(before, next) &&
        rename(path, kept) == 0) {
        cli_hint(s, "The former profile is in %s.", kept);
    }
}

static int
move_login(struct cli_session *s, const char *from, const char *to, struct mu_error *err)
{
    static const char *const files[] = {"client.json", "known-masters"};
    mu_auto_free char *dir = path_of_login(to, "");
    int rc = file_make_dirs(dir, 0700, err);
    for (size_t i = 0; rc == 0 && i < MU_COUNT_OF(files); i++) {
        mu_auto_free char *source = path_of_login(from, files[i]);
        mu_auto_free char *target = path_of_login(to, files[i]);
        if (i == 0) {
            keep_former(s, target, NULL);
        }
        if (rename(source, target) < 0 && errno != ENOENT) {
            rc = mu_fail(err, -errno, "'%s' cannot be moved: %s", source,
                         mu_strerror(-errno));
        }
    }
    return rc;
}

/* Put the current login aside, and take the one of this name, if there is one. */
static int switch_login(struct cli_session *s, const char *name, struct mu_error *err)
{
    json_auto_t *all = list_logins();
    const json_t *first = json_array_get(all, 0);
    if (is_current_login(first)) {
        if (cli_is(first, "name", name)) {
            return 0;
        }
        int rc = move_login(s, NULL, cli_text(first, "name"), err);
        if (rc < 0) {
            return rc;
        }
        cli_hint(s, "'muster use %s' switches back to the previous cluster.",
                 cli_text(first, "name"));
    }
    return move_login(s, name, NULL, err);
}

static void warn_of_variables(struct cli_session *s)
{
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): the commands for users have one thread */
    if (getenv("MUSTER_URL") != NULL || getenv("MUSTER_CA") != NULL || s->token != NULL) {
        cli_hint(s, "Unset MUSTER_URL, MUSTER_CA and MUSTER_TOKEN, because they override "
                    "the stored credentials.");
    }
}

int cli_clusters_store(struct cli_session *s, const struct cli_profile *p)
{
    struct mu_error err;
    const char *kind = p->token != NULL ? "token" : "password";
    mu_auto_free char *path = mu_xasprintf("%s/client.json", p->dir);
    json_auto_t *file = json_pack("{s:s, s:s, s:s*, s:s, s:s}", "cluster", p->cluster,
                                  "url", p->url, "ca", p->ca, "user", p->user, kind,
                                  p->token != NULL ? p->token : p->password);
    mu_auto_free char *text = json_dumps(file, JSON_INDENT(1));
    if (text == NULL) {
        cli_error(s, "The name or the password is not UTF-8, and cannot be stored.");
        return CLI_FAILED;
    }
    int rc = switch_login(s, p->cluster, &err);
    if (rc == 0) {
        keep_former(s, path, file);
    }
    if (rc < 0 || cli_profile_write_masters(p, p->masters, &err) < 0 ||
        file_write_text(path, text, 0600, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s, s:s, s:s, s:s}", "url", p->url, "user",
                                    p->user, "file", path, "cluster", p->cluster));
    } else {
        cli_say(s, "Signed in as %s. The %s is in %s.", p->user, kind, path);
    }
    warn_of_variables(s);
    return CLI_DONE;
}

static bool refuses_address(struct cli_session *s)
{
    bool has = cli_has(&s->args, CLI_URL) || cli_has(&s->args, CLI_CA);
    if (has) {
        cli_error(s,
                  "'muster %s' works on stored credentials, and takes no --url or --ca.",
                  s->command->name);
    }
    return has;
}

int cli_use(struct cli_session *s)
{
    static const struct cli_column columns[] = {
        {.title = "CLUSTER"}, {.title = "URL"}, {.title = "USER"}};
    struct mu_error err;
    if (refuses_address(s)) {
        return CLI_USAGE;
    }
    if (s->args.words.count > 0) {
        const char *name = s->args.words.v[0];
        json_auto_t *known = list_logins();
        if (cli_find(known, "name", name) == NULL) {
            cli_error(s,
                      "There are no stored credentials for '%s'. 'muster use' lists the "
                      "clusters.",
                      name);
            return CLI_NOT_FOUND;
        }
        if (switch_login(s, name, &err) < 0) {
            cli_error(s, "%s", err.text);
            return CLI_FAILED;
        }
    }
    json_auto_t *all = list_logins();
    if (s->wants_json) {
        cli_print_json(s, json_pack("{s:O}", "clusters", all));
    } else if (json_array_size(all) == 0) {
        cli_hint(s, "You are not signed in to any cluster. Run 'muster login URL'.");
    } else {
        struct cli_table t;
        size_t i;
        json_t *row;
        cli_table_init(&t, columns, MU_COUNT_OF(columns));
        json_array_foreach (all, i, row) {
            cli_table_addf(&t, CLI_PLAIN, "%s%s", cli_text(row, "name"),
                           is_current_login(row) ? " (current)" : "");
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "url"));
            cli_table_add(&t, CLI_PLAIN, cli_text(row, "user"));
        }
        cli_print_table(s, &t);
    }
    warn_of_variables(s);
    return CLI_DONE;
}

/* The variables of the environment do not count here, because they may name another
 * cluster. */
static int end_token(struct cli_session *s, const struct cli_profile *p)
{
    mu_auto_free char *urls =
        mu_xasprintf("%s,%s", p->masters != NULL ? p->masters : "", p->url);
    struct mu_error err;
    struct cli_reply r;
    if (cli_client_create(urls, p, &s->interrupt, &s->client, &err) < 0) {
        cli_error(s, "%s", err.text);
        return CLI_FAILED;
    }
    s->url_source = "client.json";
    int status = cli_ask(s, "DELETE", "/muster/session", NULL, &r);
    if (status == CLI_DONE && r.status != 401 && !cli_reply_is_good(&r)) {
        status = cli_reply_explain(s, &r);
    }
    cli_reply_release(&r);
    cli_client_destroy(mu_steal(&s->client));
    return status;
}

static int forget_login(struct cli_session *s, const struct cli_profile *p)
{
    mu_auto_free char *path = path_of_login(NULL, "client.json");
    mu_auto_free char *former = path_of_login(NULL, "client.json.old");
    mu_auto_free char *masters = path_of_login(NULL, "known-masters");
    int status = p->token != NULL && p->url != NULL ? end_token(s, p) : CLI_DONE;
    if (unlink(path) < 0) {
        cli_error(s, "'%s' cannot be deleted: %s", path, mu_strerror(-errno));
        return CLI_FAILED;
    }
    (void)unlink(masters); /* it has no secret */
    if (status != CLI_DONE) {
        cli_hint(s, "The token is deleted here. A copy would work until it expires, or "
                    "until 'muster user set NAME --reset'.");
    } else if (s->wants_json) {
        cli_print_json(s, json_pack("{s:s}", "deleted", path));
    } else {
        cli_say(s, "Signed out.");
    }
    if (access(former, F_OK) == 0) {
        cli_hint(s, "%s may still hold a password.", former);
    }
    return status;
}

int cli_logout(struct cli_session *s)
{
    struct cli_profile p;
    struct mu_error err;
    if (refuses_address(s)) {
        return CLI_USAGE;
    }
    int status = CLI_FAILED;
    if (cli_profile_read_own(&p, &err) < 0) {
        cli_error(s, "%s", err.text);
    } else if (!p.is_of_user) {
        cli_error(s, "No cluster is selected in %s.", p.dir);
    } else {
        status = forget_login(s, &p);
    }
    if (s->token != NULL) {
        cli_hint(s, "MUSTER_TOKEN works until 'muster token revoke'.");
    }
    cli_profile_release(&p);
    return status;
}
