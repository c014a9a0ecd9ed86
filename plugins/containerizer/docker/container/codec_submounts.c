#include "codec_submounts.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <jansson.h>

#include "containers/docker/hidden_data.h"
#include "containers/docker/text.h"
#include "kit/alloc.h"
#include "kit/files.h"

enum { ENGINE_ID_LEN = 64 };

struct dkr_submounts {
    struct dkr_container *c; /* NULL: the search was cancelled */
    void (*next)(struct dkr_container *c);
    /* The rest belongs to the worker. */
    char *bodies[2];
    struct mu_pairs read_only; /* path on the host -> path in the container */
    struct mu_strings targets; /* of all mounts of the container */
    struct mu_strings keepers; /* the targets at which written data outlives it */
    char *source;              /* the volume that is searched, without links */
    const char *target;
    json_t *covers;
};

/* ---- the worker ---- */

static void note_mount(struct dkr_submounts *s,
                       const char *source,
                       const char *target,
                       bool is_read_only)
{
    mu_auto_free char *plain = plug_strdup(target);
    for (size_t len = strlen(plain); len > 0 && plain[len - 1] == '/'; len--) {
        plain[len - 1] = '\0';
    }
    mu_strings_add(&s->targets, plain);
    if (!is_read_only && source != NULL) {
        mu_strings_add(&s->keepers, plain);
    }
    /* Other sources are the names of the engine's own volumes. */
    if (is_read_only && source != NULL && source[0] == '/') {
        mu_pairs_add(&s->read_only, source, plain);
    }
}

static void read_mounts(struct dkr_submounts *s, json_t *host_config)
{
    size_t i;
    const char *key;
    json_t *e;
    json_array_foreach (json_object_get(host_config, "Binds"), i, e) {
        /* "SOURCE:TARGET:OPTION,OPTION" */
        mu_auto_free char *text = plug_format("%s::,", json_string_value(e));
        char *target = strchr(text, ':');
        char *options = strchr(target + 1, ':');
        *target++ = '\0';
        *options = '\0';
        mu_auto_free char *list =
            plug_format(",%.*s,", (int)strcspn(options + 1, ":"), options + 1);
        note_mount(s, text, target, strstr(list, ",ro,") != NULL);
    }
    json_array_foreach (json_object_get(host_config, "Mounts"), i, e) {
        const char *target = json_string_value(json_object_get(e, "Target"));
        note_mount(s, json_string_value(json_object_get(e, "Source")),
                   target != NULL ? target : "",
                   json_is_true(json_object_get(e, "ReadOnly")));
    }
    json_object_foreach (json_object_get(host_config, "Tmpfs"), key, e) {
        note_mount(s, NULL, key, false);
    }
}

static void forget_mounts(struct dkr_submounts *s)
{
    mu_pairs_release(&s->read_only);
    mu_strings_release(&s->targets);
    mu_strings_release(&s->keepers);
}

/* The mounts of other containers come and go. The launch would fail if one went now. */
static bool is_of_container(const char *path, const char *type)
{
    for (const char *at = path; at != NULL; at = strchr(at + 1, '/')) {
        if (strspn(at + 1, "0123456789abcdef") == ENGINE_ID_LEN) {
            return true;
        }
    }
    return dkr_equal(type, "nsfs");
}

/* Return true if a mount of the container lies on `target`, or between the volume and
 * `target`. That mount decides what the container sees there. */
static bool is_covered(const struct dkr_submounts *s, const char *target)
{
    for (size_t i = 0; i < s->targets.count; i++) {
        size_t len = strlen(s->targets.v[i]);
        if (len > strlen(s->target) && strncmp(target, s->targets.v[i], len) == 0 &&
            (target[len] == '\0' || target[len] == '/')) {
            return true;
        }
    }
    return false;
}

static int on_writable_mount(void *arg, const char *path, const char *type)
{
    struct dkr_submounts *s = arg;
    size_t len = dkr_equal(s->source, "/") ? 0 : strlen(s->source);
    mu_auto_free char *target = plug_format("%s%s", s->target, path + len);
    /* An access to autofs would mount something. If a path is missing, another mount
     * covers it. */
    if (!dkr_equal(type, "autofs") && !is_of_container(path, type) &&
        !is_covered(s, target) && access(path, F_OK) == 0) {
        /* A path may be mounted twice, but the engine takes each target once. This fails
         * only for a path that is not UTF-8, which no request can name. */
        (void)json_object_set_new(s->covers, target,
                                  json_pack("{s:s, s:s, s:s, s:b}", "Type", "bind",
                                            "Source", path, "Target", target, "ReadOnly",
                                            1));
    }
    return 0;
}

