/* See faults.h. */
#include "cli/apply/faults.h"

#include <string.h>

#include "base/alloc.h"
#include "base/nearest.h"
#include "base/parse.h"
#include "cli/documents/document.h"
#include "cli/fields.h"
#include "cli/session.h"
#include "cli/translate/places.h"
#include "peers/older/words.h"

/* If *path begins with "/KEY(N)", skip that and return N. Otherwise return SIZE_MAX. */
static size_t skip_index(const char **path, const char *key)
{
    uint64_t index = 0;
    mu_auto_free char *head = mu_xasprintf("/%s(", key);
    if (strncmp(*path, head, strlen(head)) != 0) {
        return SIZE_MAX;
    }
    const char *digits = *path + strlen(head);
    mu_auto_free char *number = mu_xstrndup(digits, strcspn(digits, ")"));
    if (digits[strlen(number)] != ')' || mu_parse_u64(number, &index, NULL) < 0) {
        return SIZE_MAX;
    }
    *path = digits + strlen(number) + 1;
    return (size_t)index;
}

static char *place_in_job(const struct cli_sources *all, size_t index, const char **path)
{
    const json_t *job = json_object_get(json_array_get(all->jobs.jobs, index), "job");
    *path += strncmp(*path, "/job", 4) == 0 ? 4 : 0;
    if (all->jobs.nodes.v[index] == NULL) {
        return mu_xstrdup(cli_text(all->stack.places, cli_text(job, "id")));
    }
    const struct cli_node *node = cli_node_find(all->jobs.nodes.v[index], *path, NULL);
    return mu_xasprintf(CLI_PLACE, CLI_PLACE_OF(node->key_place));
}

/* Return "FILE:LINE:COLUMN", or "" if the path leads into no file. *path becomes the path
 * inside the app, pod, job or group. The caller frees the result. */
static char *place_of_path(const struct cli_sources *all, const char **path)
{
    size_t index = skip_index(path, "jobs");
    if (index < all->jobs.nodes.count) {
        return place_in_job(all, index, path);
    }
    index = skip_index(path, "definitions");
    if (index >= all->nodes.count) {
        *path += strcmp(*path, "/definitions") == 0 || strcmp(*path, "/jobs") == 0
                     ? strlen(*path)
                     : 0;
        return mu_xstrdup("");
    }
    if (all->nodes.v[index] == NULL) {
        const json_t *app = json_array_get(json_object_get(all->stack.group, "apps"),
                                           skip_index(path, "apps"));
        return mu_xstrdup(cli_text(all->stack.places, cli_text(app, "id")));
    }
    const struct cli_node *node = cli_node_find(all->nodes.v[index], *path, NULL);
    while (skip_index(path, "groups") != SIZE_MAX ||
           skip_index(path, "apps") != SIZE_MAX || skip_index(path, "pods") != SIZE_MAX) {
    }
    return mu_xasprintf(CLI_PLACE, CLI_PLACE_OF(node->key_place));
}

static const char *sentence_of_fault(const char *member, const json_t *detail)
{
    /* Marathon's codes, and two sentences that it has in place of codes. */
    static const struct {
        const char *code, *words;
    } codes[] = {
        {"error.path.missing", "This field is missing."},
        {"error.expected.jsstring", "This must be a string."},
        {"error.expected.jsnumber", "This must be a number."},
        {"error.expected.jsboolean", "This must be true or false."},
        {"error.expected.jsarray", "This must be a list."},
        {"error.expected.jsobject", "This must be a map of names and values."},
        {"references an undefined secret",
         "This must be a name in 'secrets', as in secrets: {NAME: {source: shop/db}}."},
        {"AppDefinition must either contain one of 'cmd' or 'args', and/or a "
         "'container'.",
         "An app needs 'cmd', 'args' or an image, and cannot have both 'cmd' and "
         "'args'."},
    };
    const char *text =
        json_string_value(json_array_get(json_object_get(detail, "errors"), 0));
    text = text != NULL ? text : "";
    const char *kind = cli_text(detail, "unknownIn");
    for (size_t i = 0; i < MU_COUNT_OF(codes); i++) {
        if (strcmp(text, codes[i].code) == 0) {
            return codes[i].words;
        }
    }
    if (strcmp(member, "id") == 0 && plug_is_marathon_pattern_fault(text)) {
        return "Use lower-case letters, digits and hyphens. A slash makes a group.";
    }
    if (strcmp(member, "image") == 0 && strcmp(kind, "apps") == 0) {
        return "Write container: {docker: {image: NAME}}.";
    }
    if (strcmp(member, "jobs") == 0 && strcmp(kind, "groups") == 0) {
        return "This must be a list.";
    }
    const char *colon = strstr(text, ": ");
    return strncmp(text, "error.", 6) == 0 && colon != NULL ? colon + 2 : text;
}

