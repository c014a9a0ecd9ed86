/* See unpack.h. */
#include "unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "kit/program_call.h"
#include "names.h"
#include "system/environment.h"

enum { ARCHIVE_FD = 3, LINE_SIZE = 512 };

#define ARCHIVE_PATH "/proc/self/fd/3"

enum program { TAR, UNZIP, GZIP };

/* Each program reads the archive from ARCHIVE_FD, so none takes a name for an option, for
 * a pattern, or for a file on another host. */
static const char *const commands[][6] = {
    /* Without this option, root's tar takes the owners from the archive. */
    [TAR] = {"tar", "--no-same-owner", "-xf", ARCHIVE_PATH},
    /* Without -o, unzip asks before it overwrites a file, and nobody would answer.
     * With -q, it would not tell of the files that it leaves out. */
    [UNZIP] = {"unzip", "-o", ARCHIVE_PATH},
    [GZIP] = {"gzip", "-dc", ARCHIVE_PATH},
};

/* What a program has written to stderr. */
struct messages {
    char first[LINE_SIZE], problem[LINE_SIZE]; /* "": none */
    bool has_lost_files, has_full_disk, has_garbage, has_nameless_entry;
};

static bool is_tar_or_zip(const char *name)
{
    static const char *const ends[] = {".tar",  ".tar.gz", ".tgz", ".tar.bz2",
                                       ".tbz2", ".tar.xz", ".txz", ".zip"};
    for (size_t i = 0; i < MU_COUNT_OF(ends); i++) {
        if (name_ends_with(name, ends[i])) {
            return true;
        }
    }
    return false;
}

bool unpack_is_single(const char *name)
{
    return name_ends_with(name, ".gz") && !is_tar_or_zip(name) &&
           strcmp(name, ".gz") != 0 && !name_ends_with(name, "/.gz");
}

bool unpack_is_archive(const char *name)
{
    return is_tar_or_zip(name) || unpack_is_single(name);
}

/* Mesos tells tar from zip by the content. A zip archive may begin with anything. */
static enum program choose_program(int fd, const char *name)
{
    char start[262] = {0};
    if (unpack_is_single(name)) {
        return GZIP;
    }
    (void)!pread(fd, start, sizeof(start), 0); /* the program reports a failure */
    bool is_tar = memcmp(start + 257, "ustar", 5) == 0 ||
                  memcmp(start, "\x1f\x8b", 2) == 0 || memcmp(start, "BZh", 3) == 0 ||
                  memcmp(start, "\3757zXZ", 5) == 0;
    return !is_tar && (memcmp(start, "PK\3\4", 4) == 0 || name_ends_with(name, ".zip"))
               ? UNZIP
               : TAR;
}

/* ---- warnings and errors ---- */

static bool is_harmless(const char *line)
{
    static const char *const parts[] = {
        "Removing leading", "Ignoring unknown extended header", "A lone zero block",
        " s in the future", ": implausibly old time stamp",
        /* tar gives up like this after a warning of gzip, when all files are there. */
        "trailing garbage ignored", "tar: Child returned status 2",
        "tar: Error is not recoverable",
        /* unzip */
        "appears to use backslashes", "warning:  stripped absolute path",
        " extra bytes at beginning or within", "(attempting to process anyway)",
        "mapname:  conversion of  failed"};
    for (size_t i = 0; i < MU_COUNT_OF(parts); i++) {
        if (strstr(line, parts[i]) != NULL) {
            return true;
        }
    }
    /* tar writes its name and its warning separately, and gzip's line can come between.
     * The name is a path if a script has started tar. */
    return strcmp(line, "tar: ") == 0 || name_ends_with(line, "/tar: ");
}

