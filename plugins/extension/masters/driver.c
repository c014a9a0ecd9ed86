/* See driver.h. */
#include "driver.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "base/alloc.h"
#include "codec.h"
#include "join/roster_dir.h"
#include "survey.h"

/* No backup has this key. A restore brings back the apps, and not the masters. */
#define KEY "~roster"
/* As roster_encode() writes them. */
#define STORED_MASTER_FIELDS(F)                                                          \
    F(NUMBER_ID, id)                                                                     \
    F(TEXT, seat)                                                                        \
    F(NUMBER, replaces)                                                                  \
    F(TEXT, host)                                                                        \
    F(TEXT, address) F(NUMBER, port) F(TEXT, certificate) F(TEXT, client_address)
PLUG_SHAPE(STORED_MASTER, STORED_MASTER_FIELDS);
#define STORED_ROSTER_FIELDS(F)                                                          \
    F(NUMBER, format)                                                                    \
    F(NUMBER, epoch)                                                                     \
    F(NUMBER, serial)                                                                    \
    F(NUMBER, quorum) F(NUMBER, next_id) F(RECORD_LIST, members, STORED_MASTER)
PLUG_SHAPE(STORED_ROSTER, STORED_ROSTER_FIELDS);

/* For EAGER_MS after each change of the roster, more steps are likely. */
enum { PAUSE_MS = 1000, EAGER_PAUSE_MS = 200, EAGER_MS = 30000, STORE_MAX = 256 * 1024 };

static void settle(struct masters *m);

static void note_trouble(struct masters *m, const char *what, const char *why)
{
    char text[sizeof(m->trouble)];
    (void)snprintf(text, sizeof(text), "%s: %s", what, why);
    if (strcmp(text, m->trouble) != 0) {
        m->host->log(m->host, MU_WARN, "a change of the masters waits", "reason=%s",
                     text);
    }
    memcpy(m->trouble, text, sizeof(text));
}

/* ---- the roster on the disk ---- */

/* The id is not enough. A new list begins at 1 again, and `muster master recover` may go
 * on from a list that has not seen the last admissions. */
static bool has_self(const struct masters *m, const struct roster *r)
{
    const struct roster_member *row = roster_get(r, m->self);
    return row != NULL && strcmp(row->certificate, m->certificate) == 0;
}

void driver_adopt(struct masters *m, struct roster *r)
{
    if (r->count == 0 || (m->roster.count > 0 && !roster_is_newer(r, &m->roster))) {
        roster_release(r);
        return;
    }
    roster_release(&m->roster);
    m->roster = *r;
    *r = (struct roster){0};
    m->is_stored = m->is_installed = false;
    m->changed_ms = m->host->now_ms(m->host);
    m->seats = (struct plug_seats){.quorum = m->roster.quorum};
    for (; m->seats.count < m->roster.count; m->seats.count++) {
        const struct roster_member *member = &m->roster.members[m->seats.count];
        bool is_v6 = strchr(member->address, ':') != NULL;
        (void)snprintf(m->seats.v[m->seats.count].address, sizeof(m->seats.v[0].address),
                       is_v6 ? "[%s]:%u" : "%s:%u", member->address, member->port);
        m->seats.v[m->seats.count].votes = member->seat == ROSTER_VOTING;
        m->seats.v[m->seats.count].client_address = member->client_address;
        m->seats.voters += member->seat == ROSTER_VOTING;
    }
}

static void install_on_worker(void *arg)
{
    struct masters *m = arg;
    m->install.status = roster_dir_install(m->dir, &m->install.roster, &m->install.error);
}

static void on_installed(void *arg)
{
    struct masters *m = arg;
    m->is_installing = false;
    if (m->install.status < 0) {
        note_trouble(m, "the list of masters cannot be written", m->install.error.text);
    } else {
        m->trouble[0] = '\0';
        m->disk_epoch = m->install.roster.epoch;
        m->disk_serial = m->install.roster.serial;
        m->is_installed = !roster_is_newer(&m->roster, &m->install.roster);
    }
    roster_release(&m->install.roster);
    settle(m);
}

static void install(struct masters *m)
{
    if (!m->is_installed && !m->is_installing) {
        roster_release(&m->install.roster);
        roster_copy(&m->roster, &m->install.roster);
        /* The end of the next survey tries again. */
        m->is_installing =
            m->host->work(m->host, install_on_worker, on_installed, m) == 0;
    }
}

/* ---- the roster in the store ---- */

