/* See inputs.h. */
#include "inputs.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "interfaces/engine_test.h"
#include "kit/alloc.h"
#include "kit/files.h"
#include "kit/program_call.h"

/* POSIX, "ustar Interchange Format". */
struct ustar_header {
    char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8];
    char type, link[100], magic[6], version[2], rest[247];
};

static void write_ustar_header(char *out, uint32_t size, uint32_t mtime)
{
    struct ustar_header h = {.name = DKR_TEST_BINARY,
                             .mode = "0000755",
                             .uid = "0000000",
                             .gid = "0000000",
                             .type = '0',
                             .magic = "ustar",
                             .version = {'0', '0'}};
    (void)snprintf(h.size, sizeof(h.size), "%011o", size); /* 32 bits fit */
    (void)snprintf(h.mtime, sizeof(h.mtime), "%011o", mtime);
    memset(h.checksum, ' ', sizeof(h.checksum));
    memcpy(out, &h, sizeof(h));
    uint16_t sum = 0; /* most bytes are zero */
    for (size_t i = 0; i < sizeof(h); i++) {
        sum = (uint16_t)(sum + (unsigned char)out[i]);
    }
    (void)snprintf(out + offsetof(struct ustar_header, checksum), sizeof(h.checksum),
                   "%06o", (unsigned)sum);
}

/* A build with sanitizers needs a loader and libraries, which the image lacks. */
static bool is_static_binary(int fd)
{
    Elf64_Ehdr file;
    if (pread(fd, &file, sizeof(file), 0) != (ssize_t)sizeof(file) ||
        file.e_ident[EI_CLASS] != ELFCLASS64) {
        return false;
    }
    for (size_t i = 0; i < file.e_phnum; i++) {
        Elf64_Phdr segment;
        off_t at = (off_t)(file.e_phoff + i * sizeof(segment));
        if (pread(fd, &segment, sizeof(segment), at) != (ssize_t)sizeof(segment) ||
            segment.p_type == PT_INTERP) {
            return false;
        }
    }
    return true;
}

static char *archive_of_binary(int fd, uint32_t mtime, size_t *out_len)
{
    const size_t block = sizeof(struct ustar_header);
    struct stat st;
    if (fstat(fd, &st) < 0 || !is_static_binary(fd)) {
        return NULL;
    }
    size_t size = (size_t)st.st_size;
    /* The header comes first, and two empty blocks end the archive. */
    *out_len = ((size + block - 1) / block + 3) * block;
    mu_auto_free char *archive = mu_xcalloc(1, *out_len);
    if (plug_read_fd(fd, archive + block, size) != (ssize_t)size) {
        return NULL;
    }
    write_ustar_header(archive, (uint32_t)size, mtime);
    return mu_steal(&archive);
}

char *dkr_test_archive(uint32_t mtime, size_t *out_len)
{
    mu_auto_free char *path = program_beside(DKR_TEST_BINARY);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    char *archive = fd < 0 ? NULL : archive_of_binary(fd, mtime, out_len);
    plug_close(fd);
    return archive;
}

int dkr_test_dir_make(const char *dir, const char *token)
{
    dkr_test_dir_remove(dir); /* a killed agent may have left a reply */
    /* Whatever the umask is, the container's user must be able to read both. */
    if ((mkdir(dir, 0755) < 0 && errno != EEXIST) || chmod(dir, 0755) < 0) {
        return -errno;
    }
    mu_auto_free char *path = plug_format("%s/" DKR_TEST_FILE, dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
    int rc = fd < 0 || fchmod(fd, 0644) < 0 ? -errno
                                            : plug_write_all(fd, token, strlen(token));
    plug_close(fd);
    return rc;
}

int dkr_test_dir_reply(const char *dir, bool is_found)
{
    mu_auto_free char *path =
        plug_format("%s/" DKR_TEST_FILE "%s", dir,
                    is_found ? PLUG_ENGINE_TEST_FOUND : PLUG_ENGINE_TEST_NOT_FOUND);
    int fd = open(path, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
    int rc = fd < 0 ? -errno : 0;
    plug_close(fd);
    return rc;
}

void dkr_test_dir_remove(const char *dir)
{
    static const char *const suffixes[] = {"", PLUG_ENGINE_TEST_FOUND,
                                           PLUG_ENGINE_TEST_NOT_FOUND};
    for (size_t i = 0; i < PLUG_COUNT_OF(suffixes); i++) {
        mu_auto_free char *path = plug_format("%s/" DKR_TEST_FILE "%s", dir, suffixes[i]);
        (void)unlink(path); /* any of them may be missing */
    }
    (void)rmdir(dir);
}
