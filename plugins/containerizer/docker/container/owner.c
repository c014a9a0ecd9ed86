#include "owner.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "base/parse.h"
#include "codec_fallback.h"
#include "codec_submounts.h"
#include "containers/docker/hidden_data.h"
#include "containers/docker/host_settings.h"
#include "containers/handover.h"
#include "engine/codec_user.h"
#include "engine_calls.h"
#include "image_volumes.h"
#include "images/codec_images.h"
#include "images/earlier.h"
#include "images/names.h"
#include "kit/alloc.h"
#include "output/log_files.h"

enum {
    OWNER_TIMEOUT_MS = 60000,
    OWNER_PATH_MAX = 16 * 1024,
    KNOWN_IMAGES_MAX = 32,
    FILE_LINKS_MAX = 8,
    /* The headers and the padding of an archive with one file. */
    ARCHIVE_EXTRA = 16 * 1024,
};

/* The newest image comes first in the list. */
struct dkr_known_image {
    struct dkr_known_image *next;
    char *id;
    struct plug_user_files files;
};

struct dkr_owner {
    struct dkr_container *c; /* NULL: cancelled while a worker has this struct */
    bool is_on_worker;
    /* Copies for the worker. */
    struct mu_task_info *task;
    char *sandbox, *parameter;

    struct dkr_earlier_search earlier;
    char *image_id, *image_user;
    struct mu_strings image_volumes;
    struct dkr_image_volumes kept;
    struct mu_strings
        warnings; /* that the worker must still write to the task's stderr */
    bool has_files;
    struct plug_user_files files;

    /* while the files are read */
    char **reading; /* a member of `files` */
    char *path;
    unsigned links;
    struct mu_buf archive;
    bool has_read_error; /* the reason is in `err` */

    /* from the worker */
    bool is_of_task; /* the task's user takes effect */
    struct plug_user user;
    int code, handover_code;
    struct mu_error err;
};

static void owner_free(struct dkr_owner *o)
{
    mu_task_info_unref(o->task);
    mu_buf_release(&o->archive);
    free(o->sandbox);
    free(o->parameter);
    free(o->image_id);
    free(o->image_user);
    mu_strings_release(&o->image_volumes);
    dkr_image_volumes_release(&o->kept);
    mu_strings_release(&o->warnings);
    free(o->files.passwd);
    free(o->files.group);
    free(o->path);
    free(o);
}

/* The answer may end the container, so finish with it before. */
static void
owner_fail(struct dkr_owner *o, enum dkr_outcome how, int status, const char *text)
{
    struct dkr_container *c = o->c;
    c->owner = NULL;
    c->handle(c, &(struct dkr_event){.type = DKR_EV_ANSWER,
                                     .outcome = how,
                                     .http_status = status,
                                     .text = text});
    owner_free(o);
}

static void owner_finish(struct dkr_owner *o)
{
    struct dkr_container *c = o->c;
    if (o->is_of_task) {
        dkr_encode_user(&c->create_body, &o->user);
        dkr_encode_user(&c->bounded_body, &o->user);
    }
    dkr_encode_binds(&c->create_body, &o->kept.binds);
    dkr_encode_binds(&c->bounded_body, &o->kept.binds);
    c->owner = NULL;
    c->knows_user = true;
    owner_free(o);
    dkr_calls_begin(c, DKR_FX_CREATE);
}

/* ---- the files of the latest images ---- */

static void forget_from(struct dkr_known_image **at)
{
    while (*at != NULL) {
        struct dkr_known_image *k = *at;
        *at = k->next;
        free(k->id);
        free(k->files.passwd);
        free(k->files.group);
        free(k);
    }
}

void dkr_owner_forget_images(struct dkr_instance *in)
{
    forget_from(&in->known_images);
}

static struct plug_user_files copy_files(const struct plug_user_files *f)
{
    return (struct plug_user_files){plug_strdup(f->passwd), plug_strdup(f->group)};
}

static const struct dkr_known_image *known_image(const struct dkr_owner *o)
{
    const struct dkr_known_image *k = o->c->in->known_images;
    while (k != NULL && strcmp(k->id, o->image_id) != 0) {
        k = k->next;
    }
    return k;
}

static void remember_files(const struct dkr_owner *o)
{
    struct dkr_known_image **at = &o->c->in->known_images;
    if (known_image(o) == NULL) {
        struct dkr_known_image *k = PLUG_NEW(struct dkr_known_image);
        *k = (struct dkr_known_image){*at, plug_strdup(o->image_id),
                                      copy_files(&o->files)};
        *at = k;
    }
    for (size_t i = 0; *at != NULL && i < KNOWN_IMAGES_MAX; i++) {
        at = &(*at)->next;
    }
    forget_from(at);
}

