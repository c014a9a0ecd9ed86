/* Questions about the folders, links, blobs and owners in `files`. An owner is an entry
 * of its own (MU_FILE_OWNER), which a definition shows as a member of the entry before
 * it. Pure; any thread. */
#ifndef PLUG_TASK_FILES_H
#define PLUG_TASK_FILES_H

#include <string.h>

#include <muster/task.h>

/* "UID:GID" of the entry, or NULL. */
static inline const char *plug_file_owner(const struct mu_files *files, size_t index)
{
    return index + 1 < files->count && files->v[index + 1].kind == MU_FILE_OWNER
               ? files->v[index + 1].source
               : NULL;
}

/* To chown(), the largest id means "no change". */
static inline bool
plug_file_owner_parse(const char *text, uint32_t *out_uid, uint32_t *out_gid)
{
    uint64_t ids[2] = {0};
    for (size_t i = 0; i < 2; i++) {
        size_t len = strspn(text, "0123456789");
        for (size_t k = 0; k < len; k++) {
            ids[i] = ids[i] * 10 + (uint64_t)(text[k] - '0');
        }
        if (len == 0 || len > 10 || ids[i] >= UINT32_MAX ||
            text[len] != (i == 0 ? ':' : '\0')) {
            return false;
        }
        text += len + 1;
    }
    *out_uid = (uint32_t)ids[0];
    *out_gid = (uint32_t)ids[1];
    return true;
}

/* Whether there is a folder, a link, an owner or a blob. */
static inline bool plug_files_have_layout(const struct mu_files *files)
{
    bool have = false;
    for (size_t i = 0; !have && i < files->count; i++) {
        have = files->v[i].kind >= MU_FILE_FOLDER;
    }
    return have;
}

/* Whether an entry has the blob with this name. NULL matches any blob. */
static inline bool plug_files_have_blob(const struct mu_files *files, const char *name)
{
    for (size_t i = 0; i < files->count; i++) {
        if (files->v[i].kind == MU_FILE_BLOB &&
            (name == NULL || strcmp(files->v[i].source, name) == 0)) {
            return true;
        }
    }
    return false;
}

#endif
