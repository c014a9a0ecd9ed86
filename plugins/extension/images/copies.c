/* See copies.h. */
#include "copies.h"

#include <inttypes.h>

#include "interfaces/seats.h"
#include "kit/alloc.h"

#define HAVE_PATH IMG_PATH "/masters/have"
#define WANTED_PATH IMG_PATH "/masters/wanted"
#define ROOM_LINE "room "
enum { RECHECK_MS = 5000, MISSES_MAX = 32 };

struct peer {
    struct img_copies *of;
    struct mu_map blobs; /* as of its last answer */
    uint64_t serial, fetched_pieces;
    uint64_t capacity_bytes; /* UINT64_MAX: it has not said that */
    bool is_listed, is_present, is_asked, has_answered, is_behind;
    struct mu_error trouble;
};

static uint64_t now_of(const struct img_copies *c)
{
    return c->env->host->now_ms(c->env->host);
}

/* ---- lists of blobs ---- */

static void release_blobs(struct mu_map *blobs)
{
    mu_map_foreach (e, blobs) {
        free(e->value);
    }
    mu_map_release(blobs);
}

static void read_blobs(const char *text, struct mu_map *out)
{
    release_blobs(out);
    while ((text = strchr(text, '\n')) != NULL &&
           strspn(++text, "0123456789abcdef") == IMG_HEX && text[IMG_HEX] == ' ') {
        struct img_blob *b = PLUG_NEW(struct img_blob);
        memcpy(b->hex, text, IMG_HEX);
        b->size = img_scan(&(const char *){text + IMG_HEX + 1});
        free(mu_map_put(out, b->hex, b));
    }
}

static void
reply_text(struct img_copies *c, struct mu_http_exchange *x, struct mu_buf *text)
{
    static const struct mu_http_header type = {"Content-Type",
                                               "application/octet-stream"};
    c->env->host->http_reply(x, mu_buf_ok(text) ? 200 : 500, &type, 1, text->data,
                             text->len);
    mu_buf_release(text);
}

/* ---- the other masters ---- */

struct roll {
    struct img_copies *c;
    const struct plug_seats *seats;
    char self[64];
    bool is_for_peers;
    struct mu_strings others, leader; /* those that are present */
    size_t quorum;
};

static void note_self(void *arg, const void *data)
{
    struct roll *r = arg;
    const struct mu_master_row *row = data;
    (void)snprintf(r->self, sizeof(r->self), "%s", row->id != NULL ? row->id : "");
}

static void note_master(void *arg, const void *data)
{
    struct roll *r = arg;
    const struct mu_member_row *row = data;
    const struct mu_member *m = row->member;
    mu_auto_free char *address = plug_master_address(m);
    if (address == NULL || (m->id != NULL && strcmp(m->id, r->self) == 0)) {
        return;
    }
    const char *own = r->c->env->host->master_address(r->c->env->host);
    bool is_seated = r->seats == NULL;
    for (size_t i = 0; r->seats != NULL && i < r->seats->count; i++) {
        is_seated = is_seated || strcmp(r->seats->v[i].address, address) == 0;
    }
    if (!is_seated || (own != NULL && strcmp(own, address) == 0)) {
        return;
    }
    if (row->state != MU_MEMBER_AWAY) {
        mu_strings_add(&r->others, address);
    }
    if (row->state == MU_MEMBER_LEADS) {
        mu_strings_add(&r->leader, address);
    }
    if (r->is_for_peers) {
        struct peer *p = mu_map_get(&r->c->peers, address);
        if (p == NULL) {
            p = PLUG_NEW(struct peer);
            p->of = r->c;
            p->capacity_bytes = UINT64_MAX;
            (void)mu_map_put(&r->c->peers, address, p);
        }
        p->is_listed = true;
        p->is_present = p->is_present || row->state != MU_MEMBER_AWAY;
    }
}

static void roll_call(struct img_copies *c, bool is_for_peers, struct roll *out)
{
    const struct mu_core *core = c->env->core;
    *out = (struct roll){
        .c = c, .seats = plug_seats_find(c->env->host), .is_for_peers = is_for_peers};
    (void)core->query(core, MU_Q_MASTER, NULL, note_self, out);
    (void)core->query(core, MU_Q_MASTERS, NULL, note_master, out);
}