/* ---- the lookup and the handover, on a worker ---- */

static const char *engine_user(const struct dkr_owner *o)
{
    return o->parameter != NULL ? o->parameter : o->image_user;
}

static bool may_be_of_task(const struct dkr_owner *o)
{
    const char *user = o->task->command.user;
    return o->parameter == NULL && user != NULL && user[0] != '\0';
}

/* Root needs no handover, and only root can make one. */
static bool needs_handover(const struct dkr_owner *o)
{
    return !mu_parse_user_is_root(engine_user(o)) && geteuid() == 0;
}

/* Users read a task's output, and may have no access to the agent's log. */
static void write_warnings(struct dkr_owner *o)
{
    struct dkr_log_files files = {0};
    dkr_log_files_init(&files, o->sandbox);
    for (size_t i = 0; i < o->warnings.count; i++) {
        mu_auto_free char *line = plug_format("muster: %s\n", o->warnings.v[i]);
        size_t written;
        /* If this fails, the agent's log still has the warning. */
        (void)dkr_log_files_append(&files, DKR_STDERR, line, strlen(line), &written,
                                   NULL);
    }
    dkr_log_files_release(&files);
    mu_strings_release(&o->warnings);
}

static void find_and_give(void *arg)
{
    struct dkr_owner *o = arg;
    write_warnings(o);
    const char *named = o->task->command.user;
    int is_of_task = plug_user_applies(o->task->command.user, o->parameter, &o->err);
    o->is_of_task = is_of_task > 0;
    o->code = is_of_task < 0 ? is_of_task : 0;
    if (o->code == 0 && (o->is_of_task || needs_handover(o))) {
        o->code =
            plug_user_find_in_image(o->is_of_task ? named : NULL, engine_user(o),
                                    o->has_files ? &o->files : NULL, &o->user, &o->err);
        if (o->code == 0) {
            o->handover_code = plug_hand_over(o->task, o->sandbox, &o->user, &o->err);
        } else if (o->code != -EAGAIN && !o->is_of_task) {
            /* The engine decides whether this user exists. It also sees the volumes. */
            o->handover_code = o->code;
            o->code = 0;
        }
    }
}

static void warn_of_owner(const struct dkr_owner *o)
{
    const struct mu_host *h = o->c->in->host;
    h->log(h, MU_WARN, PLUG_HANDOVER_WARNING, "task=%s reason=%s", o->task->id.s,
           o->err.text);
}

static void create_reader(struct dkr_owner *o);

static void on_looked_up(void *arg)
{
    struct dkr_owner *o = arg;
    o->is_on_worker = false;
    if (o->c == NULL) {
        owner_free(o);
    } else if (o->code == -EAGAIN) {
        create_reader(o);
    } else if (o->code < 0) {
        owner_fail(o, DKR_REFUSED, 0, o->err.text);
    } else {
        if (o->handover_code < 0) {
            warn_of_owner(o);
        }
        owner_finish(o);
    }
}

static void look_up(struct dkr_owner *o)
{
    o->is_on_worker = true;
    plug_jobs_work(&o->c->in->jobs, find_and_give, on_looked_up, o);
}

/* ---- reading /etc/passwd and /etc/group ---- */

static void on_reader_removed(void *arg, const struct dkr_reply *reply)
{
    struct dkr_owner *o = arg;
    o->c->call = NULL;
    if (reply->outcome != DKR_OK && reply->http_status != 404) {
        /* After an unknown outcome, the machine looks for a container to remove. */
        owner_fail(o, DKR_UNKNOWN, 0, reply->text);
    } else if (!o->has_read_error) {
        o->has_files = true;
        remember_files(o);
        look_up(o);
    } else if (o->is_of_task) {
        owner_fail(o, DKR_UNREACHED, 0, o->err.text);
    } else {
        /* The container can run without a handover. */
        warn_of_owner(o);
        owner_finish(o);
    }
}

static void on_archive_data(void *arg, const char *data, size_t len)
{
    struct dkr_owner *o = arg;
    (void)mu_buf_append(&o->archive, data, len); /* on_archive() sees an overflow */
}

static void read_from_image(struct dkr_owner *o, char **into, char *path);

