/* See https.h. */
#include "https.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "answers.h"
#include "base/base64.h"
#include "config.h"
#include "interfaces/gateway_keys.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/texts.h"

/* The first line of a key's file. A reader of PEM skips it. */
#define VERSION_LINE "# version "

enum {
    KEY_FILE_MAX = 15200, /* a command must fit into HAProxy's smallest buffer */
    SITE_TEXTS_MAX = 64 * 1024 * 1024,
    FETCH_PAUSE_TICKS = 3,
    AWAIT_TICKS = 10,
    REFUSAL_PAUSE_TICKS = 60
};

struct hap_site {
    struct hap_https *owner;
    const char *name;
    char *path;
    struct svc_node *node; /* NULL: the table has lost it */
    char *stored, *served; /* the versions in the file and in the worker */
    /* A fetched version. It replaces the file only when HAProxy has taken it. */
    char *fresh, *fresh_text;
    char *sent; /* the version that the worker was last given */
    void *request;
    unsigned pause_ticks;
    unsigned await_ticks; /* above 0: the HTTPS port waits for `request` */
    char *failure, *reported;
};

static void
fail_site(struct hap_site *s, unsigned pause_ticks, const char *what, const char *why)
{
    char *text = plug_format("%s: %.300s", what, why);
    if (!plug_same_text(text, s->failure)) {
        s->owner->host->log(s->owner->host, MU_WARN,
                            "the gateway has a problem with a certificate",
                            "name=%s problem=%s", s->name, text);
    }
    free(s->failure);
    s->failure = text;
    s->pause_ticks = pause_ticks;
}

static bool is_own_file(const struct hap_site *s)
{
    return hap_certificates_cover(s->owner->files, s->name);
}

/* ---- files ---- */

/* An empty line would end the command, and HAProxy would run the rest. */
static void append_full_lines(struct mu_buf *out, const char *text)
{
    while (*(text += strspn(text, " \t\r\n")) != '\0') {
        int len = (int)strcspn(text, "\r\n");
        (void)mu_buf_printf(out, "%.*s\n", len, text);
        text += len;
    }
}

/* Sets s->stored. `out` may be NULL. */
static void read_key_file(struct hap_site *s, struct mu_buf *out)
{
    mu_auto_free char *text = plug_alloc_array(KEY_FILE_MAX + 1, 1);
    char version[SVC_WORD_MAX + 1];
    bool is_good =
        plug_read_file(s->owner->files->dir, s->path, text, KEY_FILE_MAX + 1) > 0 &&
        sscanf(text, VERSION_LINE "%128s", version) == 1 && svc_is_word(version);
    mu_text_set(&s->stored, is_good ? version : NULL);
    if (is_good && out != NULL) {
        append_full_lines(out, text);
    }
    explicit_bzero(text, KEY_FILE_MAX);
}