static void roll_release(struct roll *r)
{
    mu_strings_release(&r->others);
    mu_strings_release(&r->leader);
}

void img_copies_find_leader(struct img_copies *c, struct mu_strings *out)
{
    struct roll r;
    roll_call(c, false, &r);
    mu_strings_copy(out, &r.leader);
    roll_release(&r);
}

/* ---- fetching ---- */

static void fetch_piece(struct img_copies *c);

/* The next step tries another blob, and another master first. */
static void fail_fetch(struct img_copies *c, const char *why)
{
    if (c->trouble.code == 0 && !c->env->is_stopping) {
        c->env->host->log(c->env->host, MU_WARN,
                          "this master cannot copy a blob of an image",
                          "blob=%s reason=%s", c->fetching.hex, why);
    }
    (void)mu_fail(&c->trouble, MU_E_UNAVAILABLE, "%s", why);
    struct img_blob *b = mu_map_remove(&c->wanted, c->fetching.hex);
    if (b != NULL) {
        (void)mu_map_put(&c->wanted, b->hex, b);
    }
    c->turn += c->env->host->random(c->env->host) % 2 + 1;
    c->fetching.size = 0;
}

static void on_piece_written(void *arg, int status, struct mu_slice why)
{
    struct img_copies *c = arg;
    free(mu_steal(&c->piece));
    if (status < 0) {
        fail_fetch(c, why.data);
        return;
    }
    c->trouble.code = 0;
    c->fetched_pieces++;
    c->progress_ms = now_of(c);
    fetch_piece(c);
}

static void on_piece(void *arg, const char *from, const struct mu_http_answer *answer)
{
    struct img_copies *c = arg;
    uint64_t offset = img_shelf_offset(c->shelf, &c->fetching, NULL);
    (void)from;
    if (answer->status != 200) {
        fail_fetch(c, answer->status == 404 ? "no master that answers has the blob"
                                            : img_failure(answer));
        /* Lost blobs must not hold up the others. */
        if (answer->status == 404 && ++c->misses < MISSES_MAX &&
            c->misses < c->wanted.count) {
            fetch_piece(c);
        }
    } else if (answer->body_len == 0 || offset + answer->body_len > c->fetching.size) {
        fail_fetch(c, "the other master's blob has another size");
    } else {
        c->piece = plug_copy(answer->body, answer->body_len);
        img_shelf_write(c->shelf, &c->fetching, NULL, offset,
                        (struct mu_slice){c->piece, answer->body_len}, on_piece_written,
                        c);
    }
}

static void fetch_piece(struct img_copies *c)
{
    struct mu_error err;
    struct roll r;
    c->fetching.size = 0;
    for (struct mu_map_entry *e = c->wanted.first; e != NULL && c->fetching.size == 0;
         e = e->next) {
        if (!img_shelf_has(c->shelf, e->value)) {
            c->fetching = *(const struct img_blob *)e->value;
        }
    }
    if (c->fetching.size == 0) {
        c->trouble.code = 0;
        return;
    }
    if (img_shelf_load_hash(&err) < 0) {
        fail_fetch(c, err.text);
        return;
    }
    roll_call(c, false, &r);
    if (r.others.count > 1) {
        char *first = r.others.v[c->turn % r.others.count];
        r.others.v[c->turn % r.others.count] = r.others.v[0];
        r.others.v[0] = first;
    }
    mu_auto_free char *path =
        plug_format(IMG_FOR_MASTERS "%s?offset=%" PRIu64, c->fetching.hex,
                    img_shelf_offset(c->shelf, &c->fetching, NULL));
    img_get(c->env, &r.others, path, on_piece, c);
    roll_release(&r);
}

/* ---- room ---- */

static uint64_t own_limit(const struct img_copies *c)
{
    uint64_t capacity_bytes = c->shelf->capacity_bytes;
    return capacity_bytes < c->env->size_bytes ? capacity_bytes : c->env->size_bytes;
}

