/* See copies.h. */
#include "copies.h"

#include <errno.h>

#include <muster/buf.h>

#include "join/secure_dir.h"
#include "shapes.h"
#include "system/file.h"

#define POLICY_KEY "policy"

enum { RETRY_MS = 2000, BOOK_BYTES_MAX = 256 * 1024 * 1024 };

static void
end_write(struct identities *s, struct idn_copy *c, int status, const char *why)
{
    c->is_writing = false;
    if (status < 0) {
        (void)mu_fail(&c->trouble, status, "%s", why);
        c->due_ms = idn_now(s) + RETRY_MS;
    } else {
        c->trouble.code = 0;
        c->serial = c->writing_serial;
    }
    idn_wake(s);
}

static bool is_due(const struct identities *s, const struct idn_copy *c)
{
    return !c->is_writing && c->serial != s->book.serial && idn_now(s) >= c->due_ms;
}

/* ---- the file ---- */

static char *path_of_book(const struct identities *s)
{
    return mu_xasprintf("%s/" SECURE_DIR_HOSTS, s->dir);
}

static void read_book(struct identities *s)
{
    mu_auto_free char *path = path_of_book(s);
    mu_auto_free char *text = NULL;
    struct mu_error err;
    int rc = file_read_text(path, BOOK_BYTES_MAX, &text, &err);
    if (rc == 0 && strcmp(text, SECURE_DIR_NO_HOSTS) == 0) {
        /* With the lowest stamps, so that all that a master has seen wins. */
        idn_book_set(&s->book, &s->book.policy.masters, IDN_MASTERS_ABLE, 0);
        idn_book_set(&s->book, &s->book.policy.shared, IDN_SHARED_UNUSED, 0);
        return;
    }
    for (char *rest = text; rest != NULL;) {
        const char *line = strsep(&rest, "\n");
        if (!idn_book_merge(&s->book, line, strlen(line))) {
            rc = mu_fail(&err, MU_E_CORRUPT, "a line cannot be read");
        }
    }
    s->file.serial = rc == 0 ? s->book.serial : 0;
    if (rc < 0 && rc != -ENOENT) {
        s->host->log(s->host, MU_WARN,
                     "the list of hosts' credentials is damaged, and is filled again "
                     "from the leader's store",
                     "file=%s error=%s", path, err.text);
    }
}

struct saving {
    struct identities *s;
    char *path;
    struct mu_buf text;
    int status;
    struct mu_error err;
};

static void save_on_worker(void *arg)
{
    struct saving *v = arg;
    v->status = file_write_text(v->path, mu_buf_str(&v->text), 0600, &v->err);
}

static void on_saved(void *arg)
{
    mu_auto_free struct saving *v = arg;
    struct identities *s = v->s;
    if (v->status < 0 && s->file.trouble.code == 0) {
        s->host->log(s->host, MU_WARN,
                     "this master cannot write its list of hosts' credentials",
                     "error=%s", v->err.text);
    }
    end_write(s, &s->file, v->status, v->err.text);
    mu_buf_release(&v->text);
    free(v->path);
}

static void save_book(struct identities *s)
{
    struct saving *v = MU_NEW(struct saving);
    mu_auto_free char *policy = idn_policy_encode(&s->book.policy);
    v->s = s;
    v->path = path_of_book(s);
    mu_buf_init(&v->text, BOOK_BYTES_MAX);
    (void)mu_buf_printf(&v->text, "%s\n", policy);
    mu_map_foreach (e, &s->book.records) {
        (void)mu_buf_printf(&v->text, "%s\n",
                            ((const struct idn_record *)e->value)->line);
    }
    s->file.is_writing = true;
    s->file.writing_serial = s->book.serial;
    /* The file is written whole, so pause for a millisecond for each record. */
    s->file.due_ms = idn_now(s) + s->book.records.count;
    plug_jobs_work(&s->jobs, save_on_worker, on_saved, v);
}

/* ---- the store ---- */

static bool on_stored_entry(void *arg, const char *key, const char *value, size_t len)
{
    struct identities *s = arg;
    const struct idn_record *own = mu_map_get(&s->book.records, key);
    /* A new leader knows nearly all records, and has no time to parse them. */
    return (own != NULL && strcmp(own->line, value) == 0) ||
           idn_book_merge(&s->book, value, len);
}

static void on_store_loaded(void *arg, bool is_restored)
{
    struct identities *s = arg;
    (void)is_restored; /* a merge cannot bring back what was revoked */
    s->stored = (struct idn_copy){0};
    (void)plug_records_load(&s->records, "", on_stored_entry, s,
                            "the record of a host cannot be read");
    idn_wake(s);
}

static void on_store_lost(void *arg)
{
    struct identities *s = arg;
    s->stored = (struct idn_copy){0};
}

static void on_committed(void *arg, int status, const char *text)
{
    struct identities *s = arg;
    end_write(s, &s->stored, status, text != NULL ? text : mu_strerror(status));
}

static void add_if_changed(struct identities *s,
                           struct plug_batch *c,
                           const char *key,
                           const char *line)
{
    struct mu_slice stored;
    if (plug_records_get(&s->records, key, &stored, NULL) != 1 ||
        strcmp(stored.data, line) != 0) {
        plug_batch_put_bytes(c, key, line, strlen(line));
    }
}

static void commit_changes(struct identities *s)
{
    struct plug_batch c = {0};
    mu_auto_free char *policy = idn_policy_encode(&s->book.policy);
    const struct mu_map_entry *e = idn_book_since(&s->book, s->stored.serial);
    for (; e != NULL && c.count < IDN_BATCH; e = e->next) {
        add_if_changed(s, &c, e->key, ((const struct idn_record *)e->value)->line);
    }
    add_if_changed(s, &c, POLICY_KEY, policy);
    s->stored.is_writing = true;
    s->stored.writing_serial = idn_book_serial_before(&s->book, e);
    if (c.count > 0) {
        plug_records_commit(&s->records, &c, on_committed, s);
    } else {
        end_write(s, &s->stored, 0, "");
    }
}

/* ---- both ---- */

int idn_copies_open(struct identities *s, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {
        {POLICY_KEY, PLUG_FIELDS(POLICY)}, {"", PLUG_FIELDS(CREDENTIAL)}, {0}};
    const struct plug_records_user user = {
        .kinds = kinds, .loaded = on_store_loaded, .lost = on_store_lost};
    read_book(s);
    return plug_records_open(&s->records, s->host, &user, s, err);
}

void idn_copies_step(struct identities *s)
{
    if (is_due(s, &s->file)) {
        save_book(s);
    }
    if (s->records.is_loaded && is_due(s, &s->stored)) {
        commit_changes(s);
    }
}

void idn_copies_close(struct identities *s)
{
    plug_records_close(&s->records);
    s->file.due_ms = 0;
    idn_copies_step(s);
}
