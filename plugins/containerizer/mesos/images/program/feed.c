#include "feed.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "extract.h"
#include "images/program_calls.h"
#include "kit/alloc.h"
#include "kit/files.h"

/* With the usual 64 KiB, the two processes would take turns too often. */
enum { PIPE_BYTES = 1 << 20 };

struct feed {
    const struct img_feed_ask *ask;
    EVP_MD_CTX *hash;
    uint64_t size_bytes;
    pid_t child;
    int input, errors; /* pipes: its stdin and its stderr */
};

static int start_child(struct feed *f)
{
    const struct img_feed_ask *ask = f->ask;
    int input[2], errors[2];
    if (pipe2(input, O_CLOEXEC) < 0 || pipe2(errors, O_CLOEXEC) < 0) {
        return -errno; /* the program exits */
    }
    (void)fcntl(input[1], F_SETPIPE_SZ, PIPE_BYTES); /* only for speed */
    bool is_plain = strcmp(ask->archive->blob, ask->archive->diff_id) == 0;
    char program[] = NAT_IMAGE_PROGRAM, mode[] = IMG_EXTRACT_MODE;
    mu_auto_free char *dir = plug_strdup(ask->dir);
    mu_auto_free char *diff_id = plug_strdup(ask->archive->diff_id);
    mu_auto_free char *flags = plug_format("%s%s%s", ask->has_lower ? IMG_HAS_LOWER : "",
                                           ask->has_earlier ? IMG_HAS_EARLIER : "",
                                           is_plain ? IMG_IS_PLAIN : "");
    char *const argv[] = {program, mode, dir, diff_id, flags, NULL};
    char *const no_environment[] = {NULL}; /* it may have a proxy's password */
    posix_spawn_file_actions_t files;
    int why = posix_spawn_file_actions_init(&files);
    if (why == 0) {
        why = posix_spawn_file_actions_adddup2(&files, input[0], STDIN_FILENO) |
              posix_spawn_file_actions_adddup2(&files, errors[1], STDERR_FILENO) |
              posix_spawn_file_actions_addopen(&files, STDOUT_FILENO, ask->report,
                                               O_WRONLY | O_CREAT | O_TRUNC, 0600);
        why = why != 0 ? ENOMEM
                       : posix_spawn(&f->child, "/proc/self/exe", &files, NULL, argv,
                                     no_environment);
        (void)posix_spawn_file_actions_destroy(&files);
    }
    close(input[0]);
    close(errors[1]);
    f->input = input[1];
    f->errors = errors[0];
    return -why;
}

static int pass_on(void *arg, const char *data, size_t len, struct mu_error *err)
{
    struct feed *f = arg;
    uint64_t expected = f->ask->archive->size_bytes;
    f->size_bytes += len;
    if (expected > 0 && f->size_bytes > expected) {
        return mu_fail(err, MU_E_INVALID, "it is larger than its manifest says");
    }
    img_hash_add(f->hash, data, len);
    f->ask->on_progress(f->ask->arg, len);
    return plug_write_all(f->input, data, len) < 0
               ? mu_fail(err, -EPIPE, "the unpacking has ended early")
               : 0;
}

static int wait_for_child(const struct feed *f, struct mu_error *err)
{
    char text[sizeof(struct mu_error)] = "";
    int status = 0;
    (void)plug_read_fd(f->errors, text, sizeof(text) - 1);
    close(f->errors);
    if (waitpid(f->child, &status, 0) == f->child && status == 0) {
        return 0;
    }
    text[strcspn(text, "\n")] = '\0';
    return mu_fail(err, MU_E_INVALID, "%s",
                   text[0] != '\0' ? text : "the unpacking has crashed, or was killed");
}

int img_feed(struct img_source *source,
             const struct img_feed_ask *ask,
             struct mu_error *err)
{
    char actual[IMG_DIGITS + 1];
    struct feed f = {.ask = ask};
    int rc = start_child(&f);
    if (rc < 0) {
        return mu_fail(err, rc, "start the unpacking: %s", mu_strerror(rc));
    }
    f.hash = img_hash_begin();
    rc = img_source_stream(source, ask->archive->blob, pass_on, &f, err);
    img_hash_end(f.hash, actual);
    close(f.input);
    if (rc == 0 && strcmp(actual, ask->archive->blob) != 0) {
        rc = mu_fail(err, MU_E_INVALID, "its data does not match its digest");
    }
    /* The child's error is only a consequence, unless the child has stopped reading. */
    bool is_child_first = rc == 0 || rc == -EPIPE;
    if (!is_child_first) {
        (void)kill(f.child, SIGKILL);
    }
    int child_rc = wait_for_child(&f, is_child_first ? err : NULL);
    return rc < 0 ? rc : child_rc;
}