static bool fits_on_majority(const struct img_copies *c, uint64_t bytes)
{
    size_t count = 1;
    mu_map_foreach (e, &c->peers) {
        const struct peer *p = e->value;
        count += p->is_present && p->capacity_bytes >= bytes;
    }
    return count >= c->majority;
}

uint64_t img_copies_limit(const struct img_copies *c)
{
    /* Without a majority, no push ends, however much room it gets. */
    if (fits_on_majority(c, own_limit(c)) || !fits_on_majority(c, 0)) {
        return own_limit(c);
    }
    uint64_t limit_bytes = 0;
    mu_map_foreach (e, &c->peers) {
        const struct peer *p = e->value;
        if (p->capacity_bytes > limit_bytes && fits_on_majority(c, p->capacity_bytes)) {
            limit_bytes = p->capacity_bytes;
        }
    }
    return limit_bytes;
}

uint64_t img_copies_sweep(struct img_copies *c, uint64_t coming_bytes)
{
    uint64_t bytes = img_shelf_bytes(c->shelf) + coming_bytes, freed_bytes = 0;
    mu_map_foreach (e, &c->wanted) {
        const struct img_blob *b = e->value;
        bytes += img_shelf_has(c->shelf, b) ? 0 : b->size;
    }
    if (!c->may_sweep || bytes <= own_limit(c)) {
        return 0;
    }
    struct mu_map of_pushes = {0};
    mu_map_foreach (e, &c->shelf->files) {
        if (e->key[IMG_HEX] != '\0') {
            mu_auto_free char *hex = plug_copy(e->key, IMG_HEX);
            (void)mu_map_put(&of_pushes, hex, e->value);
        }
    }
    mu_map_foreach_safe (e, &c->shelf->files) {
        if (bytes - freed_bytes > own_limit(c) && e->key[IMG_HEX] == '\0' &&
            mu_map_get(&c->wanted, e->key) == NULL &&
            mu_map_get(&of_pushes, e->key) == NULL) {
            freed_bytes += ((const struct img_file *)e->value)->size;
            img_shelf_remove(c->shelf, e->key);
        }
    }
    mu_map_release(&of_pushes);
    return freed_bytes;
}

/* ---- the list of wanted blobs ---- */

static void take_wanted(struct img_copies *c)
{
    uint64_t now_ms = now_of(c);
    mu_map_foreach_safe (e, &c->shelf->files) {
        struct img_file *f = e->value;
        if (mu_map_get(&c->wanted, e->key) != NULL) {
            f->needed_ms = now_ms;
        } else if (now_ms - f->needed_ms > c->env->keep_ms &&
                   (c->may_sweep || e->key[IMG_HEX] != '\0')) {
            img_shelf_remove(c->shelf, e->key);
        }
    }
    (void)img_copies_sweep(c, 0);
    if (c->fetching.size == 0) {
        fetch_piece(c);
    }
}

/* A blob's day begins when the last record goes, however old the last list was. */
static void leave_wanted(struct img_copies *c)
{
    mu_map_foreach (e, &c->wanted) {
        struct img_file *f = mu_map_get(&c->shelf->files, e->key);
        if (f != NULL) {
            f->needed_ms = now_of(c);
        }
    }
    release_blobs(&c->wanted);
}

void img_wanted_begin(struct img_copies *c)
{
    leave_wanted(c);
    c->leads = true;
    c->serial = c->env->host->random(c->env->host) >> 8;
}

void img_wanted_add(struct img_copies *c, const struct img_image *image)
{
    for (size_t i = 0; i < image->count; i++) {
        const struct img_blob *b = &image->blobs[i];
        if (mu_map_get(&c->wanted, b->hex) == NULL) {
            (void)mu_map_put(&c->wanted, b->hex, plug_copy(b, sizeof(*b)));
        }
    }
}

void img_wanted_end(struct img_copies *c, bool may_sweep)
{
    c->may_sweep = may_sweep;
    take_wanted(c);
    img_copies_step(c);
}

