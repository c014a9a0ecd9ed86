/* See origin_rules.h. */
#include "cli/apply/origin_rules.h"

#include <ctype.h>
#include <string.h>

#include <muster/buf.h>

#include "base/alloc.h"
#include "kit/texts.h"

/* ---- the comparison ---- */

static bool path_ends_with(const char *path, const char *end)
{
    while (strncmp(end, "../", 3) == 0) {
        end += 3;
    }
    if (strlen(path) < strlen(end)) {
        return false;
    }
    const char *tail = path + strlen(path) - strlen(end);
    return strcmp(tail, end) == 0 && (tail == path || tail[-1] == '/');
}

static bool
lists_origin_file(const struct mu_strings *files, const char *name, bool has_same_root)
{
    for (size_t i = 0; !has_same_root && i < files->count; i++) {
        if (path_ends_with(files->v[i], name) || path_ends_with(name, files->v[i])) {
            return true;
        }
    }
    return plug_is_listed(files, name);
}

/* A variable that the files no longer refer to is an edit, and no gap. */
static bool
is_variable_lost(const char *name, const struct cli_origin_facts *now, bool has_same_root)
{
    const char *colon = strrchr(name, ':');
    if (colon == NULL) {
        return plug_is_listed(&now->unset, name) &&
               !plug_is_listed(&now->variables, name);
    }
    mu_auto_free char *file = mu_xstrndup(name, (size_t)(colon - name));
    return lists_origin_file(&now->env_files, file, has_same_root) &&
           !plug_is_listed(&now->environment, colon + 1);
}

/* The lines of a renamed file move with it, but its imported variables do not. */
static bool
is_import_lost(const char *name, const struct cli_origin_facts *now, bool has_same_root)
{
    const char *colon = strrchr(name, ':');
    return colon != NULL && lists_origin_file(&now->imported, name, has_same_root) &&
           !plug_is_listed(&now->environment, colon + 1);
}

bool cli_origin_compare(const struct cli_origin *recorded,
                        const struct cli_origin_facts *now,
                        struct cli_origin_gaps *out)
{
    /* Otherwise one side may be a copy without git, whose names begin further down. */
    bool knows_both = recorded->repository != NULL && now->repository != NULL;
    *out = (struct cli_origin_gaps){
        .has_other_repository =
            knows_both && strcmp(recorded->repository, now->repository) != 0};
    for (size_t i = 0; i < recorded->files.count; i++) {
        const char *name = recorded->files.v[i];
        if (!lists_origin_file(&now->read_files, name, knows_both) &&
            !plug_is_listed(&now->deleted_files, name)) {
            mu_strings_add(&out->files, name);
        }
    }
    for (size_t i = 0; i < recorded->variables.count; i++) {
        if (is_variable_lost(recorded->variables.v[i], now, knows_both)) {
            mu_strings_add(&out->variables, recorded->variables.v[i]);
        } else if (is_import_lost(recorded->variables.v[i], now, knows_both)) {
            mu_strings_add(&out->imports, recorded->variables.v[i]);
        }
    }
    return out->has_other_repository || out->files.count > 0 ||
           out->variables.count > 0 || out->imports.count > 0;
}

bool cli_origin_is_new_file(const struct mu_strings *recorded,
                            const char *name,
                            bool has_same_root)
{
    return recorded->count > 0 && !lists_origin_file(recorded, name, has_same_root);
}

/* ---- names ---- */

static const char *without_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

static void cut_url_suffix(char *text, const char *suffix)
{
    size_t len = strlen(text);
    if (len >= strlen(suffix) && strcmp(text + len - strlen(suffix), suffix) == 0) {
        text[len - strlen(suffix)] = '\0';
    }
}

/* Hosting services have extra names for SSH, and extra path segments for one protocol. */
static char *join_repository(const char *host, char *path)
{
    char *marker = strstr(path, "/_git/");
    if (marker != NULL) {
        memmove(marker, marker + strlen("/_git"), strlen(marker + strlen("/_git")) + 1);
    }
    cut_url_suffix(path, "/");
    cut_url_suffix(path, ".git");
    const char *rest =
        without_prefix(path + strspn(path, "/"),
                       strcmp(host, "ssh.dev.azure.com") == 0 ? "v3/" : "scm/");
    host = without_prefix(without_prefix(host, "ssh."), "altssh.");
    return host[0] != '\0' && rest[0] != '\0' ? mu_xasprintf("%s/%s", host, rest) : NULL;
}

char *cli_origin_repository(const char *url)
{
    mu_auto_free char *copy = mu_xstrdup(url);
    for (char *at = copy; *at != '\0'; at++) {
        if (!isgraph((unsigned char)*at)) {
            return NULL;
        }
        *at = (char)tolower((unsigned char)*at);
    }
    char *scheme_end = strstr(copy, "://");
    char *host = scheme_end != NULL ? scheme_end + 3 : copy;
    char *user_end = strrchr(host, '@');
    /* An unescaped password may hold any sign, so nobody can tell where it ends. */
    if (user_end != NULL && user_end > host + strcspn(host, "/?#")) {
        return NULL;
    }
    if (user_end != NULL) {
        host = user_end + 1;
    }
    host[strcspn(host, "?#;")] = '\0';
    char *host_end = host + (host[0] == '[' ? strcspn(host, "]") : 0);
    host_end += strcspn(host_end, ":/");
    /* The port is left out, because SSH and HTTPS have different ones. */
    char *path = scheme_end != NULL ? strchr(host_end, '/') : host_end;
    if (path == NULL || (scheme_end == NULL && (path[0] != ':' || path[1] == ':'))) {
        return NULL;
    }
    *host_end = '\0';
    return join_repository(host, path + 1);
}

char *cli_origin_file_name(const char *root, const char *path)
{
    mu_auto_free char *from = mu_xasprintf("%s/", strcmp(root, "/") != 0 ? root : "");
    size_t common = 0;
    for (size_t i = 0; from[i] != '\0' && from[i] == path[i]; i++) {
        common = from[i] == '/' ? i + 1 : common;
    }
    MU_AUTO_BUF(up, 3 * strlen(from));
    for (const char *at = from + common; (at = strchr(at, '/')) != NULL; at++) {
        (void)mu_buf_puts(&up, "../");
    }
    return mu_xasprintf("%s%s", mu_buf_str(&up), path + common);
}