static int open_keys_dir(const struct hap_https *h)
{
    int dir = openat(h->files->dir, h->keys_dir,
                     O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return dir < 0 ? -errno : dir;
}

static const struct plug_key_fetcher_calls *find_fetcher(const struct hap_https *h,
                                                         void **out_instance)
{
    return h->host->find_interface(h->host, PLUG_KEY_FETCHER_INTERFACE, out_instance);
}

static void stop_awaiting(struct hap_site *s)
{
    if (s->await_ticks > 0) {
        s->await_ticks = 0;
        s->owner->model->are_ports_changed |= --s->owner->awaited_count == 0;
    }
}

static void drop_fresh(struct hap_site *s)
{
    stop_awaiting(s);
    if (s->request != NULL) {
        void *instance;
        const struct plug_key_fetcher_calls *fetcher = find_fetcher(s->owner, &instance);
        fetcher->cancel(instance, mu_steal(&s->request));
    }
    if (s->fresh_text != NULL) {
        explicit_bzero(s->fresh_text, strlen(s->fresh_text));
    }
    free(mu_steal(&s->fresh_text));
    free(mu_steal(&s->fresh));
}

static void store_fresh(struct hap_site *s)
{
    (void)mkdirat(s->owner->files->dir, s->owner->keys_dir, 0700); /* it may exist */
    int dir = open_keys_dir(s->owner);
    int rc = dir < 0 ? dir
                     : plug_replace_file(dir, ".fresh", s->name, 0600, s->fresh_text,
                                         strlen(s->fresh_text));
    plug_close(dir);
    if (rc < 0) {
        fail_site(s, FETCH_PAUSE_TICKS, "it cannot write the certificate to its disk",
                  mu_strerror(rc));
        return;
    }
    mu_text_set(&s->stored, s->fresh);
    free(mu_steal(&s->failure));
    drop_fresh(s);
}

static void sweep_key_files(const struct hap_https *h)
{
    struct dirent **entries = NULL;
    int dir = open_keys_dir(h);
    int count = dir < 0 ? 0 : scandirat(dir, ".", &entries, NULL, NULL);
    for (int i = 0; i < count; i++) {
        if (mu_map_get(&h->sites, entries[i]->d_name) == NULL) {
            (void)unlinkat(dir, entries[i]->d_name, 0); /* it fails for "." and ".." */
        }
        free(entries[i]);
    }
    free(entries);
    plug_close(dir);
}

/* ---- fetching ---- */

static void
on_key_fetched(void *arg, int status, const char *why, const struct mu_pairs *values)
{
    struct hap_site *s = arg;
    MU_AUTO_BUF(pem, KEY_FILE_MAX);
    MU_AUTO_BUF(text, KEY_FILE_MAX);
    const char *value = status == 0 ? mu_pairs_get(values, s->name) : NULL;
    bool is_read =
        value != NULL && base64_decode(value, strlen(value), BASE64_PADDED, &pem) == 0;
    s->request = NULL;
    (void)mu_buf_printf(&text, VERSION_LINE "%s\n", s->node->version);
    append_full_lines(&text, mu_buf_str(&pem));
    if (is_read && mu_buf_ok(&text)) {
        s->fresh = plug_strdup(s->node->version);
        s->fresh_text = mu_buf_take(&text);
    } else {
        fail_site(s, status < 0 ? FETCH_PAUSE_TICKS : REFUSAL_PAUSE_TICKS,
                  "it cannot fetch the certificate",
                  status < 0 ? why : "chain and key have more than 15,000 bytes");
    }
    /* No good file is at stake. If HAProxy refuses this one, it counts as damaged. */
    if (s->await_ticks > 0 && s->fresh != NULL) {
        store_fresh(s);
    }
    stop_awaiting(s);
    s->owner->has_work = true;
    s->owner->wake(s->owner->wake_arg);
}

static void fetch_key(struct hap_site *s)
{
    void *instance;
    const struct plug_key_fetcher_calls *fetcher = find_fetcher(s->owner, &instance);
    if (fetcher == NULL) {
        fail_site(s, REFUSAL_PAUSE_TICKS, "it cannot fetch the certificate",
                  "its agent lacks 'secrets' in --api");
    } else {
        s->request = fetcher->ask(instance, s->name, s->node->version, on_key_fetched, s);
    }
}

bool hap_https_await_keys(struct hap_https *h)
{
    /* The names that have a key must not wait for the others. */
    if (hap_https_has_keys(h)) {
        return h->awaited_count > 0;
    }
    mu_map_foreach (e, &h->sites) {
        struct hap_site *s = e->value;
        if (s->node != NULL && s->node->version != NULL && s->request == NULL &&
            s->fresh == NULL && s->failure == NULL && !is_own_file(s)) {
            fetch_key(s);
            s->await_ticks = s->request != NULL ? AWAIT_TICKS : 0;
            h->awaited_count += s->request != NULL;
        }
    }
    return h->awaited_count > 0;
}

/* ---- what the worker should have ---- */

static void write_list_entry(const struct hap_site *s, struct mu_buf *out)
{
    /* The filter keeps the certificate's other names from being served with it. */
    (void)mu_buf_printf(out, "%s %s", s->path, s->name);
    /* A wildcard with an elliptic key would win over a file's exact name with RSA. */
    for (const struct mu_map_entry *e = s->name[0] == '*' ? s->owner->files->names.first
                                                          : NULL;
         e != NULL; e = e->next) {
        if (strcmp(strchrnul(e->key, '.'), s->name + 1) == 0) {
            (void)mu_buf_printf(out, " !%s", e->key);
        }
    }
    (void)mu_buf_putc(out, '\n');
}

static void
put_entry(struct mu_map *map, const char *kind, const char *name, const char *value)
{
    if (value != NULL) {
        mu_auto_free char *key = plug_format("%s%s", kind, name);
        free(mu_map_put(map, key, plug_strdup(value)));
    }
}

static const char *get_live(const struct hap_https *h, const char *kind, const char *name)
{
    mu_auto_free char *key = plug_format("%s%s", kind, name);
    return mu_map_get(&h->live, key);
}

static void release_entries(struct mu_map *map)
{
    mu_map_foreach (e, map) {
        free(e->value);
    }
    mu_map_release(map);
}

/* out_list is NULL for the running worker. A new one gets the files. */
static void make_entries(const struct hap_https *h,
                         bool has_tls,
                         struct mu_buf *out_list,
                         struct mu_map *out)
{
    put_entry(out, "tls", "", has_tls ? "1" : NULL);
    put_entry(out, "console", "", h->console.address);
    put_entry(out, "pass", "", h->console.pass);
    mu_map_foreach (e, &h->files->names) {
        put_entry(out, "ready:", e->key, has_tls ? "1" : NULL);
    }
    mu_map_foreach (e, &h->sites) {
        const struct hap_site *s = e->value;
        if (s->node == NULL) {
            continue;
        }
        const char *version = out_list == NULL             ? s->served
                              : has_tls && !is_own_file(s) ? s->stored
                                                           : NULL;
        put_entry(out, "acme:", s->name, s->node->thumbprint);
        put_entry(out, "has:", s->name, version);
        put_entry(out, "ready:", s->name,
                  version != NULL && s->node->is_everywhere ? "1" : NULL);
        if (out_list != NULL && version != NULL) {
            write_list_entry(s, out_list);
        }
    }
}

void hap_https_write(const struct hap_https *h,
                     bool has_tls,
                     struct mu_buf *out_list,
                     struct mu_buf *out_map)
{
    struct mu_map entries = {0};
    make_entries(h, has_tls, out_list, &entries);
    mu_map_foreach (e, &entries) {
        (void)mu_buf_printf(out_map, "%s %s\n", e->key, (const char *)e->value);
    }
    release_entries(&entries);
}

/* ---- reports ---- */

static const char *obstacle_of_site(const struct hap_site *s)
{
    const struct hap_https *h = s->owner;
    if (!h->knows_worker) {
        return "its HAProxy does not run";
    }
    if (!h->model->are_ports_changed && !h->model->has_https && h->awaited_count == 0) {
        return "its HTTPS port is not open. Take it from the app or process that has it, "
               "or change --gateway_https_port";
    }
    if (!h->model->are_ports_changed && !h->model->has_http &&
        s->node->thumbprint != NULL) {
        return "its HTTP port is not open. Free that port, or change --gateway_http_port";
    }
    if (s->node->is_console && !h->console.has_ca && !h->model->are_ports_changed) {
        return "it cannot verify the masters. Give its agent the cluster's CA as "
               "--ssl_ca_file";
    }
    return s->failure;
}

static void report_site(struct hap_site *s)
{
    const struct hap_https *h = s->owner;
    struct svc_line line = {.type = SVC_LINE_SITE, .id = s->name};
    if (s->node != NULL) {
        line.thumbprint = h->model->has_http ? get_live(h, "acme:", s->name) : NULL;
        line.version =
            get_live(h, "tls", "") != NULL && is_own_file(s) ? SVC_OWN_FILE : s->served;
        line.text = obstacle_of_site(s);
    }
    MU_AUTO_BUF(text, SVC_LINE_MAX);
    svc_encode_line(&text, &line);
    if (!plug_same_text(mu_buf_str(&text), s->reported)) {
        mu_text_set(&s->reported, mu_buf_str(&text));
        h->model->counted(h->model->counted_arg, &line);
    }
}

void hap_https_report_again(struct hap_https *h)
{
    mu_map_foreach (e, &h->sites) {
        free(mu_steal(&((struct hap_site *)e->value)->reported));
        h->has_work = true;
    }
}

/* ---- commands ---- */

static void destroy_site(struct hap_site *s)
{
    drop_fresh(s);
    svc_node_destroy(s->node);
    free(s->path);
    free(s->stored);
    free(s->served);
    free(s->sent);
    free(s->failure);
    free(s->reported);
    free(mu_map_remove(&s->owner->sites, s->name));
}

static void write_certificate(struct hap_site *s, struct mu_buf *out)
{
    (void)mu_buf_printf(out, "new ssl cert %s\nset ssl cert %s <<\n", s->path, s->path);
    if (s->fresh != NULL) {
        (void)mu_buf_puts(out, s->fresh_text);
    } else {
        read_key_file(s, out);
    }
    /* A failed transaction would stay, and stand in the way of all other names. */
    (void)mu_buf_printf(out, "\ncommit ssl cert %s\nabort ssl cert %s\n", s->path,
                        s->path);
    if (s->served == NULL) {
        (void)mu_buf_puts(out, "add ssl crt-list " HAP_CERTIFICATES " <<\n");
        write_list_entry(s, out);
        (void)mu_buf_putc(out, '\n');
    }
    mu_text_set(&s->sent, s->fresh != NULL ? s->fresh : s->stored);
    s->owner->sent = s;
}

/* `out` gets at most one certificate, so that a refusal has one cause. */
static void tend_site(struct hap_site *s, struct mu_buf *out)
{
    const char *best = s->fresh != NULL ? s->fresh : s->stored;
    if (best != NULL && !plug_same_text(best, s->served) && out->len == 0) {
        write_certificate(s, out);
    } else if (s->pause_ticks > 0 || s->request != NULL) {
        return;
    } else if (s->fresh != NULL && plug_same_text(s->fresh, s->served)) {
        store_fresh(s);
    } else if (s->node->version != NULL && !plug_same_text(s->node->version, best)) {
        fetch_key(s);
    }
}

static void write_map_changes(struct hap_https *h, bool has_tls, struct mu_buf *out)
{
    struct mu_map wanted = {0};
    make_entries(h, has_tls, NULL, &wanted);
    if (!plug_same_text(h->console.address, get_live(h, "console", ""))) {
        hap_console_write_move(&h->console, out);
    }
    mu_map_foreach (e, &wanted) {
        const char *live = mu_map_get(&h->live, e->key);
        if (!plug_same_text(live, e->value)) {
            (void)mu_buf_printf(out, "%s map " HAP_SITES_MAP " %s %s\n",
                                live != NULL ? "set" : "add", e->key,
                                (const char *)e->value);
        }
    }
    mu_map_foreach (e, &h->live) {
        bool is_gone = mu_map_get(&wanted, e->key) == NULL;
        /* HAProxy 2.6 cannot delete the first certificate of a list. */
        if (is_gone && strncmp(e->key, "has:", 4) == 0) {
            h->needs_reload = true;
        } else if (is_gone) {
            (void)mu_buf_printf(out, "del map " HAP_SITES_MAP " %s\n", e->key);
        }
    }
    release_entries(&h->live);
    h->live = wanted;
}

char *hap_https_ask(struct hap_https *h)
{
    MU_AUTO_BUF(out, SITE_TEXTS_MAX);
    h->has_work &= h->model->is_gateway;
    h->sent = NULL;
    h->is_changing = false;
    if (!h->has_work || !h->knows_worker) {
        return h->has_work ? plug_strdup("show map " HAP_SITES_MAP "\n") : NULL;
    }
    bool has_tls = get_live(h, "tls", "") != NULL;
    bool has_map = get_live(h, "no map", "") == NULL;
    mu_map_foreach_safe (e, &h->sites) {
        struct hap_site *s = e->value;
        if (s->node != NULL && has_tls && !h->needs_reload && !is_own_file(s)) {
            tend_site(s, &out);
        }
        if (out.len == 0) {
            report_site(s);
        }
        if (out.len == 0 && s->node == NULL) {
            h->needs_reload |= s->served != NULL;
            h->must_sweep = true;
            destroy_site(s);
        }
    }
    if (out.len == 0 && has_map) {
        write_map_changes(h, has_tls, &out);
    }
    if (h->must_sweep) {
        h->must_sweep = false;
        sweep_key_files(h);
    }
    h->has_work = out.len > 0;
    h->knows_worker = out.len == 0; /* until the answer has come */
    h->is_changing = out.len > 0;
    return out.len > 0 ? mu_buf_take(&out) : NULL;
}

static void learn_sites(struct hap_https *h, char *answer)
{
    release_entries(&h->live);
    /* The worker of an older agent lacks it, until the reload. */
    put_entry(&h->live, "no map", "", strstr(answer, "Unknown map"));
    for (char *line; (line = hap_next_line(&answer)) != NULL;) {
        char *f[3];
        if (hap_split(line, ' ', f, 3) == 3 && strncmp(f[0], "0x", 2) == 0) {
            put_entry(&h->live, "", f[1], f[2]);
        }
    }
    mu_map_foreach (e, &h->sites) {
        mu_text_set(&((struct hap_site *)e->value)->served, get_live(h, "has:", e->key));
    }
}

static void take_verdict(struct hap_site *s, const char *answers)
{
    const char *committed = strstr(answers, "Success!");
    if (committed != NULL &&
        (s->served != NULL || strstr(committed + 1, "Success!") != NULL)) {
        mu_text_set(&s->served, s->sent);
        s->owner->host->log(s->owner->host, MU_INFO, "the gateway serves a certificate",
                            "name=%s version=%s", s->name, s->served);
        if (s->fresh != NULL && plug_same_text(s->fresh, s->sent)) {
            store_fresh(s); /* at once, because a reload may follow */
        }
    } else if (strstr(answers, "ongoing transaction is about") != NULL ||
               strstr(answers, "already exists in") != NULL) {
        s->owner->needs_reload = true; /* an earlier agent has died among its commands */
    } else if (s->fresh != NULL && plug_same_text(s->fresh, s->sent)) {
        drop_fresh(s);
        /* HAProxy's own words stay out, because they may quote the command. */
        fail_site(s, REFUSAL_PAUSE_TICKS, "its HAProxy refuses the certificate",
                  "it needs a chain, and the matching key of a safe length");
    } else if (plug_same_text(s->stored, s->sent)) {
        free(mu_steal(&s->stored));
    }
}

bool hap_https_take(struct hap_https *h, char *answers)
{
    if (strstr(answers, "\n> ") == NULL) {
        return false;
    }
    if (h->sent != NULL) {
        take_verdict(h->sent, answers);
    } else if (!h->is_changing) {
        learn_sites(h, answers);
    }
    h->knows_worker = true;
    return true;
}

/* ---- the owner's other calls ---- */

void hap_https_node_changed(struct hap_https *h,
                            const struct svc_node *before,
                            const struct svc_node *after)
{
    const struct svc_node *n = after != NULL ? after : before;
    h->must_sweep |= n->kind == SVC_ALL_SITES;
    if (n->kind != SVC_SITE || !h->model->is_gateway) {
        return;
    }
    struct hap_site *s = mu_map_get(&h->sites, n->name);
    if (s == NULL) {
        s = PLUG_NEW(struct hap_site);
        *s = (struct hap_site){.owner = h,
                               .name = mu_map_add(&h->sites, n->name, s),
                               .path = plug_format("%s/%s", h->keys_dir, n->name),
                               .served = plug_strdup(get_live(h, "has:", n->name))};
        read_key_file(s, NULL);
    }
    if (s->node == NULL || after == NULL ||
        !plug_same_text(s->node->version, after->version)) {
        drop_fresh(s);
        free(mu_steal(&s->failure));
        s->pause_ticks = 0;
    }
    h->model->are_ports_changed |= hap_console_follow(&h->console, n->name, after) ||
                                   s->node == NULL || after == NULL;
    svc_node_destroy(s->node);
    s->node = after != NULL ? svc_node_clone(after) : NULL;
    h->has_work = true;
}

void hap_https_tick(struct hap_https *h)
{
    MU_AUTO_BUF(names, SITE_TEXTS_MAX);
    mu_map_foreach (e, &h->sites) {
        struct hap_site *s = e->value;
        h->has_work |= s->pause_ticks > 0 && --s->pause_ticks == 0;
        if (s->await_ticks > 1) {
            s->await_ticks--;
        } else {
            stop_awaiting(s);
        }
        if (h->files->all.count > 0 && s->stored != NULL) {
            (void)mu_buf_printf(&names, "%s ", s->name);
        }
    }
    h->model->are_ports_changed |=
        hap_certificates_set_others(h->files, mu_buf_str(&names));
    h->model->are_ports_changed |= hap_console_copy_ca(&h->console, h->files->dir);
}

void hap_https_forget_worker(struct hap_https *h, bool has_ended)
{
    release_entries(&h->live);
    h->knows_worker = h->needs_reload = false;
    h->has_work = true;
    mu_map_foreach (e, &h->sites) {
        free(mu_steal(&((struct hap_site *)e->value)->served));
        if (has_ended) {
            report_site(e->value);
        }
    }
}

bool hap_https_has_keys(const struct hap_https *h)
{
    mu_map_foreach (e, &h->sites) {
        if (((const struct hap_site *)e->value)->stored != NULL) {
            return true;
        }
    }
    return false;
}

bool hap_https_blame(struct hap_https *h, const char *alert)
{
    bool is_news = hap_console_blame(&h->console, alert);
    const char *at = strstr(alert, "/" HAP_KEYS_DIR "/");
    if (at != NULL) {
        at += strlen("/" HAP_KEYS_DIR "/");
        size_t len = strcspn(at, "' ");
        /* HAProxy also looks for a missing key in NAME.key. */
        struct hap_site *s = mu_map_get_len(&h->sites, at, len);
        s = s == NULL && len > 4 ? mu_map_get_len(&h->sites, at, len - 4) : s;
        if (s != NULL && s->stored != NULL) {
            free(mu_steal(&s->stored));
            fail_site(s, 0, "its copy of the certificate is damaged",
                      "it fetches another");
            h->has_work = is_news = true;
        }
    }
    return is_news;
}

void hap_https_release(struct hap_https *h)
{
    mu_map_foreach_safe (e, &h->sites) {
        destroy_site(e->value);
    }
    mu_map_release(&h->sites);
    release_entries(&h->live);
    hap_console_release(&h->console);
}