static void on_archive(void *arg, const struct dkr_reply *reply)
{
    static const struct dkr_endpoint removal = {"DELETE", "/containers/@?force=1&v=1",
                                                OWNER_TIMEOUT_MS, true};
    struct dkr_owner *o = arg;
    char *link = NULL;
    o->c->call = NULL;
    if (reply->outcome == DKR_OK && mu_buf_ok(&o->archive)) {
        *o->reading = dkr_decode_archive(mu_buf_str(&o->archive), o->archive.len, &link);
    } else if (reply->outcome != DKR_OK && reply->http_status != 404) {
        o->has_read_error = true;
        (void)mu_fail(&o->err, MU_E_UNAVAILABLE, "read '%s' of the image: %s", o->path,
                      reply->text);
    }
    if (link != NULL && ++o->links <= FILE_LINKS_MAX) {
        int dir_len = link[0] == '/' ? 0 : (int)(strrchr(o->path, '/') - o->path) + 1;
        read_from_image(o, o->reading, plug_format("%.*s%s", dir_len, o->path, link));
    } else if (o->reading == &o->files.passwd && !o->has_read_error) {
        o->links = 0;
        read_from_image(o, &o->files.group, plug_strdup("/etc/group"));
    } else {
        o->c->call = dkr_calls_ask(o->c, &removal, NULL, on_reader_removed, o);
    }
    free(link);
}

/* Takes `path`. */
static void read_from_image(struct dkr_owner *o, char **into, char *path)
{
    free(o->path);
    o->path = path;
    o->reading = into;
    mu_buf_release(&o->archive);
    mu_buf_init(&o->archive, PLUG_USER_FILE_MAX + ARCHIVE_EXTRA);
    struct mu_buf url;
    mu_buf_init(&url, OWNER_PATH_MAX);
    (void)mu_buf_puts(&url, "/containers/");
    dkr_url_encode(&url, o->c->name);
    (void)mu_buf_puts(&url, "/archive?path=");
    dkr_url_encode(&url, path);
    const struct dkr_ask ask = {.method = "GET",
                                .path = mu_buf_str(&url),
                                .timeout_ms = OWNER_TIMEOUT_MS,
                                .on_data = on_archive_data};
    o->c->call = dkr_engine_ask(o->c->in->engine, &ask, on_archive, o);
    mu_buf_release(&url);
}

static void on_reader_created(void *arg, const struct dkr_reply *reply)
{
    struct dkr_owner *o = arg;
    o->c->call = NULL;
    if (reply->outcome == DKR_OK) {
        read_from_image(o, &o->files.passwd, plug_strdup("/etc/passwd"));
    } else {
        owner_fail(o, reply->outcome,
                   dkr_calls_is_clash(reply) ? 409 : reply->http_status, reply->text);
    }
}

static void create_reader(struct dkr_owner *o)
{
    static const struct dkr_endpoint create = {"POST", "/containers/create?name=@",
                                               OWNER_TIMEOUT_MS, true};
    mu_auto_free char *body = dkr_encode_reader(o->c->create_body, o->image_id);
    o->c->call = dkr_calls_ask(o->c, &create, body, on_reader_created, o);
}

/* ---- the image's user ---- */

static void warn_of_volumes(struct dkr_owner *o)
{
    const struct mu_host *h = o->c->in->host;
    size_t first = o->warnings.count;
    if (o->image_volumes.count > 0) {
        mu_auto_free char *body = plug_strdup(o->c->create_body);
        dkr_encode_binds(&body, &o->kept.binds);
        dkr_submounts_find_hidden(body, &o->image_volumes, &o->warnings);
    }
    for (size_t i = first; i < o->warnings.count; i++) {
        h->log(h, MU_WARN, DKR_HIDDEN_DATA_WARNING, "task=%s reason=%s", o->task->id.s,
               o->warnings.v[i]);
    }
}

static void on_volumes_prepared(void *arg, const struct dkr_event *failure)
{
    struct dkr_owner *o = arg;
    if (failure != NULL) {
        owner_fail(o, failure->outcome, failure->http_status, failure->text);
        return;
    }
    warn_of_volumes(o);
    if (o->warnings.count > 0 || may_be_of_task(o) || needs_handover(o)) {
        const struct dkr_known_image *known = known_image(o);
        o->has_files = known != NULL;
        o->files = known != NULL ? copy_files(&known->files) : o->files;
        look_up(o);
    } else {
        owner_finish(o);
    }
}