/* Keep a line, unless `out` has one already. ARCHIVE_PATH would tell users nothing. */
static void keep_line(char out[static LINE_SIZE], const char *line)
{
    const char *path = strstr(line, ARCHIVE_PATH);
    if (out[0] == '\0') {
        (void)snprintf(out, LINE_SIZE, "%.*s%s%s",
                       path != NULL ? (int)(path - line) : LINE_SIZE, line,
                       path != NULL ? "archive" : "",
                       path != NULL ? path + strlen(ARCHIVE_PATH) : "");
    }
}

static void read_message(struct messages *m, const char *text)
{
    const char *line = text + strspn(text, " ");
    keep_line(m->first, line);
    keep_line(m->problem, is_harmless(line) ? "" : line);
    m->has_lost_files |= strncmp(line, "skipping:", 9) == 0;
    m->has_full_disk |= strstr(line, "No space left on device") != NULL ||
                        strstr(line, "(disk full?)") != NULL ||
                        strstr(line, ": Wrote only ") != NULL;
    m->has_garbage |= strstr(line, "trailing garbage ignored") != NULL;
    m->has_nameless_entry |= strstr(line, "conversion of  failed") != NULL;
}

static bool has_unpacked_all(enum program program, int code, const struct messages *m)
{
    bool is_explained = code == 2 && m->problem[0] == '\0';
    switch (program) {
    case TAR:
        return code == 0 || (is_explained && m->has_garbage);
    case UNZIP:
        /* 1 means a warning, but also that an encrypted file was left out. unzip takes an
         * entry for "/" as an error. */
        return code == 0 || (code == 1 && !m->has_lost_files) ||
               (is_explained && m->has_nameless_entry);
    case GZIP:
        return code == 0 || code == 2; /* 2 means a warning */
    }
    return false;
}

/* ---- the program ---- */

/* Other processes of the user can see the program's environment, and the address of a
 * proxy may contain a password. Variables such as TAR_OPTIONS would change the result. */
static bool is_for_program(const char *variable)
{
    return strncmp(variable, "PATH=", 5) == 0 || strncmp(variable, "LC_ALL=", 7) == 0 ||
           strncmp(variable, "LD_LIBRARY_PATH=", 16) == 0 ||
           strncmp(variable, "TZ=", 3) == 0;
}

struct unpacking {
    struct program_call call;
    struct fetch_board *board;
    int archive;
    struct messages *messages;
};

static int pass_archive(void *arg)
{
    const struct unpacking *u = arg;
    /* dup2() leaves the flag if the archive has that number already. */
    return dup2(u->archive, ARCHIVE_FD) < 0 || fcntl(ARCHIVE_FD, F_SETFD, 0) < 0 ? -errno
                                                                                 : 0;
}

/* With the pid, the agent can see the program's progress. */
static int show_pid(void *arg)
{
    const struct unpacking *u = arg;
    atomic_store(&u->board->unpacker, u->call.pid);
    return 0;
}

static void on_message(void *arg, const char *text, bool is_stderr)
{
    (void)is_stderr; /* stdout is a file */
    read_message(((struct unpacking *)arg)->messages, text);
}

static int run_program(struct fetch_board *b,
                       enum program program,
                       int archive,
                       int output,
                       const char *name,
                       struct mu_error *err)
{
    const char *tool = commands[program][0];
    struct messages m = {0};
    /* The messages must be in English, and unzip must keep names that are UTF-8.
     * NOLINTNEXTLINE(concurrency-mt-unsafe): the other thread only reads a pipe */
    (void)setenv("LC_ALL", "C.UTF-8", 1);
    mu_auto_free char **envp = environment_filter(is_for_program);
    struct unpacking u = {.board = b, .archive = archive, .messages = &m};
    u.call = (struct program_call){.argv = commands[program],
                                   .env = envp,
                                   .output_fd = output,
                                   .line = on_message,
                                   .prepare = pass_archive,
                                   .watch = show_pid,
                                   .arg = &u};
    int status = program_call(&u.call);
    atomic_store(&b->unpacker, 0);
    if (status < 0) {
        return mu_fail(err, status, "run '%s': %s", tool, mu_strerror(status));
    }
    if (!WIFEXITED(status) || !has_unpacked_all(program, WEXITSTATUS(status), &m)) {
        const char *problem = m.problem[0] != '\0' ? m.problem : m.first;
        return mu_fail(err, m.has_full_disk ? -ENOSPC : -EIO,
                       "'%s' could not unpack '%s'%s%s", tool, name,
                       problem[0] != '\0' ? ": " : "", problem);
    }
    if (WEXITSTATUS(status) != 0) {
        (void)mu_fail(&b->warning, -EIO, "'%s' has unpacked '%s', but says: %s", tool,
                      name, m.first);
    }
    return 0;
}