static void add_covers(json_t *covers, char **io_body)
{
    json_auto_t *root = json_loads(*io_body, 0, NULL);
    /* The sandbox is in this list, so the list exists. */
    json_t *mounts = json_object_get(json_object_get(root, "HostConfig"), "Mounts");
    const char *target;
    json_t *cover;
    json_object_foreach (covers, target, cover) {
        (void)json_array_append(mounts, cover);
    }
    char *body = json_dumps(root, JSON_COMPACT);
    if (body == NULL) {
        abort(); /* no memory */
    }
    free(*io_body);
    *io_body = body;
}

static void search_submounts(void *arg)
{
    struct dkr_submounts *s = arg;
    json_auto_t *root = json_loads(s->bodies[0], 0, NULL);
    read_mounts(s, json_object_get(root, "HostConfig"));
    s->covers = json_object();
    for (size_t i = 0; i < s->read_only.count; i++) {
        s->source = realpath(s->read_only.v[i].key, NULL);
        s->target = s->read_only.v[i].value;
        if (s->source != NULL) {
            /* Without /proc, nothing can be found. */
            (void)plug_writable_mounts_below(s->source, on_writable_mount, s);
        }
        free(s->source);
    }
    for (size_t i = 0; json_object_size(s->covers) > 0 && i < PLUG_COUNT_OF(s->bodies);
         i++) {
        if (s->bodies[i] != NULL) {
            add_covers(s->covers, &s->bodies[i]);
        }
    }
    json_decref(s->covers);
    forget_mounts(s);
}

/* ---- the volumes of the image ---- */

void dkr_submounts_find_parts(const struct dkr_container *c,
                              const struct mu_strings *declared,
                              struct dkr_image_parts *out)
{
    struct dkr_submounts s = {0};
    json_auto_t *root = json_loads(c->create_body, 0, NULL);
    read_mounts(&s, json_object_get(root, "HostConfig"));
    /* The parameter `volume` asks for an anonymous volume. */
    json_t *asked = json_object_get(root, "Volumes");
    for (void *at = json_object_iter(asked); at != NULL;
         at = json_object_iter_next(asked, at)) {
        note_mount(&s, NULL, json_object_iter_key(at), false);
    }
    dkr_hidden_data_parts(c->task, &s.targets, declared, out);
    forget_mounts(&s);
}

void dkr_submounts_find_hidden(const char *create_body,
                               const struct mu_strings *declared,
                               struct mu_strings *out)
{
    struct dkr_submounts s = {0};
    json_auto_t *root = json_loads(create_body, 0, NULL);
    read_mounts(&s, json_object_get(root, "HostConfig"));
    dkr_hidden_data_find(&s.targets, &s.keepers, declared, out);
    forget_mounts(&s);
}

/* ---- the loop ---- */

static void on_submounts_found(void *arg)
{
    const struct dkr_submounts s = *(struct dkr_submounts *)arg;
    free(arg);
    if (s.c == NULL) {
        free(s.bodies[0]);
        free(s.bodies[1]);
        return;
    }
    free(s.c->create_body);
    free(s.c->bounded_body);
    s.c->create_body = s.bodies[0];
    s.c->bounded_body = s.bodies[1];
    s.c->submounts = NULL;
    s.c->has_covers = true;
    s.next(s.c);
}

void dkr_submounts_cover(struct dkr_container *c, void (*next)(struct dkr_container *c))
{
    const char *body = c->create_body;
    if (c->has_covers || (strstr(body, ":ro") == NULL && strstr(body, ",ro") == NULL &&
                          strstr(body, "\"ReadOnly\"") == NULL)) {
        next(c);
        return;
    }
    c->submounts = PLUG_NEW(struct dkr_submounts);
    *c->submounts = (struct dkr_submounts){
        .c = c,
        .next = next,
        .bodies = {plug_strdup(body), plug_strdup(c->bounded_body)}};
    plug_jobs_work(&c->in->jobs, search_submounts, on_submounts_found, c->submounts);
}

void dkr_submounts_cancel(struct dkr_container *c)
{
    if (c->submounts != NULL) {
        c->submounts->c = NULL;
        c->submounts = NULL;
    }
}