static void
on_wanted(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct img_copies *c = arg;
    struct mu_buf text;
    (void)req;
    if (!c->leads) {
        plug_refuse(c->env->host, x, 503, "This master has not loaded the images.");
        return;
    }
    mu_buf_init(&text, IMG_TEXT_MAX);
    (void)mu_buf_printf(&text, "%" PRIu64 " %d\n", c->serial, c->may_sweep);
    mu_map_foreach (e, &c->wanted) {
        (void)mu_buf_printf(&text, "%s %" PRIu64 "\n", e->key,
                            ((const struct img_blob *)e->value)->size);
    }
    reply_text(c, x, &text);
}

static void
on_wanted_answer(void *arg, const char *from, const struct mu_http_answer *answer)
{
    struct img_copies *c = arg;
    const char *rest = answer->body;
    (void)from;
    c->is_asking = false;
    if (answer->status != 200) {
        (void)mu_fail(&c->trouble, MU_E_UNAVAILABLE, "it cannot ask the leader: %s",
                      img_failure(answer));
    } else if (!c->leads && !c->env->is_stopping) {
        c->serial = img_scan(&rest);
        c->may_sweep = strncmp(rest, " 1", 2) == 0;
        leave_wanted(c);
        read_blobs(answer->body, &c->wanted);
        take_wanted(c);
    }
}

/* ---- who has what ---- */

static void
on_have(void *arg, struct mu_http_exchange *x, const struct mu_http_request *req)
{
    struct img_copies *c = arg;
    struct mu_buf text;
    uint64_t serial;
    if (img_query_number(req, "serial", &serial) && serial != c->serial && !c->leads &&
        !c->is_asking && !c->env->is_stopping) {
        struct roll r;
        roll_call(c, false, &r);
        c->is_asking = true;
        img_get(c->env, &r.leader, WANTED_PATH, on_wanted_answer, c);
        roll_release(&r);
    }
    mu_buf_init(&text, IMG_TEXT_MAX);
    (void)mu_buf_printf(&text, "%" PRIu64 " %" PRIu64 " %s\n", c->serial,
                        c->fetched_pieces, c->trouble.code < 0 ? c->trouble.text : "");
    /* Only wanted blobs count, because no sweep removes them. */
    mu_map_foreach (e, &c->wanted) {
        const struct img_blob *b = e->value;
        if (img_shelf_has(c->shelf, b)) {
            (void)mu_buf_printf(&text, "%s %" PRIu64 "\n", b->hex, b->size);
        }
    }
    (void)mu_buf_printf(&text, ROOM_LINE "%" PRIu64 "\n", c->shelf->capacity_bytes);
    reply_text(c, x, &text);
}

static void
on_have_answer(void *arg, const char *from, const struct mu_http_answer *answer)
{
    struct peer *p = arg;
    const char *rest = answer->body;
    (void)from;
    p->is_asked = false;
    p->has_answered = answer->status == 200;
    p->is_behind = true;
    if (!p->has_answered) {
        (void)mu_fail(&p->trouble, MU_E_UNAVAILABLE, "%s",
                      answer->status == 404 ? "it lacks the extension images"
                                            : img_failure(answer));
        return;
    }
    p->serial = img_scan(&rest);
    rest += *rest == ' ';
    uint64_t pieces = img_scan(&rest);
    if (pieces != p->fetched_pieces) {
        p->fetched_pieces = pieces;
        p->of->progress_ms = now_of(p->of);
    }
    rest += *rest == ' ';
    (void)snprintf(p->trouble.text, sizeof(p->trouble.text), "%.*s",
                   (int)strcspn(rest, "\n"), rest);
    p->trouble.code = p->trouble.text[0] != '\0' ? MU_E_UNAVAILABLE : 0;
    p->has_answered = p->serial != 0; /* without a list, it names none of its blobs */
    read_blobs(answer->body, &p->blobs);
    const char *room = strstr(answer->body, "\n" ROOM_LINE);
    p->capacity_bytes =
        room != NULL ? img_scan(&(const char *){room + sizeof(ROOM_LINE)}) : UINT64_MAX;
    p->is_behind = p->blobs.count < p->of->wanted.count;
}

static void free_peer(struct peer *p)
{
    release_blobs(&p->blobs);
    free(p);
}

