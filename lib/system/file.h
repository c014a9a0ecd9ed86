/* Reads and writes small files, and makes directories. The calls block. Any thread. */
#ifndef MU_SYSTEM_FILE_H
#define MU_SYSTEM_FILE_H

#include <limits.h>
#include <sys/types.h>

#include <muster/error.h>

/* Read the file as UTF-8 text, without the line breaks at its end. The caller frees
 * *out_text. Errors: errno codes, -E2BIG (longer than max bytes), MU_E_INVALID (not a
 * text, see <muster/text.h>). */
MU_NODISCARD int
file_read_text(const char *path, size_t max, char **out_text, struct mu_error *err);
/* Read until the end of the file, or until `out` has cap bytes. */
MU_NODISCARD int file_read_all(int fd, char *out, size_t cap, size_t *out_len);

/* Read at most size - 1 bytes from the start of a file, such as one of /proc, and end
 * them with a zero. After an error, out is empty. */
int file_read_start(const char *path, char *out, size_t size);
/* The absolute path of an open file, without links. Unlike realpath(), this needs no
 * right to see the directories above the file. */
MU_NODISCARD int file_path_of(int fd, char out[PATH_MAX]);
/* If this process is root, give the open file at `path` to the owner of its folder. Root
 * sometimes writes secrets for a master that runs as another user. */
MU_NODISCARD int file_take_owner_of_folder(int fd, const char *path);
/* Write a file with exactly these access rights, and sync it with its directory. A reader
 * sees either the old file or the whole new one. If root writes the file, the folder's
 * owner becomes the file's owner, so that a process of that user can read the file.
 * Errors name the file. */
MU_NODISCARD int
file_write_text(const char *path, const char *text, unsigned mode, struct mu_error *err);
/* Like `mkdir -p`. */
MU_NODISCARD int file_make_dirs(const char *path, unsigned mode, struct mu_error *err);
/* Make the name of this file durable, by syncing the directory above it. */
MU_NODISCARD int file_sync_parent(const char *path, struct mu_error *err);
/* Returns whether a file system is mounted at this path. */
bool file_is_mount(const char *path);
/* Create the directory and its parents if they are missing, and check that files can be
 * created in it. */
MU_NODISCARD int file_prepare_dir(const char *path, struct mu_error *err);
/* The absolute form of path, relative to the current directory. The caller frees it. */
char *file_absolute(const char *path);

struct file_content {
    const char *data;
    size_t len;
    bool is_link;      /* make a symbolic link to the path `data` */
    bool is_directory; /* make a directory, or take the one that is there */
    unsigned mode;
    bool has_owner; /* also of the directories that are created */
    uid_t uid;
    gid_t gid;
};
/* Create dir/path and its missing directories, and replace a file or link of that name.
 * Others may control what is below dir, so this follows no link there, and refuses "..".
 * The file is not synced. */
MU_NODISCARD int file_place(const char *dir,
                            const char *path,
                            const struct file_content *c,
                            struct mu_error *err);

#endif