/* As in Mesos, the archive stays beside its content. */
static int
unpack_single(struct fetch_board *b, int archive, const char *name, struct mu_error *err)
{
    mu_auto_free char *content = mu_xstrndup(name, strlen(name) - strlen(".gz"));
    int output = name_create(content, err);
    if (output < 0) {
        return output;
    }
    int rc = run_program(b, GZIP, archive, output, name, err);
    close(output);
    if (rc < 0) {
        (void)unlink(content); /* it is incomplete */
    }
    return rc;
}

static int drop_setuid(const char *path, const struct stat *st, int type, struct FTW *at)
{
    (void)at;
    bool has_bits = type == FTW_F && (st->st_mode & (S_ISUID | S_ISGID)) != 0;
    return has_bits ? fchmodat(AT_FDCWD, path, st->st_mode & 01777, AT_SYMLINK_NOFOLLOW)
                    : 0;
}

/* Root's tar keeps the modes whole. A task that gives up root's rights needs that, for
 * example for a directory of logs. But the packer's setuid programs would run as root. So
 * the sandbox stays closed to other users until these bits are gone. */
static int untar_as_root(struct fetch_board *b,
                         int sandbox,
                         int archive,
                         const char *name,
                         struct mu_error *err)
{
    (void)fchmod(sandbox, 0700); /* root may always do that */
    int rc = run_program(b, TAR, archive, STDOUT_FILENO, name, err);
    (void)fchmod(sandbox, 0700); /* an entry for "./" has opened it */
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): it does not change the working directory */
    if (nftw(".", drop_setuid, 32, FTW_PHYS | FTW_MOUNT) != 0 && rc == 0) {
        rc = mu_fail(err, -errno, "remove the setuid bits of '%s': %s", name,
                     mu_strerror(-errno));
    }
    return rc;
}

int unpack_file(struct fetch_board *b,
                const char *path,
                const char *name,
                struct mu_error *err)
{
    /* The content of "a.gz" must not replace the archive, whose real name may be "a". */
    if (!unpack_is_archive(name) ||
        (unpack_is_single(name) && strlen(name) == strlen(path) + 3 &&
         strncmp(name, path, strlen(path)) == 0)) {
        return 0;
    }
    struct stat before;
    int sandbox = open(".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int archive = sandbox < 0 || fstat(sandbox, &before) < 0
                      ? -1
                      : open(path, O_RDONLY | O_CLOEXEC);
    int rc;
    if (archive < 0) {
        rc = mu_fail(err, -errno, "open '%s': %s", path, mu_strerror(-errno));
    } else {
        enum program program = choose_program(archive, name);
        rc = program == GZIP ? unpack_single(b, archive, name, err)
             : program == TAR && geteuid() == 0
                 ? untar_as_root(b, sandbox, archive, name, err)
                 : run_program(b, program, archive, STDOUT_FILENO, name, err);
        close(archive);
        /* An entry for "./" has given the sandbox the mode and the age of the packer's
         * directory. If the program could change them, so can this process. */
        (void)fchmod(sandbox, before.st_mode & 07777);
        (void)futimens(sandbox, NULL);
    }
    if (sandbox >= 0) {
        close(sandbox);
    }
    return rc;
}