static void survey(struct img_copies *c)
{
    struct roll r;
    mu_map_foreach (e, &c->peers) {
        struct peer *p = e->value;
        p->is_listed = p->is_present = false;
    }
    roll_call(c, true, &r);
    int64_t quorum = mu_core_flag(c->env->core, "quorum").number;
    r.quorum = quorum > 0 ? (size_t)quorum : 0;
    mu_auto_free char *path = plug_format(HAVE_PATH "?serial=%" PRIu64, c->serial);
    c->masters = 1;
    mu_map_foreach_safe (e, &c->peers) {
        struct peer *p = e->value;
        char *address = e->key;
        c->masters += p->is_listed;
        if (!p->is_present) {
            p->has_answered = false;
            (void)mu_fail(&p->trouble, MU_E_UNAVAILABLE, "it is away");
        } else if (!p->is_asked &&
                   (p->serial != c->serial || p->is_behind || !p->has_answered)) {
            p->is_asked = true;
            img_get(c->env, &(struct mu_strings){.v = &address, .count = 1}, path,
                    on_have_answer, p);
        }
        if (!p->is_listed && !p->is_asked) {
            free_peer(mu_map_remove(&c->peers, e->key));
        }
    }
    /* A new leader does not know the masters that were away before its start. */
    c->majority = r.seats != NULL ? r.seats->voters / 2 + 1
                  : r.quorum > 1  ? r.quorum
                                  : (r.others.count + 1) / 2 + 1;
    size_t least = r.seats != NULL ? r.seats->count : 2 * c->majority - 1;
    c->masters = c->masters > least ? c->masters : least;
    roll_release(&r);
}

void img_copies_expire(struct img_copies *c)
{
    mu_map_foreach (e, &c->peers) {
        ((struct peer *)e->value)->is_behind = true;
    }
}

void img_copies_step(struct img_copies *c)
{
    if (c->env->is_stopping || (c->wanted.count == 0 && !c->may_sweep)) {
        return;
    }
    if (c->leads) {
        survey(c);
    }
    c->misses = 0;
    if (c->fetching.size == 0) {
        fetch_piece(c);
    }
    mu_map_foreach (e, &c->wanted) {
        const struct img_file *f = mu_map_get(&c->shelf->files, e->key);
        if (f != NULL && !c->shelf->is_checking &&
            (f->checked_ms == 0 || now_of(c) - f->checked_ms > c->env->keep_ms)) {
            img_shelf_check(c->shelf, e->key);
            break;
        }
    }
}

/* p is NULL for this master. */
static bool
has_image(const struct img_copies *c, const struct peer *p, const struct img_image *image)
{
    bool has = p == NULL || p->has_answered;
    for (size_t i = 0; has && i < image->count; i++) {
        has = p == NULL ? img_shelf_has(c->shelf, &image->blobs[i])
                        : mu_map_get(&p->blobs, image->blobs[i].hex) != NULL;
    }
    return has;
}

size_t img_copies_count(const struct img_copies *c, const struct img_image *image)
{
    size_t count = has_image(c, NULL, image);
    mu_map_foreach (e, &c->peers) {
        count += has_image(c, e->value, image);
    }
    return count;
}

bool img_copies_are_known(const struct img_copies *c)
{
    mu_map_foreach (e, &c->peers) {
        const struct peer *p = e->value;
        if (p->is_present && !p->has_answered && p->trouble.code == 0) {
            return false;
        }
    }
    return true;
}

static bool
is_kept(const struct img_copies *c, const struct img_blob *b, const char *without)
{
    const char *own = c->env->host->master_address(c->env->host);
    bool is =
        img_shelf_has(c->shelf, b) && (without == NULL || strcmp(own, without) != 0);
    mu_map_foreach (e, &c->peers) {
        const struct peer *p = e->value;
        is = is || (p->has_answered && mu_map_get(&p->blobs, b->hex) != NULL &&
                    (without == NULL || strcmp(e->key, without) != 0));
    }
    return is;
}

bool img_copies_suffice(const struct img_copies *c, const struct img_image *image)
{
    bool do_suffice = true;
    for (size_t i = 0; do_suffice && i < image->count; i++) {
        do_suffice = is_kept(c, &image->blobs[i], NULL);
    }
    return do_suffice;
}

