#include "passwd.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "kit/alloc.h"
#include "kit/files.h"
#include "merged.h"

/* Read a file of the image. Returns NULL if the file is missing, is not a regular file,
 * or is too large. */
static char *read_user_file(const struct mu_strings *layers, const char *path)
{
    int place = nat_merged_open(layers, path);
    struct stat st;
    char *text = NULL;
    if (place >= 0 && fstat(place, &st) == 0 && S_ISREG(st.st_mode) &&
        st.st_size <= PLUG_USER_FILE_MAX) {
        /* An O_PATH descriptor cannot be read. So open the same file again through
         * /proc. Without O_NONBLOCK, a container could stall this call with a lease. */
        char self[48];
        (void)snprintf(self, sizeof(self), "/proc/self/fd/%d", place); /* fits */
        int fd = open(self, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        text = plug_alloc((size_t)st.st_size + 1);
        ssize_t len = fd < 0 ? -1 : plug_read_fd(fd, text, (size_t)st.st_size);
        plug_close(fd);
        if (len < 0) {
            free(mu_steal(&text));
        } else {
            text[len] = '\0';
        }
    }
    plug_close(place);
    return text;
}

int nat_passwd_find(const struct mu_strings *layers,
                    const char *task_user,
                    const char *image_user,
                    struct plug_user *out,
                    struct mu_error *err)
{
    const struct plug_user_files files = {read_user_file(layers, "/etc/passwd"),
                                          read_user_file(layers, "/etc/group")};
    int rc = plug_user_find_in_image(task_user, image_user, &files, out, err);
    free(files.passwd);
    free(files.group);
    return rc;
}