static void log_roster(const struct masters *m)
{
    struct mu_buf list;
    mu_buf_init(&list, 8192);
    for (size_t i = 0; i < m->roster.count; i++) {
        const struct roster_member *member = &m->roster.members[i];
        (void)mu_buf_printf(&list, "%s%s:%s", i > 0 ? "," : "", member->host,
                            roster_seat_name(member->seat));
    }
    m->host->log(m->host, MU_INFO, "the list of masters has changed",
                 "serial=%u quorum=%u masters=%s", m->roster.serial, m->roster.quorum,
                 mu_buf_str(&list));
    mu_buf_release(&list);
}

static void on_stored(void *arg, int status, const char *text)
{
    struct masters *m = arg;
    if (status < 0) {
        roster_release(&m->storing);
        if (m->stopped_cb == NULL) {
            note_trouble(m, "the list of masters cannot be stored", text);
        }
        return; /* the end of the next survey tries again */
    }
    bool is_newest = !roster_is_newer(&m->roster, &m->storing);
    driver_adopt(m, &m->storing);
    m->is_stored = is_newest;
    m->trouble[0] = '\0';
    log_roster(m);
    install(m);
    settle(m);
}

void driver_store(struct masters *m, struct roster *next)
{
    mu_auto_free char *text = masters_encode_roster(next);
    struct plug_batch batch = {0};
    plug_batch_put_bytes(&batch, KEY, text, strlen(text));
    m->storing = *next;
    *next = (struct roster){0};
    plug_records_commit(&m->records, &batch, on_stored, m);
}

static void on_loaded(void *arg, bool is_restored)
{
    struct masters *m = arg;
    struct mu_slice text;
    struct roster stored = {0};
    struct mu_error err;
    (void)is_restored;
    int found = plug_records_get(&m->records, KEY, &text, &err);
    if (found < 0) {
        return; /* the leadership has ended already */
    }
    if (found > 0 && masters_decode_roster(text.data, &stored, &err) < 0) {
        plug_records_damage(&m->records, err.text);
        return;
    }
    /* A master that was removed learns that from its peers. If they do not say so, the
     * stored roster is that of an ensemble whose files were deleted. */
    if (roster_is_newer(&stored, &m->roster) && !has_self(m, &stored)) {
        roster_release(&stored);
        plug_records_damage(&m->records, "its list of masters lacks the leader");
        return;
    }
    /* After the loss of the logs, or `muster master recover`, the disks are ahead. */
    bool is_newest = found > 0 && !roster_is_newer(&m->roster, &stored);
    driver_adopt(m, &stored);
    m->is_stored = is_newest;
    m->is_loaded = true;
}

static void on_lost(void *arg)
{
    struct masters *m = arg;
    m->is_loaded = m->surveys_as_leader = m->has_surveyed_as_leader = false;
    m->trouble[0] = '\0';
}

const char *driver_hindrance(const struct masters *m)
{
    return !m->is_loaded                ? "the leader has not loaded the store of plugins"
           : !m->has_surveyed_as_leader ? "the leader has not asked the other masters yet"
           : m->storing.count > 0 || !m->is_stored
               ? "the list of masters is not stored yet"
           : !m->is_installed ? "the list of masters is not on the leader's disk yet"
           : m->is_reconfiguring || !m->config.is_known
               ? "ZooKeeper has not responded yet"
               : NULL;
}

/* ---- steps ---- */

static void on_reconfigured(void *arg, const struct zks_answer *a)
{
    struct masters *m = arg;
    m->is_reconfiguring = false;
    if (a->rc == ZOK) {
        m->config = masters_decode_config(a->data);
        m->trouble[0] = '\0';
    } else if (m->stopped_cb == NULL) {
        note_trouble(m, "ZooKeeper has not changed its voters", zks_error_text(a->rc));
    }
}

/* With the version, ZooKeeper refuses a step that another leader has overtaken. */
static void reconfigure(struct masters *m, master_set servers)
{
    struct mu_buf list;
    mu_buf_init(&list, 8192);
    for (size_t i = 0; i < m->roster.count; i++) {
        if (servers & 1u << i) {
            mu_auto_free char *line = roster_format_server(&m->roster.members[i]);
            (void)mu_buf_printf(&list, "%s%s", list.len > 0 ? "," : "", line);
        }
    }
    if (m->trouble[0] == '\0') {
        m->host->log(m->host, MU_INFO, "changing the voters of ZooKeeper", "servers=%s",
                     mu_buf_str(&list));
    }
    m->is_reconfiguring = true;
    m->changed_ms = m->trouble[0] == '\0' ? m->host->now_ms(m->host) : m->changed_ms;
    zks_reconfig(m->zk, mu_buf_str(&list), m->config.version, on_reconfigured, m);
    mu_buf_release(&list);
}