bool img_copies_need(const struct img_copies *c,
                     const struct img_image *image,
                     const char *address)
{
    const struct peer *p = mu_map_get(&c->peers, address);
    for (size_t i = 0; i < image->count; i++) {
        const struct img_blob *b = &image->blobs[i];
        /* A master that is away may have what it had, and may come back. */
        bool may_have =
            is_kept(c, b, NULL) || (p != NULL && (mu_map_get(&p->blobs, b->hex) != NULL ||
                                                  (p->is_present && !p->has_answered)));
        if (may_have && !is_kept(c, b, address)) {
            return true;
        }
    }
    return false;
}

void img_copies_explain(const struct img_copies *c,
                        const struct img_image *image,
                        struct mu_buf *out)
{
    if (!has_image(c, NULL, image)) {
        (void)mu_buf_printf(out, "; %s: %s", c->env->host->master_address(c->env->host),
                            c->trouble.code < 0 ? c->trouble.text : "it is copying");
    }
    mu_map_foreach (e, &c->peers) {
        const struct peer *p = e->value;
        if (!has_image(c, p, image)) {
            (void)mu_buf_printf(out, "; %s: %s", e->key,
                                p->trouble.text[0] != '\0' ? p->trouble.text
                                                           : "it is copying");
        }
    }
}

/* ---- giving pieces ---- */

struct reading {
    struct img_copies *c;
    struct mu_http_exchange *x;
};

static void on_piece_read(void *arg, int status, struct mu_slice data)
{
    struct reading *reading = arg;
    struct img_copies *c = reading->c;
    struct mu_buf others;
    struct roll r;
    roll_call(c, false, &r);
    mu_buf_init(&others, 4096);
    for (size_t i = 0; i < r.others.count; i++) {
        (void)mu_buf_printf(&others, "%s%s", i > 0 ? " " : "", r.others.v[i]);
    }
    const struct mu_http_header headers[] = {{"Content-Type", "application/octet-stream"},
                                             {IMG_OTHERS, mu_buf_str(&others)}};
    c->env->host->http_reply(reading->x, status == 0 ? 200 : 404, headers,
                             others.len > 0 ? 2 : 1, data.data, data.len);
    mu_buf_release(&others);
    roll_release(&r);
    free(reading);
}

void img_copies_on_read(void *arg,
                        struct mu_http_exchange *x,
                        const struct mu_http_request *req)
{
    struct img_copies *c = arg;
    const char *hex = req->params[0];
    uint64_t offset;
    if (strlen(hex) != IMG_HEX || strspn(hex, "0123456789abcdef") != IMG_HEX ||
        !img_query_number(req, "offset", &offset) || offset > IMG_SIZE_MAX) {
        plug_refuse(c->env->host, x, 400, "This route serves only masters and agents.");
        return;
    }
    if (c->env->is_stopping) {
        plug_refuse(c->env->host, x, 503, "This master is stopping.");
        return;
    }
    /* The reader refuses a damaged blob. Its next try must get another master's copy. */
    const struct img_file *f = mu_map_get(&c->shelf->files, hex);
    if (f != NULL && offset == 0 && now_of(c) - f->checked_ms > RECHECK_MS) {
        img_shelf_check(c->shelf, hex);
    }
    const struct reading reading = {c, x};
    img_shelf_read(c->shelf, hex, offset, on_piece_read,
                   plug_copy(&reading, sizeof(reading)));
}

int img_copies_serve(struct img_copies *c, struct mu_error *err)
{
    static const struct plug_route rows[] = {
        {"GET", IMG_FOR_MASTERS "{hex}", MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, img_copies_on_read},
        {"GET", HAVE_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_have},
        {"GET", WANTED_PATH, MU_ACTION_REGISTER_MASTERS,
         PLUG_AT_ANY_MASTER | PLUG_MASTER_PORT_ONLY, on_wanted},
    };
    const struct plug_route_table table = {PLUG_ROWS(rows), .arg = c};
    return plug_routes_add(&c->env->routes, &table, err);
}

void img_copies_release(struct img_copies *c)
{
    mu_map_foreach (e, &c->peers) {
        free_peer(e->value);
    }
    mu_map_release(&c->peers);
    release_blobs(&c->wanted);
}
