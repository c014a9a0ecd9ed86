#include "users.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "base/parse.h"
#include "kit/alloc.h"

enum {
    ENTRY_MAX = 64 << 10,
    ID_MAX = 2147483647, /* the largest id that Docker accepts */
    ID_DIGITS = 10,
    NO_GROUP = 65534,
};

struct user_lookup {
    bool has_image;
    const struct plug_user_files *files;
    bool misses_files; /* a lookup in the image was needed, but `files` is NULL */
    char *who, *group; /* the two parts of the text; `group` may be NULL */
    char name[256];    /* the user's name in the image; "": none */
    struct plug_user user;
    /* The strings of one entry. The host has its own space, because its groups are looked
     * up while the image's file is read. */
    char image_entry[ENTRY_MAX], host_entry[ENTRY_MAX];
};

/* Return true if the whole text is a number that can be an id. */
static bool parse_id(const char *text, unsigned *out)
{
    uint64_t v = 0;
    if (strlen(text) > ID_DIGITS || mu_parse_u64(text, &v, NULL) < 0) {
        return false;
    }
    *out = (unsigned)v;
    return v <= ID_MAX;
}

static void split_user(struct user_lookup *l, const char *text)
{
    l->who = plug_strdup(text);
    l->group = strchr(l->who, ':');
    if (l->group != NULL) {
        *l->group++ = '\0';
        l->group = l->group[0] != '\0' ? l->group : NULL;
    }
}

static void keep_home(const struct passwd *e, char out[static PLUG_HOME_MAX])
{
    bool fits = e->pw_dir != NULL && strlen(e->pw_dir) < PLUG_HOME_MAX;
    (void)snprintf(out, PLUG_HOME_MAX, "%s", fits ? e->pw_dir : "");
}

static void set_only_group(struct plug_user *u, gid_t gid)
{
    u->gid = u->groups[0] = gid;
    u->group_count = 1;
}

/* ---- the host's database ---- */

/* Turn the result of getpwnam_r() and its siblings into 1 (found), 0 or an error. */
static int host_answer(int rc, const void *found, const char *text, struct mu_error *err)
{
    /* Some name services report a missing entry as an error. */
    return rc == 0 || rc == ENOENT || rc == ESRCH
               ? found != NULL
               : mu_fail(err, MU_E_UNAVAILABLE, "look up '%s' on this host: %s", text,
                         mu_strerror(-rc));
}

/* Find l->who by name, or else by number. Returns 1 if the host knows the user. */
static int find_host_user(struct user_lookup *l, struct mu_error *err)
{
    struct passwd entry, *e = NULL;
    unsigned id = 0;
    int rc = getpwnam_r(l->who, &entry, l->host_entry, ENTRY_MAX, &e);
    rc = host_answer(rc, e, l->who, err);
    if (rc == 0 && parse_id(l->who, &id)) {
        rc = getpwuid_r(id, &entry, l->host_entry, ENTRY_MAX, &e);
        rc = host_answer(rc, e, l->who, err);
    }
    if (rc <= 0 || e == NULL) {
        return rc;
    }
    l->user.uid = e->pw_uid;
    set_only_group(&l->user, e->pw_gid);
    keep_home(e, l->user.home);
    /* A task gets all groups of its user, as after a login. A task of the agent's own
     * user keeps the agent's groups. */
    int count = PLUG_GROUPS_MAX;
    if (l->group == NULL && e->pw_uid != geteuid()) {
        if (getgrouplist(e->pw_name, e->pw_gid, l->user.groups, &count) < 0) {
            return mu_fail(err, -E2BIG, "user '%s' is in more than %d groups", l->who,
                           PLUG_GROUPS_MAX);
        }
        l->user.group_count = (size_t)count;
    }
    return 1;
}

/* An id that cannot be looked up counts as used. */
static bool host_uses_gid(struct user_lookup *l, gid_t gid)
{
    struct group entry, *e = NULL;
    int rc = getgrgid_r(gid, &entry, l->host_entry, ENTRY_MAX, &e);
    return gid == 0 || host_answer(rc, e, "", NULL) != 0;
}

static bool host_uses_uid(struct user_lookup *l, uid_t uid)
{
    struct passwd entry, *e = NULL;
    int rc = getpwuid_r(uid, &entry, l->host_entry, ENTRY_MAX, &e);
    return uid == 0 || host_answer(rc, e, "", NULL) != 0;
}

/* ---- the image's files ---- */