/* systemd starts the master again, unless its settings say that it was removed. */
static void end_process(const struct masters *m, const char *why)
{
    m->host->log(m->host, MU_WARN, "this master ends", "reason=%s", why);
    (void)kill(getpid(), SIGTERM); /* a process may always signal itself */
}

static void on_handed_over(void *arg, const struct mu_command_result *result)
{
    (void)arg;
    (void)result; /* the next survey shows who leads */
}

static void take_step(struct masters *m, struct membership_step *step)
{
    const struct mu_command_request abdicate = {.struct_size = sizeof(abdicate),
                                                .type = MU_CMD_ABDICATE};
    switch (step->kind) {
    case MEMBERSHIP_STORE:
        driver_store(m, &step->next);
        break;
    case MEMBERSHIP_RECONFIG:
        reconfigure(m, step->servers);
        break;
    case MEMBERSHIP_HAND_OVER:
        if (m->core->submit(m->core, &abdicate, on_handed_over, NULL, NULL) ==
            MU_E_UNSUPPORTED) { /* the command belongs to the app scheduler */
            end_process(m, step->text);
        }
        break;
    case MEMBERSHIP_SETTLED:
    case MEMBERSHIP_WAIT:
        m->trouble[0] = '\0';
        break;
    }
}

static void act(struct masters *m)
{
    const struct mu_host *h = m->host;
    struct membership_facts facts;
    struct membership_step step;
    survey_facts(m, &facts, NULL);
    membership_next(&facts, &step);
    int margin = membership_margin(&facts, 0);
    h->gauge_set(h, "masters/voters", m->seats.voters);
    h->gauge_set(h, "masters/may_fail", margin > 0 ? margin : 0);
    h->gauge_set(h, "masters/settled", step.kind == MEMBERSHIP_SETTLED);
    if (m->is_installed && !has_self(m, &m->roster)) {
        end_process(m, "it was removed from the masters");
    } else if (m->is_installed && m->has_no_links && m->roster.quorum > 1) {
        end_process(m, "it needs a larger --quorum, because another master joins");
    } else if (m->has_surveyed_as_leader && !m->is_stored && m->storing.count == 0) {
        struct roster same;
        roster_copy(&m->roster, &same);
        driver_store(m, &same);
    } else if (driver_hindrance(m) == NULL) {
        take_step(m, &step);
    }
    roster_release(&step.next);
}

/* ---- life ---- */

static void settle(struct masters *m)
{
    if (m->stopped_cb == NULL) {
        m->changed_cb(m);
    } else if (m->awaited == 0 && !m->is_installing) {
        m->stopped_cb(m->stopped_arg);
    }
}

static void on_timer(void *arg)
{
    struct masters *m = arg;
    m->timer = NULL;
    /* A new leader must see what the last one has done before it acts. */
    m->surveys_as_leader = m->is_loaded;
    survey_begin(m);
}

static void on_surveyed(void *arg)
{
    struct masters *m = arg;
    if (m->stopped_cb == NULL) {
        m->has_surveyed_as_leader = m->surveys_as_leader;
        driver_adopt(m, &m->found);
        install(m);
        m->changed_cb(m); /* requests come first, so that steps cannot starve them */
        act(m);
        bool is_eager = m->host->now_ms(m->host) - m->changed_ms < EAGER_MS;
        m->timer = m->host->timer_start(m->host, is_eager ? EAGER_PAUSE_MS : PAUSE_MS,
                                        on_timer, m);
    } else {
        settle(m);
    }
}

int driver_start(struct masters *m, struct mu_error *err)
{
    static const struct plug_record_kind kinds[] = {{KEY, PLUG_FIELDS(STORED_ROSTER)},
                                                    {0}};
    const struct plug_records_user user = {kinds, STORE_MAX, .loaded = on_loaded,
                                           .lost = on_lost};
    int status = plug_records_open(&m->records, m->host, &user, m, err);
    if (m->records.calls == NULL) {
        return mu_fail(err, MU_E_UNSUPPORTED,
                       "the list of masters needs the extension store");
    }
    if (status == 0) {
        survey_open(m, on_surveyed);
        m->timer = m->host->timer_start(m->host, 0, on_timer, m);
    }
    return status;
}

void driver_stop(struct masters *m)
{
    m->host->timer_cancel(m->host, m->timer);
    plug_records_close(&m->records);
    on_lost(m);
    survey_close(m);
}