/* The masters judge a definition's labels, but do not see those of its image. */
static void review_image(struct dkr_owner *o, const struct dkr_reply *reply)
{
    struct dkr_container *c = o->c;
    if (!c->in->guards_traefik) {
        return;
    }
    (void)dkr_encode_unrouted(&c->bounded_body, reply->body, reply->len); /* as below */
    if (dkr_encode_unrouted(&c->create_body, reply->body, reply->len)) {
        mu_strings_add(&o->warnings,
                       "Traefik ignores the labels of this image, until the service "
                       "itself has the label traefik.enable=true.");
    }
}

/* See judge_present() in pulls.c, which has the last word. */
static bool is_image_of_other_group(const struct dkr_container *c,
                                    const struct dkr_reply *reply)
{
    struct dkr_image_seen seen = {0};
    bool is = c->in->guards_builds && c->machine.image_tries == 0 &&
              c->conduct->app_id != NULL &&
              dkr_decode_image(reply->body, reply->len, &seen, NULL) == 0 &&
              dkr_name_is_foreign(&seen.names, c->image, c->conduct->app_id);
    dkr_seen_release(&seen);
    return is;
}

static void on_image_seen(void *arg, const struct dkr_reply *reply)
{
    struct dkr_owner *o = arg;
    o->c->call = NULL;
    if (reply->outcome != DKR_OK) {
        /* This call creates nothing, even if its outcome is unknown. After 404, the
         * machine pulls the image. */
        owner_fail(o, reply->outcome == DKR_REFUSED ? DKR_REFUSED : DKR_UNREACHED,
                   reply->http_status, reply->text);
    } else if (is_image_of_other_group(o->c, reply)) {
        owner_fail(o, DKR_REFUSED, 404, "the image was built for another group");
    } else if (dkr_decode_image_user(reply->body, reply->len, &o->image_id,
                                     &o->image_user, &o->image_volumes, &o->err) < 0) {
        owner_fail(o, DKR_UNREACHED, 0, o->err.text);
    } else {
        review_image(o, reply);
        o->kept = (struct dkr_image_volumes){
            .c = o->c, .image_id = o->image_id, .done = on_volumes_prepared, .arg = o};
        dkr_image_volumes_prepare(&o->kept, &o->image_volumes);
    }
}

static void inspect_image(struct dkr_owner *o)
{
    struct dkr_container *c = o->c;
    struct mu_buf url;
    mu_buf_init(&url, OWNER_PATH_MAX);
    (void)mu_buf_puts(&url, "/images/");
    dkr_url_encode(&url, c->image);
    (void)mu_buf_puts(&url, "/json");
    const struct dkr_ask ask = {
        .method = "GET", .path = mu_buf_str(&url), .timeout_ms = OWNER_TIMEOUT_MS};
    c->call = dkr_engine_ask(c->in->engine, &ask, on_image_seen, o);
    mu_buf_release(&url);
}

static void
on_earlier_found(void *arg, enum dkr_outcome outcome, const char *id, const char *text)
{
    struct dkr_owner *o = arg;
    if (outcome != DKR_OK) {
        owner_fail(o, outcome == DKR_REFUSED ? DKR_REFUSED : DKR_UNREACHED, 0, text);
        return;
    }
    if (id != NULL) {
        mu_text_set(&o->c->image, id);
        o->c->has_fallback_image = true;
        dkr_fallback_encode(o->c);
    }
    inspect_image(o);
}

void dkr_owner_create(struct dkr_container *c)
{
    if (c->knows_user) {
        dkr_calls_begin(c, DKR_FX_CREATE);
        return;
    }
    struct dkr_owner *o = PLUG_NEW(struct dkr_owner);
    o->c = c;
    o->task = mu_task_info_ref(c->task);
    o->sandbox = plug_strdup(c->sandbox);
    o->parameter = plug_strdup(c->user_parameter);
    c->owner = o;
    o->earlier = (struct dkr_earlier_search){.in = c->in,
                                             .name = c->image,
                                             .call = &c->call,
                                             .cb = on_earlier_found,
                                             .arg = o};
    if (dkr_earlier_prepare(&o->earlier, c->task)) {
        dkr_earlier_find(&o->earlier);
    } else {
        inspect_image(o);
    }
}

void dkr_owner_cancel(struct dkr_container *c)
{
    if (c->owner != NULL && c->owner->is_on_worker) {
        c->owner->c = NULL;
    } else if (c->owner != NULL) {
        owner_free(c->owner);
    }
    c->owner = NULL;
}