static FILE *open_image_file(struct user_lookup *l, bool is_group)
{
    if (l->files == NULL) {
        l->misses_files = l->has_image;
        return NULL;
    }
    char *text = is_group ? l->files->group : l->files->passwd;
    return text != NULL ? fmemopen(text, strlen(text), "r") : NULL;
}

/* Find a user by name or by number. Damaged lines are ignored, and so is the id -1: a
 * process that switches to it stays root. */
static bool find_image_user(struct user_lookup *l, const char *who, struct plug_user *out)
{
    FILE *f = open_image_file(l, false);
    struct passwd entry, *e = NULL;
    unsigned id = 0;
    bool is_id = parse_id(who, &id), is_found = false;
    while (f != NULL && !is_found &&
           fgetpwent_r(f, &entry, l->image_entry, ENTRY_MAX, &e) == 0) {
        /* An entry whose name is a number must not redefine that number. */
        is_found = (is_id ? e->pw_uid == id : strcmp(e->pw_name, who) == 0) &&
                   e->pw_uid != (uid_t)-1 && e->pw_gid != (gid_t)-1;
    }
    if (is_found) {
        out->uid = e->pw_uid;
        set_only_group(out, e->pw_gid);
        keep_home(e, out->home);
        (void)snprintf(l->name, sizeof(l->name), "%s", e->pw_name); /* may be cut */
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return is_found;
}

static bool has_member(const struct group *g, const char *name)
{
    for (char **m = g->gr_mem; *m != NULL; m++) {
        if (strcmp(*m, name) == 0) {
            return true;
        }
    }
    return false;
}

/* With l->group, make it the only group, and return whether the image knows it. Without
 * l->group, add the groups that list the user as a member. */
static bool find_image_groups(struct user_lookup *l, bool may_be_of_host)
{
    FILE *f = open_image_file(l, true);
    struct plug_user *u = &l->user;
    struct group entry, *e = NULL;
    bool is_found = false;
    while (f != NULL && !is_found &&
           fgetgrent_r(f, &entry, l->image_entry, ENTRY_MAX, &e) == 0) {
        if (e->gr_gid == (gid_t)-1) {
            continue;
        }
        is_found = l->group != NULL && strcmp(e->gr_name, l->group) == 0;
        if (is_found) {
            set_only_group(u, e->gr_gid);
        } else if (l->group == NULL && l->name[0] != '\0' && e->gr_gid != u->gid &&
                   has_member(e, l->name) && u->group_count < PLUG_GROUPS_MAX &&
                   (may_be_of_host || !host_uses_gid(l, e->gr_gid))) {
            u->groups[u->group_count++] = e->gr_gid;
        }
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return is_found;
}

/* ---- the user that the image names ---- */

static int resolve_image_user(struct user_lookup *l, struct mu_error *err)
{
    const char *who = l->who[0] != '\0' ? l->who : "0";
    unsigned uid = 0, gid = 0;
    bool has_uid = parse_id(who, &uid);
    bool has_gid = l->group != NULL && parse_id(l->group, &gid);
    /* A number is valid without an entry in /etc/passwd. Its group is then root. */
    l->user.uid = has_uid ? uid : PLUG_UNKNOWN_ID;
    set_only_group(&l->user, 0);
    if (!(has_uid && has_gid) && !find_image_user(l, who, &l->user) && !has_uid) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the user '%s' is not in the image's /etc/passwd", who);
    }
    if (has_gid) {
        set_only_group(&l->user, gid);
    } else if (!find_image_groups(l, true) && l->group != NULL) {
        return mu_fail(err, MU_E_NOT_FOUND,
                       "the group '%s' is not in the image's /etc/group", l->group);
    }
    return 0;
}

/* ---- the user that the task names ---- */

static int not_known(const struct user_lookup *l,
                     const char *kind,
                     const char *name,
                     struct mu_error *err)
{
    return mu_fail(err, MU_E_NOT_FOUND, "%s '%s' is not known on this host%s", kind, name,
                   l->has_image ? " or in the image" : "");
}

static int
taken_by_host(const char *kind, const char *name, unsigned id, struct mu_error *e)
{
    return mu_fail(
        e, -EPERM,
        "the image gives the %s '%s' the id %u, which belongs to another %s of "
        "this host. To use this id anyway, write the number instead of the name",
        kind, name, id, kind);
}

/* The host does not know l->who. */
static int resolve_stranger(struct user_lookup *l, struct mu_error *err)
{
    struct plug_user *u = &l->user;
    unsigned id = 0;
    bool is_id = parse_id(l->who, &id);
    u->uid = is_id ? id : PLUG_UNKNOWN_ID;
    set_only_group(u, NO_GROUP);
    if (is_id && l->group != NULL) {
        return 0;
    }
    if (!find_image_user(l, l->who, u)) {
        return is_id ? 0 : not_known(l, "user", l->who, err);
    }
    if (!is_id && host_uses_uid(l, u->uid)) {
        return taken_by_host("user", l->who, u->uid, err);
    }
    if (l->group == NULL) {
        set_only_group(u, host_uses_gid(l, u->gid) ? NO_GROUP : u->gid);
        (void)find_image_groups(l, false); /* no group is named, so none is missed */
    }
    return 0;
}

static int resolve_group(struct user_lookup *l, struct mu_error *err)
{
    struct group entry, *e = NULL;
    unsigned id = 0;
    if (parse_id(l->group, &id)) {
        set_only_group(&l->user, id);
        return 0;
    }
    int rc = getgrnam_r(l->group, &entry, l->host_entry, ENTRY_MAX, &e);
    rc = host_answer(rc, e, l->group, err);
    if (rc != 0) {
        set_only_group(&l->user, e != NULL ? e->gr_gid : NO_GROUP);
        return rc < 0 ? rc : 0;
    }
    if (!find_image_groups(l, false)) {
        return not_known(l, "group", l->group, err);
    }
    return host_uses_gid(l, l->user.gid)
               ? taken_by_host("group", l->group, l->user.gid, err)
               : 0;
}

static int resolve_task_user(struct user_lookup *l, struct mu_error *err)
{
    int rc = find_host_user(l, err);
    if (rc > 0 && l->user.uid == 0 && l->group == NULL && l->files != NULL) {
        /* Root may have any group, so it gets those that the image gives it. */
        (void)find_image_user(l, "0", &l->user);
        (void)find_image_groups(l, true);
    }
    rc = rc == 0 ? resolve_stranger(l, err) : rc;
    return rc >= 0 && l->group != NULL ? resolve_group(l, err) : rc < 0 ? rc : 0;
}

/* ---- calls ---- */

int plug_user_find(const char *text, struct plug_user *out, struct mu_error *err)
{
    *out = (struct plug_user){0};
    if (text == NULL || text[0] == '\0') {
        return 0;
    }
    struct user_lookup *l = PLUG_NEW(struct user_lookup);
    split_user(l, text);
    int rc = resolve_task_user(l, err);
    if (rc == 0 &&
        (l->user.uid != geteuid() || (l->group != NULL && l->user.gid != getegid()))) {
        *out = l->user;
        out->must_switch = true;
    }
    free(l->who);
    free(l);
    return rc;
}

int plug_user_find_in_image(const char *text,
                            const char *image_user,
                            const struct plug_user_files *files,
                            struct plug_user *out,
                            struct mu_error *err)
{
    struct user_lookup *l = PLUG_NEW(struct user_lookup);
    bool is_named = text != NULL && text[0] != '\0';
    l->has_image = true;
    l->files = files;
    split_user(l, is_named ? text : image_user != NULL ? image_user : "");
    int rc = is_named ? resolve_task_user(l, err) : resolve_image_user(l, err);
    rc = l->misses_files ? -EAGAIN : rc;
    if (rc == 0 && (is_named || l->name[0] == '\0')) {
        /* The home directory always comes from the image. */
        char id[16];
        struct plug_user there = {0};
        (void)snprintf(id, sizeof(id), "%u", (unsigned)l->user.uid); /* fits */
        (void)find_image_user(l, id, &there); /* the image may not know this user */
        memcpy(l->user.home, there.home, sizeof(there.home));
    }
    if (rc == 0 || rc == -EAGAIN) {
        *out = l->user;
        out->must_switch = true;
        if (out->home[0] == '\0') {
            (void)snprintf(out->home, sizeof(out->home), "/"); /* as in Docker */
        }
    }
    free(l->who);
    free(l);
    return rc;
}

int plug_user_is_host_name(const char *text, struct mu_error *err)
{
    mu_auto_free char *space = plug_alloc(ENTRY_MAX);
    struct passwd entry, *e = NULL;
    int rc = getpwnam_r(text, &entry, space, ENTRY_MAX, &e);
    return host_answer(rc, e, text, err);
}

void plug_user_own_home(char out[static PLUG_HOME_MAX])
{
    mu_auto_free char *space = plug_alloc(ENTRY_MAX);
    struct passwd entry, *e = NULL;
    out[0] = '\0';
    if (getpwuid_r(geteuid(), &entry, space, ENTRY_MAX, &e) == 0 && e != NULL) {
        keep_home(e, out);
    }
}
