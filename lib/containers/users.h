/* Finds the user of a task, for the agent and for both containerizers. The functions
 * block, because the host's user database may be on the network. Any thread.
 *
 * A task names its user as USER or USER:GROUP, and each part is a name or a number. The
 * rules of --acls judge this text. But the ids decide which files of the host the task
 * can access. So the host's database comes first. An image may only define names that the
 * host does not know, and only with ids that the host does not use. */
#ifndef PLUG_USERS_H
#define PLUG_USERS_H

#include <sys/types.h>

#include <muster/error.h>

enum {
    PLUG_GROUPS_MAX = 256,
    PLUG_HOME_MAX = 256,
    PLUG_USER_FILE_MAX = 4 << 20, /* a larger file of an image counts as missing */
    /* Stands in for a user that only the image knows, until the image is there. Linux
     * distributions give this id to no account. */
    PLUG_UNKNOWN_ID = 65533,
};

struct plug_user {
    bool must_switch; /* false: this is the agent's own user */
    uid_t uid;
    gid_t gid;
    gid_t groups[PLUG_GROUPS_MAX];
    size_t group_count;
    char home[PLUG_HOME_MAX]; /* "": not known, or too long */
};

/* The texts of an image's /etc/passwd and /etc/group. NULL: the file is missing. */
struct plug_user_files {
    char *passwd, *group;
};

/* Find the user of a task without an image. NULL and "" are the agent's own user. */
MU_NODISCARD int
plug_user_find(const char *text, struct plug_user *out, struct mu_error *err);
/* Find the user of a task with an image. If the task names no user, image_user decides,
 * which is looked up in the image alone, as in Docker. NULL and "" are root there.
 *
 * `files` may be NULL. If the ids then depend on the files, the result is -EAGAIN, and
 * *out is a user without any rights that only the image could give. */
MU_NODISCARD int plug_user_find_in_image(const char *text,
                                         const char *image_user,
                                         const struct plug_user_files *files,
                                         struct plug_user *out,
                                         struct mu_error *err);
/* Returns 1 if the whole text is the name of a user of this host, and 0 if not. */
MU_NODISCARD int plug_user_is_host_name(const char *text, struct mu_error *err);
/* Get the home directory of the agent's own user. "" if there is none. */
void plug_user_own_home(char out[static PLUG_HOME_MAX]);

/* Return 1 if a container of the type DOCKER runs as the user of its task, and 0 if the
 * user of its description or the image decides. A name of this host has no effect, as in
 * Mesos. Definitions rely on that: their images start as root, although they or their
 * framework name a user. Both users may be NULL. */
MU_NODISCARD static inline int
plug_user_applies(const char *of_task, const char *described, struct mu_error *err)
{
    if ((described != NULL && described[0] != '\0') || of_task == NULL ||
        of_task[0] == '\0') {
        return 0;
    }
    int is_of_host = plug_user_is_host_name(of_task, err);
    return is_of_host < 0 ? is_of_host : is_of_host == 0;
}

#endif
