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
         * /proc. */
        char self[48];
        (void)snprintf(self, sizeof(self), "/proc/self/fd/%d", place); /* fits */
        text = plug_alloc((size_t)st.st_size + 1);
        if (plug_read_file(AT_FDCWD, self, text, (size_t)st.st_size + 1) < 0) {
            free(mu_steal(&text));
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
