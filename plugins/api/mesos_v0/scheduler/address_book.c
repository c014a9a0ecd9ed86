/* See address_book.h. Each record is one entry, as a JSON object. */
#include "scheduler/address_book.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/vec.h"
#include "codec/message_json.h"

struct v0_book {
    const struct mu_host *host;
    char *path;
    struct mu_journal *journal; /* NULL: not open */
    v0_entry_cb found;          /* NULL after the start */
    v0_list_cb list;
    mu_cb written;
    void *arg;
    struct mu_timer *turn;
    unsigned writes; /* number of unfinished writes */
    bool is_changed; /* since the last write began */
    mu_cb closed_cb;
    void *closed_arg;
};

struct records {
    MU_VEC(struct mu_slice) list; /* owns the bytes */
};

static void encode(void *arg, const struct v0_entry *entry)
{
    struct records *records = arg;
    struct mu_buf text;
    struct mu_jw w;
    /* The size of a framework's info is limited to far less than
     * MU_JOURNAL_RECORD_MAX. */
    mu_buf_init(&text, MU_JOURNAL_RECORD_MAX);
    mu_jw_init(&w, &text);
    mu_jw_object_begin(&w);
    mu_jw_kv_string(&w, "driver", entry->driver->text);
    mu_jw_kv_string(&w, "master", entry->master->text);
    mu_jw_key(&w, "framework");
    framework_info_encode(&w, entry->framework);
    mu_jw_object_end(&w);
    size_t len = text.len;
    MU_VEC_PUSH_ZERO(&records->list);
    records->list.v[records->list.count - 1] = (struct mu_slice){mu_buf_take(&text), len};
}

static bool decode_address(struct mu_jr *r,
                           const struct mu_jv *o,
                           const char *key,
                           struct v0_address *out)
{
    const char *text = mu_jr_string(r, o, key);
    return text != NULL && v0_address_parse(text, out, NULL) == 0;
}

/* An entry that this version cannot read is left out. */
static void on_record(void *arg, const void *data, size_t len)
{
    const struct v0_book *b = arg;
    struct mu_error err;
    struct mu_jr r = {.err = &err};
    mu_auto_jv struct mu_jv *o = mu_jr_load(&r, data, len, MU_JOURNAL_RECORD_MAX);
    const struct mu_jv *info = o != NULL ? mu_jr_object(&r, o, "framework") : NULL;
    if (info == NULL || b->found == NULL) {
        return;
    }
    struct v0_address driver, master;
    struct mu_framework_info framework;
    framework_info_decode(&r, info, &framework);
    if (decode_address(&r, o, "driver", &driver) &&
        decode_address(&r, o, "master", &master) && r.status == 0 &&
        !MU_ID_EMPTY(framework.id)) {
        b->found(b->arg, &(struct v0_entry){&driver, &master, &framework});
    }
    mu_framework_info_release(&framework);
}

static void warn(const struct v0_book *b, const char *why)
{
    b->host->log(
        b->host, MU_WARN,
        "the file with the addresses of drivers cannot be used: after each restart of "
        "this master, restart the schedulers that name it by host:port",
        "path=%s error=%s", b->path, why);
}

static void open_file(struct v0_book *b)
{
    struct mu_error err;
    int status = b->host->journal_open(b->host, b->path, on_record, b, &b->journal, &err);
    if (status < 0) {
        warn(b, err.text);
    }
    if (status == MU_E_CORRUPT) {
        (void)unlink(b->path); /* if this fails, the next attempt warns again */
    }
}

static void on_written(void *arg, int status)
{
    struct v0_book *b = arg;
    b->writes--;
    if (status < 0) {
        warn(b, mu_strerror(status));
    }
    if (b->writes == 0) {
        b->written(b->arg);
    }
    if (b->is_changed) {
        v0_book_changed(b);
    }
}

static void write_file(struct v0_book *b)
{
    struct records records = {0};
    b->is_changed = false;
    b->list(b->arg, encode, &records);
    if (b->journal == NULL && records.list.count > 0) {
        open_file(b);
    }
    if (b->journal != NULL) {
        int status = b->host->journal_rewrite(b->journal, records.list.v,
                                              records.list.count, on_written, b);
        b->writes += status == 0 ? 1 : 0;
        if (status < 0) {
            warn(b, mu_strerror(status));
        }
    }
    for (size_t i = 0; i < records.list.count; i++) {
        free((void *)(uintptr_t)records.list.v[i].data);
    }
    free(records.list.v);
    if (b->writes == 0) {
        b->written(b->arg);
    }
}

static void on_turn(void *arg)
{
    struct v0_book *b = arg;
    b->turn = NULL;
    write_file(b);
}

void v0_book_changed(struct v0_book *b)
{
    if (b == NULL) {
        return;
    }
    /* All changes that happen during one write are stored together by the next write. */
    b->is_changed = true;
    if (b->turn == NULL && b->writes == 0) {
        b->turn = b->host->timer_start(b->host, 0, on_turn, b);
    }
}

struct v0_book *v0_book_open(const struct mu_host *host,
                             uint32_t port,
                             v0_entry_cb found,
                             v0_list_cb list,
                             mu_cb written,
                             void *arg)
{
    if (host->work_dir(host) == NULL) {
        return NULL;
    }
    struct v0_book *b = MU_NEW(struct v0_book);
    *b = (struct v0_book){
        .host = host, .found = found, .list = list, .written = written, .arg = arg};
    /* A driver identifies its master by address and port. To the drivers, a master on
     * another port is a different master, so each port has its own file. */
    b->path = mu_xasprintf("%s/drivers-%u.journal", host->work_dir(host), port);
    if (access(b->path, F_OK) == 0) {
        open_file(b);
    }
    b->found = NULL;
    return b;
}

static void on_closed(void *arg)
{
    struct v0_book *b = arg;
    mu_cb cb = b->closed_cb;
    void *cb_arg = b->closed_arg;
    free(b->path);
    free(b);
    cb(cb_arg);
}

void v0_book_close(const struct mu_host *host, struct v0_book *b, mu_cb cb, void *arg)
{
    if (b == NULL) {
        (void)host->timer_start(host, 0, cb, arg); /* never cancelled */
        return;
    }
    host->timer_cancel(host, mu_steal(&b->turn));
    if (b->is_changed) {
        write_file(b);
    }
    b->closed_cb = cb;
    b->closed_arg = arg;
    if (b->journal != NULL) {
        host->journal_close(b->journal, on_closed, b);
    } else {
        (void)host->timer_start(host, 0, on_closed, b); /* never cancelled */
    }
}