char *cli_plain_fault(const char *member, const json_t *detail)
{
    const char *text = sentence_of_fault(member, detail);
    const char *kind = cli_text(detail, "unknownIn"), *rest = strchr(text, '.');
    const char *sent =
        json_string_value(json_array_get(json_object_get(detail, "errors"), 0));
    if (kind[0] == '\0' || rest == NULL || text != sent) {
        return mu_xstrdup(text);
    }
    /* The API says "member" in this sentence, and the manual says "field". */
    return mu_xasprintf("Muster's %s have no such field%s", kind, rest);
}

const char *cli_fault_service(const struct cli_sources *all, const json_t *detail)
{
    const char *path = cli_text(detail, "path");
    size_t index = skip_index(&path, "jobs");
    if (index < all->jobs.nodes.count && all->jobs.nodes.v[index] == NULL) {
        return cli_text(json_object_get(json_array_get(all->jobs.jobs, index), "job"),
                        "id");
    }
    index = skip_index(&path, "definitions");
    if (index >= all->nodes.count || all->nodes.v[index] != NULL) {
        return "";
    }
    const json_t *apps = json_object_get(all->stack.group, "apps");
    return cli_text(json_array_get(apps, skip_index(&path, "apps")), "id");
}

/* Returns false unless the fault lists the refused settings of a Compose service. */
static bool
print_settings(struct cli_session *s, const struct cli_sources *all, const json_t *detail)
{
    const char *id = cli_fault_service(all, detail);
    const json_t *one, *settings = json_object_get(all->stack.places, id) != NULL
                                       ? json_object_get(detail, "settings")
                                       : NULL;
    size_t i;
    json_array_foreach (settings, i, one) {
        mu_auto_free char *quote =
            cmp_places_quote(all->stack.places, id, cli_text(one, "setting"));
        cli_hint(s, "%s", quote);
        cli_hint(s, "  %s", cli_text(one, "reason"));
    }
    return json_array_size(settings) > 0;
}

/* Returns false unless `x-muster` or `ports` has set the field at `path`. */
static bool print_extension_fault(struct cli_session *s,
                                  const struct cli_sources *all,
                                  const json_t *detail,
                                  const char *path)
{
    /* The masters never see these keys, so they cannot suggest them. */
    static const char *const translated[] = {"schedule", "mounts"};
    const char *id = cli_fault_service(all, detail);
    mu_auto_free char *written = cmp_places_find_field(all->stack.places, id, path);
    if (written == NULL) {
        return false;
    }
    const char *meant = nearest_name(path + 1, translated, MU_COUNT_OF(translated));
    if (meant != NULL && json_object_get(detail, "unknownIn") != NULL) {
        cli_hint(s, "%s: Unknown key. Did you mean '%s'?", written, meant);
    } else {
        mu_auto_free char *text = cli_plain_fault("", detail);
        cli_hint(s, "%s: %s", written, text);
    }
    return true;
}

void cli_faults_print(struct cli_session *s,
                      const struct cli_sources *all,
                      const json_t *details)
{
    size_t i;
    json_t *one;
    json_array_foreach (details, i, one) {
        if (print_settings(s, all, one)) {
            continue;
        }
        const char *path = cli_text(one, "path"),
                   *other_path = cli_text(one, "otherPath");
        mu_auto_free char *place = place_of_path(all, &path);
        mu_auto_free char *other = place_of_path(all, &other_path);
        if (other[0] == '\0' && print_extension_fault(s, all, one, path)) {
            continue;
        }
        mu_auto_free char *member = mu_xstrdup(path + strspn(path, "/"));
        for (char *p = member; (p = strpbrk(p, "/()")) != NULL; p++) {
            *p = (char)(*p == '/' ? '.' : *p == '(' ? '[' : ']');
        }
        mu_auto_free char *text = cli_plain_fault(member, one);
        cli_hint(s, "%s%s%s%s%s%s%s", place, place[0] != '\0' ? ": " : "", member,
                 member[0] != '\0' ? ": " : "", text,
                 other[0] != '\0' ? " The other is at " : "", other);
    }
}
