#include "passwd.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/parse.h"
#include "common/alloc.h"
#include "common/files.h"
#include "helper/inside.h"
#include "helper/procs.h"

#define LINE_MAX_BYTES (64u << 10)
#define FILE_MAX_BYTES (4 << 20)
/* The largest id that Docker accepts. */
#define ID_MAX 2147483647u
#define ID_DIGITS 10u

/* Open a file of the image. Returns NULL if the file is missing, is not a regular file,
 * or is too large. */
static FILE *open_file(const char *rootfs, const char *path)
{
    int root = open(rootfs, O_PATH | O_DIRECTORY | O_CLOEXEC);
    int place = root >= 0 ? nat_inside_open(root, path) : -1;
    struct stat st;
    FILE *f = NULL;
    if (place >= 0 && fstat(place, &st) == 0 && S_ISREG(st.st_mode) &&
        st.st_size <= FILE_MAX_BYTES) {
        /* An O_PATH descriptor cannot be read. So open the same file again through
         * /proc. */
        char self[48];
        snprintf(self, sizeof(self), "/proc/self/fd/%d", place);
        f = fopen(self, "re");
    }
    plug_close(place);
    plug_close(root);
    return f;
}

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

struct lookup {
    const char *rootfs;
    char line[LINE_MAX_BYTES]; /* of the file that is read */
    char name[256];            /* the user's name; "": not in /etc/passwd */
};

/* Find the user by name, or by uid if `name` is a number. Damaged lines are ignored. */
static bool find_user(struct lookup *l, const char *name, struct nat_user *out)
{
    FILE *f = open_file(l->rootfs, "/etc/passwd");
    struct passwd entry;
    struct passwd *e = NULL;
    unsigned id = 0;
    bool is_id = parse_id(name, &id);
    bool is_found = false;
    while (f != NULL && !is_found &&
           fgetpwent_r(f, &entry, l->line, sizeof(l->line), &e) == 0) {
        is_found = strcmp(e->pw_name, name) == 0 || (is_id && e->pw_uid == id);
    }
    if (is_found) {
        out->uid = e->pw_uid;
        out->gid = e->pw_gid;
        snprintf(l->name, sizeof(l->name), "%s", e->pw_name);
        if (strlen(e->pw_dir) < sizeof(out->home)) {
            snprintf(out->home, sizeof(out->home), "%s", e->pw_dir);
        }
    } else if (is_id) {
        /* A numeric uid is valid even without an entry in /etc/passwd. */
        out->uid = id;
        out->gid = 0;
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return is_found || is_id;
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

/* If `name` is not NULL, the user gets only that group. Otherwise the user gets its
 * primary group and all groups that list the user as a member. */
static bool find_groups(struct lookup *l, const char *name, struct nat_user *out)
{
    FILE *f = open_file(l->rootfs, "/etc/group");
    struct group entry;
    struct group *e = NULL;
    unsigned id = 0;
    bool is_id = name != NULL && parse_id(name, &id);
    bool is_found = name == NULL;
    out->groups[out->group_count++] = out->gid;
    while (f != NULL && fgetgrent_r(f, &entry, l->line, sizeof(l->line), &e) == 0) {
        if (name != NULL) {
            if (strcmp(e->gr_name, name) == 0) {
                is_found = true;
                out->gid = e->gr_gid;
                break;
            }
        } else if (l->name[0] != '\0' && e->gr_gid != out->gid &&
                   has_member(e, l->name) && out->group_count < NAT_GROUPS_MAX) {
            out->groups[out->group_count++] = e->gr_gid;
        }
    }
    if (!is_found && is_id) {
        is_found = true;
        out->gid = id;
    }
    if (name != NULL) {
        out->groups[0] = out->gid;
    }
    if (f != NULL) {
        (void)fclose(f); /* it was only read */
    }
    return is_found;
}

static int find_in_image(struct lookup *l,
                         const char *text,
                         struct nat_user *out,
                         struct mu_error *err)
{
    char *who = plug_strdup(text);
    char *group = strchr(who, ':');
    int rc = 0;
    if (group != NULL) {
        *group++ = '\0';
        group = group[0] != '\0' ? group : NULL;
    }
    if (!find_user(l, who[0] != '\0' ? who : "0", out)) {
        rc = mu_fail(err, MU_E_NOT_FOUND,
                     "the image's user '%s' is not in its /etc/passwd", who);
    } else if (!find_groups(l, group, out)) {
        rc = mu_fail(err, MU_E_NOT_FOUND,
                     "the image's group '%s' is not in its /etc/group", group);
    }
    free(who);
    return rc;
}

int nat_passwd_find(const char *rootfs,
                    const char *task_user,
                    const char *image_user,
                    struct nat_user *out,
                    struct mu_error *err)
{
    struct nat_user user = {0};
    bool is_named = task_user != NULL && task_user[0] != '\0';
    int rc = nat_user_find(task_user, &user, err);
    struct lookup *l = PLUG_NEW(struct lookup);
    l->rootfs = rootfs;
    if (rc == 0 && user.must_switch) {
        /* The home directory comes from the image. */
        char id[16];
        struct nat_user there = {0};
        snprintf(id, sizeof(id), "%u", (unsigned)user.uid);
        (void)find_user(l, id, &there); /* the image may not know this user */
        memcpy(user.home, there.home, sizeof(user.home));
    } else if (rc == 0) {
        user.must_switch = true;
        rc = find_in_image(l, is_named || image_user == NULL ? "0" : image_user, &user,
                           err);
    }
    free(l);
    if (rc < 0) {
        return rc;
    }
    if (user.home[0] == '\0') {
        user.home[0] = '/'; /* as in Docker */
    }
    *out = user;
    return 0;
}
